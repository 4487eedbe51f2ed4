import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { data, nn, optim, train } from 'tutti'
import { type BenchContext, type BenchRow, interleave } from '../../dist/experiments/bench/bench.js'
import { fabricRequirements } from '../../dist/fabric/index.js'

/** Threads of the other program for each core. */
const loadPerCore = 10

/** Where the other program runs. Linux divides the cores between sessions first, and a terminal is a session. */
const places = ['another terminal', 'the same terminal'] as const
type Place = (typeof places)[number]

/** Compares a small step on two threads with two MPI processes and with one worker, while another program keeps all cores busy. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const { mpiProblem } = await fabricRequirements()
  const spec = {
    model: nn.mlp([21, 64, 3]),
    data: await data.load('waveform-21', { rows: 6400, testRows: 64 }),
    optimizer: optim.sgd({ learningRate: 0.01 }),
    globalBatchSize: 64,
    driver: 'onnxruntime',
  } as const
  const steps = context.quick ? 50 : 1000
  const once = async (fabric: 'threads' | 'mpi', workers: number): Promise<number> => {
    const spread = { system: workers === 1 ? 'solo' : 'bsp', fabric, workers }
    const { summary } = await train({ ...spec, ...spread, until: { steps }, evaluateEvery: steps }, { signal: context.signal })
    return (1000 * summary.trainSeconds) / steps
  }
  const onThreads = () => once('threads', 2)
  const peers = [
    ['two MPI processes', mpiProblem === undefined ? () => once('mpi', 2) : undefined, mpiProblem],
    ['one worker', () => once('threads', 1), undefined],
  ] as const

  const threads = loadPerCore * availableParallelism()
  for (const place of places) {
    const title = `bsp on two threads, ${place} is busy`
    const kept = context.kept.filter((row) => row.case === title)
    yield* kept
    const missing = peers.filter(([peerName]) => !kept.some((row) => row.peerName === peerName))
    if (missing.length === 0) continue
    const other = await startLoad(join(context.dir, 'load.mjs'), threads, place, context.signal)
    try {
      for (const [peerName, peer, note] of missing) {
        context.signal.throwIfAborted()
        context.log(`busy: two threads and ${peerName}, while ${place} runs a program with ${threads} busy threads`)
        const measured = await interleave(onThreads, peer, context.rounds ?? (context.quick ? 3 : 9))
        yield {
          case: title,
          unit: 'ms a step',
          ...measured,
          peerName,
          ...(note === undefined ? {} : { note }),
        }
      }
    } finally {
      other.kill('SIGKILL')
    }
  }
}

/** Starts the other program; resolves once it is busy. */
async function startLoad(script: string, threads: number, place: Place, signal: AbortSignal) {
  const other = spawn(process.execPath, [script, String(threads), String(process.pid)], {
    detached: place === 'another terminal',
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  try {
    await once(other.stdout, 'data', { signal })
  } catch (error) {
    other.kill('SIGKILL')
    throw error
  }
  return other
}
