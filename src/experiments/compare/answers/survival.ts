/** What survives a lost worker, and at what cost? */
import { groupBy } from '../../../base/group-by.ts'
import { median } from '../../../base/statistics.ts'
import { counted, formatCount, formatMetric, formatSeconds, joinWords } from '../../../base/text/format.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { clockOf, entry, type Section, type Table, tableOf } from '../../publish/section.ts'
import { type Case, type Cell, losesOnPurpose, nameOfSystem } from '../verdict/case.ts'

/** The outcomes of a lost worker, the best first. */
export const fates = ['continues', 'replaces it', 'restarts', 'stops, can be resumed', 'stops', 'fault not reached'] as const
export type Fate = (typeof fates)[number]

/** A configuration that lost a worker, and the same one without the fault. */
export interface Trial {
  readonly of: Case
  readonly cell: Cell
  readonly unbroken: Cell | undefined
  /** The worst outcome of its runs. */
  readonly fate: Fate
}

function fateOf({ loss }: RunRow): Fate {
  if (!loss || loss.isMissed) return 'fault not reached'
  if (loss.level < 3) return loss.level === 2 ? 'stops, can be resumed' : 'stops'
  return loss.recovery ? 'restarts' : loss.replaced ? 'replaces it' : 'continues'
}

export const survives = ({ fate }: Trial): boolean => fates.indexOf(fate) <= fates.indexOf('restarts')

export function trialsOf(cases: readonly Case[]): Trial[] {
  const placeOf = (cell: Cell): string => [nameOfSystem(cell), cell.fabric, cell.workers, cell.runs[0]!.emulated].join()
  return cases.flatMap((of) =>
    of.cells
      .filter((cell) => cell.runs.every(losesOnPurpose))
      .map((cell) => {
        const found = cell.runs.map(fateOf)
        const fate = fates.findLast((each) => each !== 'fault not reached' && found.includes(each)) ?? 'fault not reached'
        const alike = of.cells.filter((other) => other.system === cell.system && placeOf(other) === placeOf(cell))
        return { of, cell, fate, unbroken: alike.find(({ runs }) => !runs[0]!.faulty) }
      }),
  )
}

export function survival(cases: readonly Case[]): Section[] {
  const trials = trialsOf(cases)
  if (trials.length === 0) return []
  const sorted = trials.toSorted((a, b) => fates.indexOf(a.fate) - fates.indexOf(b.fate))
  const sentences = groupBy(sorted, ({ fate }) => fate).map((alike) => {
    const names = joinWords([...new Set(alike.map(({ cell }) => `${nameOfSystem(cell)} on ${cell.fabric}`))])
    return `${fateTexts[alike[0].fate]}: ${names}.${costText(alike)}`
  })
  return [
    {
      name: 'faults',
      title: 'What survives a lost worker?',
      sentences,
      tables: [trialTable(trials, 'faults', 'Lost workers')],
      figures: [],
    },
  ]
}

const fateTexts: Readonly<Record<Fate, string>> = {
  continues: 'The other workers continue',
  'replaces it': 'A new worker takes its place',
  restarts: 'All workers restart and finish',
  'stops, can be resumed': 'The run stops and can be resumed (with --restarts 1, it restarts by itself)',
  stops: 'The run stops without a checkpoint',
  'fault not reached': 'The worker ended before its fault was due',
}

const recovered = ({ cell }: Trial, field: 'delaySeconds' | 'repeatedSteps'): number | undefined => {
  const values = cell.runs.flatMap(({ loss }) => loss?.recovery?.[field] ?? [])
  return values.length === 0 ? undefined : median(values)
}

/** The delay and the repeated steps of restarts, as a sentence that starts with a space. */
export function costText(trials: readonly Trial[]): string {
  const [delays, steps] = (['delaySeconds', 'repeatedSteps'] as const).map((field) =>
    trials.flatMap((each) => recovered(each, field) ?? []),
  )
  if (delays!.length === 0) return ''
  const most = Math.max(...steps!)
  return ` A restart takes a median of ${formatSeconds(median(delays!))}, and repeats ${most === 0 ? 'no step' : `at most ${counted(most, 'step')}`}.`
}

export function trialTable(trials: readonly Trial[], name: string, title: string): Table {
  const finished = ({ runs }: Cell, pick: (run: RunRow) => number | undefined): number =>
    median(runs.flatMap((run) => (run.status === 'done' ? (pick(run) ?? []) : [])))
  const seconds = (cell: Cell | undefined) =>
    entry(cell && clockOf(cell) === 'measured' ? finished(cell, (run) => run.totalSeconds) : undefined, formatSeconds)
  const score = ({ metricName }: Case, cell: Cell | undefined) =>
    entry(cell && finished(cell, (run) => run.score?.value), (value) => formatMetric(metricName, value))
  const caption = 'The delay lasts from the last step before a restart to the first one after it.'
  const runs = trials.flatMap(({ cell }) => cell.runs)
  return tableOf({ name, title, caption, runs }, trials, [
    { title: 'System', read: ({ cell }) => nameOfSystem(cell) },
    { title: 'Workload', read: ({ of }) => of.workload },
    { title: 'Workers', read: ({ cell }) => cell.runs[0]!.emulated ?? `${cell.fabric} × ${cell.workers}` },
    { title: 'Outcome', basis: 'counted', read: ({ fate }) => fate },
    { title: 'Repeated steps', unit: '', basis: 'counted', read: (each) => entry(recovered(each, 'repeatedSteps'), formatCount) },
    { title: 'Delay', unit: 's', basis: 'measured', read: (each) => entry(recovered(each, 'delaySeconds'), formatSeconds) },
    { title: 'Total time', extent: 'with the fault', unit: 's', basis: 'measured', read: ({ cell }) => seconds(cell) },
    { title: 'Time without the fault', unit: 's', basis: 'measured', read: ({ unbroken }) => seconds(unbroken) },
    { title: 'Score', unit: '', basis: 'counted', read: ({ of, cell }) => score(of, cell) },
    { title: 'Score without the fault', unit: '', basis: 'counted', read: ({ of, unbroken }) => score(of, unbroken) },
  ])
}
