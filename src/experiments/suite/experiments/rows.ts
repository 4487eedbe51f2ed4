import { formatFactor, joinWords } from '../../../base/text/format.ts'
import { networkProfiles } from '../../../fabric/link-costs.ts'
import { type Duel, duelFigure, duelTable, rangeText } from '../../compare/answers/crossover.ts'
import type { CompareCase } from '../../compare/spec.ts'
import { type Figure, nameOf, type Table } from '../../publish/section.ts'
import { type Experiment, needed, type Results, unanimous } from './experiment.ts'

const jobs = [
  { workload: 'ols/linear', system: 'lin-ols' },
  { workload: 'kmeans/blobs', system: 'km-lloyd' },
  { workload: 'gbt/friedman', system: 'gbt-hist', until: { steps: 20 } },
]
const isPartlyTimed = ({ differences }: Results, workload: string | undefined): boolean =>
  differences.omitsSeeding === true && workload === 'kmeans/blobs'
const methods: Readonly<Record<string, string>> = { 'lin-ols': 'least squares', 'km-lloyd': 'k-means', 'gbt-hist': 'boosting' }
const fourHosts = { fabric: 'virtual', workers: 8, threadsPerProcess: 2 } as const

/** Each place is a separate group, because its name then labels the runs. */
const places = {
  'one worker': { fabric: 'threads', workers: 1 },
  'two threads': { fabric: 'threads', workers: 2 },
  'two hosts': { fabric: 'mpi', workers: 2, emulate: { hosts: 2, megabits: 1000 } },
  'one host': { fabric: 'virtual', workers: 2 },
  'four hosts at 1 Gbit/s': { ...fourHosts, network: networkProfiles.lan },
  'four hosts at 100 Mbit/s': { ...fourHosts, network: networkProfiles['100mbit'] },
} as const satisfies Record<string, Partial<CompareCase>>
type Place = keyof typeof places

function duelOf(results: Results, workload: string, name: Place, against: Place): Duel {
  const baselines = results.standings(`rows: ${against}`, workload)
  const pairs = results
    .standings(`rows: ${name}`, workload)
    .flatMap((own) => baselines.filter(({ of }) => of.rows === own.of.rows).map((baseline) => [own, baseline] as const))
  return { name, against, pairs, error: results.error }
}

/** A slower processor leaves more work to divide, while the histograms take as long to send. */
function boostingText([four, one]: Duel['pairs'][number]): string {
  const gains = four.cell.done.flatMap(({ seed, trainSeconds }) =>
    one.cell.done.filter((run) => run.seed === seed).map((run) => run.trainSeconds / trainSeconds),
  )
  const range = `${formatFactor(Math.min(...gains))} to ${formatFactor(Math.max(...gains))}`
  return `The result for boosting depends on the speed of the processor: on the most rows, its seeds range from ${range}`
}

/** Equal workers show what the network costs, and more hosts show what machines add. */
const duels: Readonly<Record<string, readonly (readonly [Place, Place])[]>> = {
  'equal workers': [
    ['two threads', 'one worker'],
    ['two hosts', 'one worker'],
  ],
  'more hosts': [
    ['four hosts at 1 Gbit/s', 'one host'],
    ['four hosts at 100 Mbit/s', 'one host'],
  ],
}

export const rows: Experiment = {
  id: 'rows',
  statement: 'One machine wins on small data, and many on large data.',
  surveys: ['principles', 'efficiency'],
  method:
    'Least squares, k-means and 20 rounds of boosting run on 1,000 to 1,000,000 rows. One worker, two threads and two emulated hosts are measured. One host against four, with two threads each, is simulated. The statement is confirmed if, for all three, two threads beat two hosts on the fewest rows, including the start, and four hosts at 1 Gbit/s beat one on the most rows. A simulated time must be shorter by the margin of a fifth.',
  basis: 'measured and simulated',
  part: 'rows',
  secondsPerRun: 4,
  cases: () =>
    jobs.flatMap((job) =>
      [1000, 10_000, 100_000, 1_000_000].flatMap((size) =>
        Object.entries(places).map(([group, place]) => ({ ...job, ...place, rows: size, group })),
      ),
    ),
  views(results) {
    const shown = jobs.flatMap(({ workload }) =>
      Object.entries(duels).flatMap(([kind, sides]) => {
        const found = sides.map(([name, against]) => duelOf(results, workload, name, against)).filter(({ pairs }) => pairs.length > 0)
        return found.length === 0 ? [] : [[found, nameOf('rows', workload, kind), `${workload}, ${kind}`] as const]
      }),
    )
    const noted = <T extends Table | Figure>(view: T): T =>
      isPartlyTimed(results, view.runs[0]?.workload)
        ? { ...view, caption: `${view.caption} ${results.differences.experiments?.['rows']?.flaw}` }
        : view
    return { tables: shown.map((each) => noted(duelTable(...each))), figures: shown.map((each) => noted(duelFigure(...each))) }
  },
  judge(results) {
    const all = (name: Place, against: Place): Duel[] => jobs.map(({ workload }) => duelOf(results, workload, name, against))
    const small = all('two threads', 'two hosts').map(({ pairs }) => results.isFaster(...needed(pairs[0]), 'total'))
    const large = all('four hosts at 1 Gbit/s', 'one host')
    const wins = large.map(({ pairs }) => results.isFaster(...needed(pairs.at(-1))))
    const sizes = joinWords(
      jobs.flatMap(({ workload, system }, at) =>
        isPartlyTimed(results, workload) ? [] : `for ${methods[system]} ${rangeText(large[at]!)}`,
      ),
    )
    const numUndecided = small.filter((truth) => truth === undefined).length
    const undecided = numUndecided > 0 ? ` (${numUndecided} undecided)` : ''
    const sentence = `On the fewest rows and with their start, two threads beat two hosts in ${small.filter(Boolean).length} of ${jobs.length} workloads${undecided}. Four hosts at 1 Gbit/s beat one ${sizes}. ${boostingText(large.at(-1)!.pairs.at(-1)!)}`
    return { truths: [unanimous(small), unanimous(wins)], sentence }
  },
}
