/** Starts and times the baselines: PyTorch, and TensorFlow.js with its Wasm backend, which is installed into its own folder on first use. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type BenchContext, interleave, timePerIteration } from '../../src/experiments/bench/bench.ts'
import { PythonPeer } from '../../src/experiments/bench/python-peer.ts'
import type { TrainingStep } from './training-step.ts'

/** A running baseline, or how to install it. */
export type Peer = PythonPeer | { readonly missing: string }

/** PyTorch with one case. */
export function startTorch(name: string, context: BenchContext, threads = 1, more: readonly string[] = []): Promise<Peer> {
  const script = join(context.dir, 'peers', 'models.py')
  return PythonPeer.start({
    script,
    args: [name, ...more],
    install: 'pip install torch==2.13.0 numpy transformers onnxscript',
    threads,
    signal: context.signal,
  })
}

/** PyTorch with a compiled model and loss. It needs a C++ compiler, and cannot compile every model. */
export async function startCompiled(name: string, context: BenchContext, threads: number): Promise<Peer> {
  try {
    return await startTorch(name, context, threads, ['compile'])
  } catch (error) {
    context.signal.throwIfAborted()
    return { missing: `torch.compile failed: ${(error as Error).message.split('\n')[0]}` }
  }
}

/** Cases that tfjs cannot train on its Wasm backend. */
const untrainable: readonly string[] = ['lenet-5', 'resnet-20', 'vgg-a-n', 'unet']

/** TensorFlow.js with one case, on one thread: its Wasm backend has no threads in Node. */
export async function startTfjs(name: string, context: BenchContext): Promise<Peer> {
  if (untrainable.includes(name)) return { missing: "tfjs Wasm cannot train it: there is no kernel 'Conv2DBackpropFilter'" }
  const folder = join(context.dir, 'peers', 'tfjs')
  const install = `npm install --no-save --no-package-lock --ignore-scripts --prefix ${folder}`
  if (!existsSync(join(folder, 'node_modules', '@tensorflow', 'tfjs-backend-wasm'))) {
    context.log(`models: installing tfjs into ${join(folder, 'node_modules')}`)
    try {
      await promisify(execFile)('npm', install.split(' ').slice(1), { cwd: folder, signal: context.signal })
    } catch (error) {
      context.signal.throwIfAborted()
      const reason = /npm error (.*)/.exec(String((error as { stderr?: string }).stderr))?.[1] ?? (error as Error).message.split('\n')[0]
      return { missing: `tfjs could not be installed (${reason}): ${install}` }
    }
  }
  return PythonPeer.start({
    script: join(folder, 'models.mjs'),
    args: [name],
    command: [process.execPath],
    install,
    signal: context.signal,
  })
}

/** @param afterRound - Gets the seconds of a step after each of tutti's rounds */
export function compareWith(
  peer: Peer,
  ours: TrainingStep,
  counts: { readonly ours: number; readonly peer: number; readonly rounds: number },
  afterRound?: (seconds: number) => Promise<unknown>,
) {
  const ourRound = async (): Promise<number> => {
    const seconds = await timePerIteration(counts.ours, () => ours.run())
    await afterRound?.(seconds)
    return 1000 * seconds
  }
  return interleave(ourRound, 'missing' in peer ? undefined : async () => 1000 * (await peer.seconds(counts.peer)), counts.rounds)
}

/** @throws {Error} if the baseline's model has another number of parameters */
export async function compareParameters(name: string, ours: number, peer: Exclude<Peer, { readonly missing: string }>): Promise<void> {
  const { parameters } = await peer.round(1)
  if (parameters !== ours)
    throw new Error(`models: the baseline's ${name} is another model — expected ${ours} parameters, got ${String(parameters)}`)
}
