/** The table of all systems, one part for each family, and its figures. */
import { groupBy } from '../../base/group-by.ts'
import {
  capital,
  counted,
  formatBytes,
  formatMetric,
  formatNumber,
  formatPercent,
  formatSeconds,
  formatShare,
} from '../../base/text/format.ts'
import { learnsAsOne } from '../../run/plan/plan.ts'
import type { AnySystem } from '../../systems/define.ts'
import { findSystem, systems } from '../../systems/index.ts'
import { scoreFigures } from '../compare/answers/first-to-target.ts'
import { bytesUntilTarget, race, raceEntry, runsOf, type Standing, standingColumns, timeOf } from '../compare/answers/standing.ts'
import { middle } from '../compare/verdict/case.ts'
import { isNoisy, shortSeconds } from '../compare/verdict/warnings.ts'
import { type ColumnOf, entry, type Figure, nameOf, type Section, tableOf } from '../publish/section.ts'
import { baselineOf, tableGroup } from './entries.ts'
import type { Results } from './experiments/experiment.ts'
import { fateOfSystem } from './experiments/faults.ts'
import { stopsAtTarget, withFinalScore } from './final-score.ts'
import type { Differences } from './part-file.ts'

/** A configuration in the table. A baseline has no `baseline` itself. */
export interface SystemRow extends Standing {
  readonly system: AnySystem
  readonly baseline: Standing | undefined
  /** Its place in the list of systems. */
  readonly order: number
}

export function systemRows(results: Results): SystemRow[] {
  const ids = Object.keys(systems)
  return groupBy(results.standings(tableGroup).map(withFinalScore), ({ of }) => of).flatMap((alike) =>
    alike.map((each) => {
      const system = findSystem(each.cell.system)
      const wanted = baselineOf({ system, workload: each.of.workload }).id
      const baseline = alike.find(({ cell }) => cell.system === wanted && cell.workers === 1)
      return { ...each, system, baseline: baseline === each ? undefined : baseline, order: ids.indexOf(system.id) }
    }),
  )
}

/** The time of workers that share cores says nothing about their system. */
const ifTimed = (column: ColumnOf<SystemRow>): ColumnOf<SystemRow> => ({
  ...column,
  read: (row) => (row.cell.oversubscribed ? undefined : column.read(row)),
})

const speedup = (title: string, clock: 'train' | 'total'): ColumnOf<SystemRow> =>
  ifTimed({
    ...{ title, unit: '', basis: 'measured' },
    read(row) {
      const isTimed = row.baseline && [row, row.baseline].every((each) => Number.isFinite(timeOf(each).value))
      return isTimed ? raceEntry(race(row, row.baseline, { clock })) : undefined
    },
  })

/** A result without a score has only the figure that its system reports. That depends on the seed, and a row may lack some seeds. */
function scoreOf(row: SystemRow): ReturnType<ColumnOf<SystemRow>['read']> {
  const { of, cell, baseline } = row
  if (cell.score) return entry(cell.score.median, (value) => formatMetric(of.metricName, value))
  if (baseline?.cell.system !== cell.system) return undefined
  const areEqual = cell.done.flatMap(({ seed, finalMetric: own }) => {
    const other = baseline.cell.done.find((run) => run.seed === seed)?.finalMetric
    return own === undefined || other === undefined ? [] : [Math.abs(own - other) <= 1e-6 * Math.abs(other)]
  })
  if (areEqual.length === 0) return undefined
  return areEqual.every(Boolean) ? 'as the baseline' : 'differs from the baseline'
}

const { reached, time, low, high, total, bytes } = standingColumns('measured', 'to target or end')

type Quantity = Parameters<typeof middle>[1]

function countedColumn(title: string, unit: string, pick: Quantity, format: (value: number) => string): ColumnOf<SystemRow> {
  return { title, unit, basis: 'counted', read: (row) => entry(middle(row.cell, pick), format) }
}

const shareColumn = (title: string, pick: Quantity): ColumnOf<SystemRow> =>
  ifTimed({
    ...{ title, unit: 'fraction', basis: 'measured' },
    read: (row) => entry(row.cell.workers > 1 ? middle(row.cell, pick) : undefined, formatShare),
  })

/** The columns that the tables of the surveys share with the main one. */
export const systemColumns = {
  system: { title: 'System', read: ({ system }) => system.id },
  paper: { title: 'Paper', read: ({ system: { reference } }) => `${reference.authors.split(/,| et al/)[0]} ${reference.year}` },
  workload: { title: 'Workload', read: ({ of }) => of.workload },
  workers: {
    title: 'Workers',
    read: ({ cell }) => (cell.workers === 1 ? '1' : `${cell.workers} ${cell.fabric === 'mpi' ? 'processes' : 'threads'}`),
  },
  reached,
  time: ifTimed(time),
  speedup: speedup('Speed-up', 'train'),
  score: { title: 'Final score', unit: '', basis: 'counted', read: scoreOf },
  bytes,
} satisfies Record<string, ColumnOf<SystemRow>>

/** Whether no other system with the same workers is at least as good in time, score and bytes, and better in one. */
function isUnbeaten(row: SystemRow, all: readonly SystemRow[]): boolean {
  const costs = (each: SystemRow): number[] => [
    timeOf(each).value,
    (each.of.better === 'higher' ? -1 : 1) * (each.cell.score?.median ?? Number.NaN),
    bytesUntilTarget(each),
  ]
  const own = costs(row)
  const rivals = all.filter(
    ({ of, cell }) => of === row.of && cell !== row.cell && cell.workers === row.cell.workers && cell.fabric === row.cell.fabric,
  )
  const beats = (other: number[]): boolean => other.every((cost, at) => cost <= own[at]!) && other.some((cost, at) => cost < own[at]!)
  return (
    row.cell.workers > 1 && own[0]! >= shortSeconds && rivals.length > 0 && own.every(Number.isFinite) && !rivals.map(costs).some(beats)
  )
}

function notesOf(row: SystemRow, all: readonly SystemRow[]): string | undefined {
  const { cell, system, baseline } = row
  const [noisy, failed] = [cell.done.filter(isNoisy).length, cell.runs.find(({ error }) => error)?.error]
  const notes = [
    cell.workers === 1 && !baseline && 'baseline',
    cell.workers > 1 && learnsAsOne(system) && (system.kind === 'deep' || baseline?.cell.system === system.id) && 'same model',
    isUnbeaten(row, all) && 'unbeaten',
    cell.oversubscribed && 'workers share cores',
    noisy > 0 && `${noisy} noisy`,
    failed && `failed: ${failed.code}`,
  ]
  return notes.filter(Boolean).join(', ') || undefined
}

function captionOf(rows: readonly Standing[], { omitsSeeding }: Differences): string {
  const texts = groupBy(rows, ({ of }) => of).map(([{ of }]) => {
    const goal = of.target === undefined ? '' : `, target ${formatMetric(of.metricName, of.target)}`
    const size = of.rows > 0 ? `${counted(of.rows, 'row')}, ` : ''
    return `${of.workload}: ${size}${of.score ? of.metricTitle : 'no score'}${goal}`
  })
  const runs = runsOf(rows)
  const onMpi = runs.filter(({ fabric }) => fabric === 'mpi')
  const notes = [
    runs.some(stopsAtTarget) &&
      'For lenet-5/mnist, synchronous systems stop at the target after seed 1, so only that seed gives their final score.',
    rows.some(({ of }) => of.workload === 'seq2seq/multi30k' && of.target === undefined) && 'seq2seq/multi30k runs only its first steps.',
    onMpi.length > 0 && onMpi.every(({ seed }) => seed === 1) && 'Processes ran with one seed.',
    omitsSeeding && runs.some(({ workload }) => workload.startsWith('kmeans/')) && 'The train times of km-lloyd leave out its seeding.',
  ]
  return [`${texts.join('; ')}.`, ...notes.filter(Boolean)].join(' ')
}

/** The rows of some systems, each workload with its baselines first. */
export function withBaselines(own: readonly SystemRow[], all: readonly SystemRow[]): SystemRow[] {
  const sorted = own.toSorted((a, b) => a.order - b.order || a.cell.index - b.cell.index)
  return groupBy(sorted, ({ of }) => of).flatMap((alike) => {
    const baselines = all.filter(({ cell }) => alike.some(({ baseline }) => baseline?.cell === cell))
    return [...new Set([...baselines, ...alike])]
  })
}

const titles: Readonly<Record<string, string>> = {
  automl: 'AutoML',
  'few-labels': 'Few labels',
  'matrix-products': 'Matrix products',
  svm: 'SVM',
}
const titleOf = (family: string): string => titles[family] ?? capital(family)

export function systemsSection(results: Results): Section {
  const all = systemRows(results)
  const { system, paper, workload, workers, speedup: trainSpeedup, score } = systemColumns
  const columns: ColumnOf<SystemRow>[] = [
    ...[system, paper, workload, workers, reached, ifTimed(time), ifTimed(low), ifTimed(high), trainSpeedup],
    ...[ifTimed(total), speedup('Total speed-up', 'total')],
    { title: 'CPU time', unit: 's', basis: 'measured', read: ({ cell }) => entry(cell.cpuSeconds?.median, formatSeconds) },
    ...[score, bytes],
    shareColumn('Waiting', (run) => run.waitShare),
    shareColumn('Without a core', (run) => run.queuedShare),
    { title: 'Memory', unit: 'bytes', basis: 'measured', read: ({ cell }) => entry(cell.peakBytesPerHost?.median, formatBytes) },
    countedColumn('Worst tenth of clients', 'fraction', (run) => run.worstClients, formatPercent),
    countedColumn('ε', '', (run) => run.privacy?.epsilon, formatNumber),
    { title: 'Lost worker', basis: 'counted', read: ({ cell }) => (cell.workers > 1 ? fateOfSystem(results, cell.system) : undefined) },
    { title: 'Notes', read: (row) => notesOf(row, all) },
  ]
  // A baseline appears beside the systems that need it.
  const listed = all.filter((row) => !all.some(({ baseline }) => baseline?.cell === row.cell)).toSorted((a, b) => a.order - b.order)
  const families = groupBy(listed, (row) => row.system.family).map((own) => ({
    family: own[0].system.family,
    rows: withBaselines(own, all),
  }))
  const chosen = results.differences.usesOnlyDefaults ? '' : ' Only fcm-dist and mlp-adam get settings that were chosen on another seed.'
  return {
    name: 'systems',
    title: 'Every system beside its baseline',
    sentences: [
      `All systems on a workload get the same rows, model, budget and seeds, and keep their default options.${chosen} Times and bytes count until the target, or for the whole budget if the workload has none. Shorter runs give the earlier scores of a classical model.`,
      'A time is the median over the seeds, with its range; agents have the interquartile mean, with its 95 % interval. A run that fails or misses the target counts as infinitely long. The total time includes the start. A speed-up is the geometric mean of the ratios for each seed, so it can differ from the ratio of the medians. It leaves out noisy runs if two seeds remain. A question mark means that the runs are too few, too short or too noisy to decide, and three seeds are no test of significance.',
      'A worker is without a core while other threads use it, mostly V8’s compiler. If the workers fill all cores, this can make a run of a few seconds slower than its baseline, which leaves a core free.',
      '“Same model” marks a system that learns the same as its baseline, so that only its speed can differ. “Unbeaten” means that no other system on the workload is better in time, score and bytes together. There is no overall rank.',
    ],
    tables: families.map(({ family, rows }) =>
      tableOf(
        { name: nameOf('systems', family), title: titleOf(family), caption: captionOf(rows, results.differences), runs: runsOf(rows) },
        rows,
        columns,
      ),
    ),
    figures: families.flatMap(({ family, rows }) =>
      groupBy(rows, ({ of }) => of)
        .map((alike) => alike.filter(({ cell }) => cell.fabric === 'threads' && !cell.oversubscribed))
        .filter((alike) => new Set(alike.map(({ cell }) => cell.system)).size > 2)
        .flatMap((alike) => figuresOf(alike, `${alike[0]!.of.workload}, ${family}`)),
    ),
  }
}

function figuresOf(rows: readonly SystemRow[], title: string): Figure[] {
  const points = rows
    .filter(({ cell }) => cell.workers > 1)
    .map((row) => [bytesUntilTarget(row), timeOf(row).value, row.system.id] as const)
  const one = rows[0]!.cell.workers === 1 ? timeOf(rows[0]!).value : Number.NaN
  const costs: Figure = {
    ...{ name: nameOf('costs', title), title, runs: runsOf(rows), isScatter: true, guide: Number.isFinite(one) ? one : undefined },
    caption: 'Time and bytes until the target. The dashed line is the baseline. Systems that miss the target have no point.',
    x: { label: 'bytes sent', isLog: true },
    y: { label: 'train time (s)', isLog: true },
    lines: [{ name: 'two threads', basis: 'measured', points }],
  }
  return [costs, ...scoreFigures(rows, nameOf('scores', title), title)]
}
