import { data, nn, optim, train } from 'tutti'
import { type BenchContext, type BenchRow, mean, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { applyUpdate, computeGradients, defineSystem, trainingProgram } from 'tutti/systems'
import { freshRun } from './fresh-run.ts'

const batchPerWorker = 64

/** Each worker trains its own model, and waits for the other in every step. No synchronous system can be faster. */
const barrierOnly = defineSystem({
  id: 'barrier-only',
  build: (context) =>
    trainingProgram(
      context,
      { evaluates: 'average', replicasDiffer: true, divisor: 'local' },
      ...computeGradients(),
      // This is the barrier: the workers exchange only the flags to stop and to save.
      { do: 'agree', by: 'exchange' },
      ...applyUpdate(),
    ),
})

/** The values of one case, by round. */
interface Rounds {
  readonly rates: number[]
  /** The percentage of the training time in which a worker computes. */
  readonly shares: number[]
}

/** Measures LeNet-5 samples per second with one worker, two workers and two independent processes. The batch per worker is constant. */
export async function largerBatch(context: BenchContext): Promise<BenchRow[]> {
  const mnist = await data.load('mnist', { testRows: 200 })
  const steps = context.quick ? 40 : 1000
  const rounds = context.rounds ?? 5
  const measure = async (into: Rounds, system: 'solo' | 'bsp' | typeof barrierOnly, fabric: 'threads' | 'mpi'): Promise<void> => {
    const workers = system === 'solo' ? 1 : 2
    const { samplesPerSecond, ranks } = await train({
      model: nn.lenet5(),
      data: mnist,
      optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }),
      system,
      fabric,
      workers,
      globalBatchSize: batchPerWorker * workers,
      until: { steps },
      evaluateEvery: steps,
      warmUpSteps: 5,
    })
    into.rates.push(samplesPerSecond)
    into.shares.push(100 * mean(ranks.map(({ computeSeconds, trainSeconds }) => computeSeconds / trainSeconds)))
  }
  const none = (): Rounds => ({ rates: [], shares: [] })
  const solo = none()
  const independent: number[] = []
  const fabrics = (['threads', 'mpi'] as const).map((fabric) => ({ fabric, bsp: none(), floor: none() }))
  for (let round = 0; round < rounds; round++) {
    context.log(`scaling: round ${round + 1} of ${rounds}`)
    await measure(solo, 'solo', 'threads')
    independent.push(await twoSolos(context.dir, steps))
    for (const { fabric, bsp, floor } of fabrics) {
      await measure(bsp, 'bsp', fabric)
      await measure(floor, barrierOnly, fabric)
    }
  }
  const apart = '2 independent solo processes'
  return [
    ...fabrics.flatMap(({ fabric, bsp, floor }) => {
      const name = `2 workers on ${fabric === 'mpi' ? 'MPI' : fabric}`
      return [
        row(name, bsp.rates, 'one worker', solo.rates),
        row(name, bsp.rates, apart, independent),
        row(`${name} that only meet at a barrier`, floor.rates, apart, independent),
        { ...row(name, bsp.shares, 'the same with only a barrier', floor.shares), unit: '% of the time computing' },
      ]
    }),
    row(apart, independent, 'one worker', solo.rates),
  ]
}

function row(name: string, ours: readonly number[], peerName: string, peer: readonly number[]): BenchRow {
  const ratios = ours.map((value, round) => value / (peer[round] as number))
  return {
    case: name,
    unit: 'samples/s',
    ours: median(ours),
    peer: median(peer),
    peerName,
    ratio: median(ratios),
    spread: relativeSpread(ratios),
  }
}

/** The summed rate of two independent processes, which is the most that two workers could reach on this machine. */
async function twoSolos(dir: string, steps: number): Promise<number> {
  const flags = `--system solo --workload lenet-5/mnist --global-batch-size ${batchPerWorker} --steps ${steps} --evaluate-every ${steps}`
  const [first, second] = await Promise.all([freshRun(dir, flags), freshRun(dir, flags)])
  return first.samplesPerSecond + second.samplesPerSecond
}
