import { type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import * as ours from 'tutti'
import { type BenchContext, type BenchRow, interleave } from '../../dist/experiments/bench/bench.js'

// The first release does not turn off telemetry itself.
process.env.ORT_DISABLE_TELEMETRY = '1'

/** The commit to compare with (default: release 0.4.0). */
const released = process.env['TUTTI_BENCH_COMMIT'] ?? '5c8a058e'

type Library = Pick<typeof ours, 'data' | 'nn' | 'optim' | 'train'>

const cases = [
  ['solo', 1, {}],
  ['bsp', 2, {}],
  ['hvd', 2, { bucketBytes: 1 << 16 }],
  ['local', 2, { localSteps: 8 }],
] as const

/** Compares the step time of this tree and the release, for a tiny network and for LeNet-5. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const root = join(context.dir, '../..')
  const peer = await buildRelease(root, context)
  const rounds = context.rounds ?? 9
  for (const model of ['perceptron', 'lenet-5'] as const) {
    const steps = (model === 'perceptron' ? 4000 : 200) / (context.quick ? 10 : 1)
    for (const [system, workers, systemOptions] of cases) {
      context.signal.throwIfAborted()
      context.log(`step: ${system} with ${model}`)
      const once = async (library: Library): Promise<number> => {
        const { summary } = await library.train({
          ...(await work(library, model)),
          system,
          systemOptions,
          workers,
          optimizer: library.optim.sgd({ learningRate: 0.01, momentum: 0.9 }),
          globalBatchSize: 64,
          until: { steps },
          evaluateEvery: steps,
          warmUpSteps: 20,
          driver: 'onnxruntime',
        })
        return (1000 * summary.trainSeconds) / steps
      }
      const measured = await interleave(() => once(ours), peer && (() => once(peer)), rounds)
      const note = peer === undefined ? { note: `git history without ${released}` } : {}
      yield { case: `${system} ×${workers}, ${model}`, unit: 'ms a step', ...measured, peerName: `commit ${released}`, ...note }
    }
  }
}

/** A model and matching rows. Their values do not affect the time. */
async function work({ data, nn }: Library, model: 'perceptron' | 'lenet-5') {
  if (model === 'perceptron') return { model: nn.mlp([21, 64, 3]), data: await data.load('waveform-21', { rows: 6400, testRows: 64 }) }
  const features = Float32Array.from({ length: 640 * 784 }, (_, i) => ((i * 7919) % 255) / 255)
  const target = Int32Array.from({ length: 640 }, (_, row) => row % 10)
  const classes = Array.from({ length: 10 }, (_, digit) => String(digit))
  return { model: nn.lenet5(), data: data.fromArrays({ name: 'noise', features, shape: [640, 1, 28, 28], target, classes }) }
}

/** Builds the release once from the Git history. Returns undefined if the history does not contain it. */
async function buildRelease(root: string, { log, signal }: BenchContext): Promise<Library | undefined> {
  const folder = join(root, '.build', `release-${released}`)
  const entry = join(folder, 'dist/index.js')
  if (!existsSync(entry)) {
    log(`step: building ${released} in ${folder} …`)
    // Renamed at the end, so a build that was interrupted starts again.
    const unfinished = `${folder}-unfinished`
    rmSync(unfinished, { recursive: true, force: true })
    mkdirSync(unfinished, { recursive: true })
    const archive = join(unfinished, 'release.tar')
    if (!(await succeeds('git', ['archive', '--output', archive, released], { cwd: root, signal }))) return undefined
    symlinkSync(join(root, 'node_modules'), join(unfinished, 'node_modules'))
    const isBuilt =
      (await succeeds('tar', ['-xf', archive], { cwd: unfinished, signal })) &&
      (await succeeds(process.execPath, ['scripts/build.mjs'], { cwd: unfinished, signal, stdio: ['ignore', 2, 2] }))
    if (!isBuilt) throw new Error(`step: cannot build ${released} in ${unfinished}`)
    rmSync(folder, { recursive: true, force: true })
    renameSync(unfinished, folder)
  }
  return import(pathToFileURL(entry).href) as Promise<Library>
}

/** Whether a command ends without an error. The event loop runs meanwhile, so Ctrl-C takes effect at once. */
async function succeeds(command: string, args: readonly string[], options: SpawnOptions): Promise<boolean> {
  const [code] = await once(spawn(command, args, { stdio: 'ignore', ...options }), 'close')
  return code === 0
}
