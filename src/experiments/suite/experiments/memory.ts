import { formatFactor, formatBytes } from '../../../base/text/format.ts'
import { race, runsOf, type Standing, standingColumns, timeOf } from '../../compare/answers/standing.ts'
import { clockOf, entry, tableOf } from '../../publish/section.ts'
import type { Missing } from '../part-file.ts'
import { type Experiment, needed, type Results, type Truth, unanimous } from './experiment.ts'

/** The memory of a host, in bytes. Its processes need about a third of it before they have any rows. */
const limit = 1e9
/** The sizes of the rows are multiples of `limit`. The runs of k-means take minutes, and their time is proportional to the rows. */
const jobs = [
  { workload: 'kmeans/blobs', system: 'km-lloyd', rowBytes: 80, multiples: [4], isRepeated: false },
  { workload: 'gbt/friedman', system: 'gbt-hist', rowBytes: 200, multiples: [0.5, 2, 4], isRepeated: true },
]
const places = {
  'one host': { fabric: 'threads', workers: 2 },
  'two hosts': { fabric: 'mpi', workers: 2, emulate: { hosts: 2, megabits: 1000 } },
  'one worker': { fabric: 'threads', workers: 1 },
} as const

const rule =
  'Two workers are threads of one host, or run on two emulated hosts. The statement is confirmed if, on the most rows that two hosts can take, one host is refused, or is slower because it reads from the disk. The page cache of this machine may hide the disk.'
const sizes = `rows of half, twice and four times a memory limit of ${limit / 1e6} MB for each host`

/** Whether a run was refused for its size, which is a result. */
export const exceedsMemory = ({ reason }: Missing): boolean => reason.startsWith('memory:')

const multipleOf = ({ of }: Standing): number => (of.rows * jobs.find(({ workload }) => workload === of.workload)!.rowBytes) / limit
const readsDisk = ({ cell }: Standing): boolean => cell.runs.some((run) => run.inPasses)

/** Whether one host is refused or reads from the disk more slowly than two, on the most rows that two hosts can take. */
function suffers(results: Results, workload: string): { truth: Truth; text: string } {
  const two = needed(results.standings('memory: two hosts', workload).findLast((each) => each.cell.done.length > 0 && multipleOf(each) > 1))
  const one = results.standings('memory: one host', workload).find(({ of }) => of.rows === two.of.rows)
  const isRefused = results.missing.some(
    (each) => each.group === 'memory: one host' && each.workload === workload && each.rows === two.of.rows && exceedsMemory(each),
  )
  const rows = `${workload} at ${multipleOf(two)} times its memory`
  if (isRefused) return { truth: true, text: `refuses ${rows}` }
  const factor = formatFactor(race(two, needed(one)).speedup)
  const disk = !readsDisk(one!) ? '' : readsDisk(two) ? ' (both read from the disk)' : ' (only it reads from the disk)'
  const text = `takes ${factor} as long for ${rows}${disk}`
  return { truth: readsDisk(one!) && results.isFaster(two, one!), text }
}

export const memory: Experiment = {
  id: 'memory',
  statement: 'Data beyond the memory of one machine needs distribution.',
  surveys: ['principles', 'efficiency'],
  method: `Five steps of boosting run on ${sizes}. K-means runs on the largest size, with one seed. ${rule}`,
  basis: 'measured',
  part: 'memory',
  secondsPerRun: 80,
  cases: (seed) =>
    jobs.flatMap(({ rowBytes, multiples, isRepeated, ...job }) =>
      (isRepeated || seed === 1 ? multiples : []).flatMap((multiple) =>
        Object.entries(places).map(([group, place]) => ({
          ...job,
          ...place,
          group,
          rows: (multiple * limit) / rowBytes,
          memory: limit,
          until: { steps: 5 },
        })),
      ),
    ),
  views(results) {
    const groups = jobs.flatMap(({ workload }) =>
      Object.keys(places).map((place) => ({ place, workload, standings: results.standings(`memory: ${place}`, workload) })),
    )
    const all = groups.flatMap(({ standings }) => standings)
    const { time, low, high, total } = standingColumns('measured')
    const about = { name: 'memory', title: 'Rows beyond the memory', caption: `Each host may use ${limit / 1e6} MB.`, runs: runsOf(all) }
    const table = tableOf(about, all, [
      { title: 'Workload', read: ({ of }) => of.workload },
      { title: 'Workers', read: ({ cell }) => cell.runs[0]!.emulated ?? (cell.workers === 1 ? 'one worker' : 'two threads') },
      { title: 'Rows ÷ memory', unit: '', read: (each) => entry(multipleOf(each), formatFactor) },
      { title: 'Rows are', basis: 'counted', read: (each) => (readsDisk(each) ? 'on the disk' : 'in memory') },
      ...[time, low, high, total],
      { title: 'Peak memory', unit: 'bytes', basis: 'measured', read: ({ cell }) => entry(cell.peakBytesPerHost?.median, formatBytes) },
    ])
    const lines = groups
      .filter(({ standings }) => standings.length > 0)
      .map(({ place, workload, standings }) => ({
        name: `${workload}, ${place}`,
        basis: clockOf(standings[0]!.cell),
        points: standings.map((each) => [multipleOf(each), timeOf(each).value] as const),
      }))
    const axes = { x: { label: 'size of the rows ÷ memory of a host', isLog: true }, y: { label: 'train time (s)', isLog: true } }
    return { tables: [table], figures: [{ ...about, ...axes, lines }] }
  },
  judge(results) {
    const found = jobs.map(({ workload }) => suffers(results, workload))
    const sentence = `Against two hosts, one host ${found.map(({ text }) => text).join('; it ')}`
    return { truths: [unanimous(found.map(({ truth }) => truth))], sentence }
  },
}
