import { formatCount, formatFactor } from '../../../base/text/format.ts'
import { optim } from '../../../nn/optim.ts'
import { race, raceEntry, runsOf, standingColumns, standingsOf } from '../../compare/answers/standing.ts'
import { entry, tableOf } from '../../publish/section.ts'
import { type Experiment, needed, type Results, some } from './experiment.ts'

const workloads = ['mlp/mnist', 'lenet-5/mnist']
/** The rows of a worker in a step, and enough steps for about a second. */
const batches = [
  [1, 1600],
  [8, 800],
  [64, 200],
  [256, 60],
] as const

/** Both sides have the same global batch. */
function pairsOf(results: Results, workload?: string) {
  const found = results.casesOf('sync', workload).flatMap((of) => {
    const [one, two] = standingsOf(of)
    return one && two ? [{ ...two, one, batch: two.cell.runs[0]!.globalBatchSize! / 2, found: race(two, one) }] : []
  })
  return found.toSorted((a, b) => a.of.workload.localeCompare(b.of.workload) || a.batch - b.batch)
}

export const sync: Experiment = {
  id: 'sync',
  statement: 'Synchronising can cost more than it gains.',
  surveys: ['principles'],
  method:
    'bsp trains a perceptron and LeNet-5 on two threads, with 1 to 256 rows for each worker in a step. One worker processes the same batches. The statement is confirmed if two workers are slower than one for some batch.',
  basis: 'measured',
  part: 'sync',
  secondsPerRun: 4,
  cases: () =>
    workloads.flatMap((workload) =>
      batches.flatMap(([batch, steps]) => {
        // The rate of the workload would make tiny batches diverge.
        const train = { globalBatchSize: 2 * batch, optimizer: optim.sgd({ learningRate: 0.002, momentum: 0.9 }), evaluateEvery: steps }
        const common = { workload, fabric: 'threads', until: { steps }, train, group: `${batch} rows` } as const
        return [
          { ...common, system: 'solo', workers: 1 },
          { ...common, system: 'bsp', workers: 2 },
        ]
      }),
    ),
  views(results) {
    const pairs = pairsOf(results)
    const { time } = standingColumns('measured')
    const runs = runsOf(pairs.flatMap((pair) => [pair, pair.one]))
    const about = {
      name: 'sync',
      title: 'Two threads against one worker',
      caption: 'Below 1, synchronising costs more than it gains.',
      runs,
    }
    const table = tableOf(about, pairs, [
      { title: 'Workload', read: ({ of }) => of.workload },
      { title: 'Rows per worker', unit: '', read: ({ batch }) => entry(batch, formatCount) },
      { ...time, title: 'One worker', read: ({ one }) => time.read(one) },
      { ...time, title: 'Two threads' },
      { title: 'Speed-up', unit: '', basis: 'measured', read: ({ found }) => raceEntry(found) },
    ])
    const lines = workloads
      .map((name) => ({
        name,
        basis: 'measured' as const,
        points: pairsOf(results, name).map(({ batch, found }) => [batch, found.speedup] as const),
      }))
      .filter(({ points }) => points.length > 0)
    return {
      tables: [table],
      figures: [{ ...about, x: { label: 'rows per worker and step', isLog: true }, y: { label: 'speed-up' }, lines, guide: 1 }],
    }
  },
  judge(results) {
    const pairs = pairsOf(results).toSorted((a, b) => a.found.speedup - b.found.speedup)
    const text = ({ of, batch, found }: (typeof pairs)[number]): string =>
      `${formatFactor(found.speedup)} (${of.workload}, ${batch} per worker)`
    const sentence = `Depending on the rows in a step, two threads are from ${text(needed(pairs[0]))} to ${text(pairs.at(-1)!)} as fast as one worker`
    return { truths: [some(pairs.map((pair) => results.isFaster(pair.one, pair)))], sentence }
  },
}
