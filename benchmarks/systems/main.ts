import { join } from 'node:path'
import { data, nn, optim, train } from 'tutti'
import { type BenchContext, type BenchRow, interleave, PythonPeer } from '../../dist/experiments/bench/bench.js'
import { systems } from '../../dist/systems/index.js'

const install = 'pip install torch==2.13.0 numpy'
const fabrics = { '2 threads': 'threads', '2 MPI processes': 'mpi' } as const

/** The equivalent strategy of PyTorch: its name there, and in peers/step.py. */
const strategies: Readonly<Record<string, readonly [peerName: string, strategy?: string]>> = {
  solo: ['PyTorch', 'alone'],
  bsp: ['DistributedDataParallel', 'data parallel'],
  hvd: ['DistributedDataParallel', 'data parallel'],
  fsdp: ['FullyShardedDataParallel', 'sharded'],
  pwr: ['PowerSGD hook', 'PowerSGD'],
  gpipe: ['ScheduleGPipe', 'GPipe'],
  pdream: ['Schedule1F1B', '1F1B'],
}

/**
 * A step of `small` takes about 10 ms on one thread, and one of `deep` thirty times as long. `deep` has enough layers to be cut into nearly
 * equal halves.
 */
const networks = {
  small: { units: [512, 512], globalBatchSize: 128, steps: 200 },
  deep: { units: Array<number>(12).fill(768), globalBatchSize: 512, steps: 20 },
} as const

/** Systems that are also measured with the deep network. */
const alsoDeep = ['bsp', 'hvd', 'fsdp', 'gpipe', 'pdream']
/** The paper recommends four micro-batches per stage. */
const deepOptions: Readonly<Record<string, Readonly<Record<string, number>>>> = { gpipe: { microBatches: 8 } }

/** Selects the cases whose titles contain one of these texts. */
const only = process.env['TUTTI_BENCH_CASES']?.split(';')

let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen
export const threads = '1 for each of two ranks'

/** Compares the step time of every system that trains an MLP with one worker, and with PyTorch if it has the same strategy. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const rounds = context.rounds ?? (context.quick ? 3 : 7)
  const rows = noise()
  const stepsOf = (network: keyof typeof networks): number => networks[network].steps / (context.quick ? 10 : 1)
  const step = async (system: string, fabric: 'threads' | 'mpi', network: keyof typeof networks): Promise<number> => {
    const { units, globalBatchSize } = networks[network]
    const steps = stepsOf(network)
    const { summary } = await train({
      model: nn.mlp([784, ...units, 10]),
      data: rows,
      optimizer: optim.sgd({ learningRate: 0.01, momentum: 0.9 }),
      system,
      ...(network === 'deep' && { systemOptions: deepOptions[system] ?? {} }),
      fabric,
      workers: system === 'solo' ? 1 : 2,
      globalBatchSize,
      until: { steps },
      evaluateEvery: steps,
      warmUpSteps: Math.ceil(steps / 20),
    })
    return (1000 * summary.trainSeconds) / steps
  }
  const trained = Object.values(systems).filter(({ kind, workloads }) => kind === 'deep' && workloads.some((id) => id.startsWith('mlp/')))
  const cases = [
    ...trained.flatMap(({ id }) =>
      Object.entries(id === 'solo' ? { '1 thread': 'threads' as const } : fabrics).map(([where, fabric]) => {
        const peers = [...(id === 'solo' ? [] : [['solo'] as const]), ...(id in strategies ? [strategies[id]!] : [])]
        return { id, fabric, network: 'small' as const, title: `${id}, ${where}`, peers }
      }),
    ),
    ...alsoDeep.map((id) => {
      return {
        id,
        fabric: 'threads' as const,
        network: 'deep' as const,
        title: `${id}, 2 threads, thirteen layers`,
        peers: [['solo'] as const],
      }
    }),
  ]
  for (const { id, fabric, network, title, peers } of cases) {
    for (const [peerName, strategy] of peers) {
      const kept = context.kept.find((row) => row.case === title && row.peerName === peerName)
      if (kept) yield kept
      if (kept || (only !== undefined && !only.some((part) => title.includes(part)))) continue
      context.log(`systems: ${title} beside ${peerName}`)
      const own = () => step(id, fabric, network)
      if (strategy === undefined) {
        const alone = () => step('solo', 'threads', network)
        yield { case: title, unit: 'ms a step', ...(await interleave(own, alone, rounds)), peerName }
        continue
      }
      const script = join(context.dir, 'peers/step.py')
      const peer = await PythonPeer.start({ script, args: [strategy], install, signal: context.signal })
      if ('missing' in peer) {
        yield { case: title, unit: 'ms a step', ...(await interleave(own, undefined, rounds)), peerName, note: peer.missing }
        continue
      }
      const other = async () => 1000 * (await peer.seconds(stepsOf(network)))
      yield { case: title, unit: 'ms a step', ...(await interleave(own, other, rounds)), peerName }
      seen = { ...seen, ...peer.versions }
      await peer.close()
    }
  }
}

/** Rows of the size of MNIST images. Their values do not affect the time. */
function noise() {
  const features = Float32Array.from({ length: 1280 * 784 }, (_, i) => ((i * 7919) % 255) / 255)
  const target = Int32Array.from({ length: 1280 }, (_, row) => row % 10)
  return data.fromArrays({
    name: 'noise',
    features,
    shape: [1280, 784],
    target,
    classes: Array.from({ length: 10 }, (_, digit) => String(digit)),
  })
}
