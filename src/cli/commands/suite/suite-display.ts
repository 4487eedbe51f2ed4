import { groupBy } from '../../../base/group-by.ts'
import { counted, formatCount, formatSeconds } from '../../../base/text/format.ts'
import type { ReportPaths } from '../../../experiments/compare/report/write-report.ts'
import type { Change, Changes } from '../../../experiments/suite/changes.ts'
import type { Missing, PartFile } from '../../../experiments/suite/part-file.ts'
import { suiteVersion } from '../../../experiments/suite/presets.ts'
import type { SuiteReport } from '../../../experiments/suite/report.ts'
import { formatFacts, formatTable } from '../../terminal/table.ts'
import { shortPath } from '../compare/short-path.ts'

interface Waiting {
  readonly part: string
  readonly runs: readonly Missing[]
  readonly cannotRun: readonly Missing[]
  readonly seconds: number
}

/** One line for each problem. Its details, after the dash, can differ between the seeds. */
function reasonsOf(missing: readonly Missing[]): (readonly [string, string])[] {
  return groupBy(missing, ({ reason }) => reason.split(' — ')[0]).map((alike, at) => {
    const systems = [...new Set(alike.map(({ system }) => system))]
    const whose = systems.length > 4 ? counted(systems.length, 'system') : systems.join(', ')
    return [at === 0 ? 'missing' : '', `${counted(alike.length, 'run')} of ${whose}: ${alike[0].reason}`]
  })
}

export function formatWaiting(parts: readonly Waiting[]): string {
  const all = { part: 'all', runs: parts.flatMap(({ runs }) => runs), seconds: parts.reduce((sum, { seconds }) => sum + seconds, 0) }
  const table = formatTable<Omit<Waiting, 'cannotRun'>>(parts.length > 1 ? [...parts, all] : parts, [
    { title: 'part', value: ({ part }) => part },
    { title: 'runs to do', value: ({ runs }) => formatCount(runs.length), align: 'right' },
    { title: 'systems', value: ({ runs }) => formatCount(new Set(runs.map(({ system }) => system)).size), align: 'right' },
    { title: 'estimated time', value: ({ seconds }) => formatSeconds(seconds), align: 'right' },
  ])
  return [table, formatFacts(reasonsOf(parts.flatMap(({ cannotRun }) => cannotRun)))].filter(Boolean).join('\n\n')
}

export function formatEarlierVersion({ part, version }: PartFile, suffices: boolean): string {
  const next = suffices
    ? `, so nothing runs (to measure version ${suiteVersion}, choose another --out)`
    : `; they stay in their own tables, and the selected runs start anew with version ${suiteVersion}`
  return `part ${part}: has results of version ${version} of the suite${next}`
}

function formatChanges({ changes, notCompared }: Changes): string {
  const columns = (['run', 'what', 'before', 'after'] as const).map((title) => ({ title, value: (change: Change) => change[title] }))
  const found = changes.length === 0 ? 'No score, traffic or outcome of a fault has changed.' : formatTable(changes, columns)
  if (notCompared.length === 0) return found
  return `${found}\nThis leaves out ${counted(notCompared.length, 'configuration')} that the other folder lacks, or has with other rows or another budget.`
}

export function formatSuite(report: SuiteReport, paths: ReportPaths, changes: Changes | undefined): string {
  const { preset, answers, simulator, rows, missing, missingParts, versionNote } = report
  const verdicts = [...answers, simulator].map(({ id, outcome, sentence }) => [id, `${outcome}. ${sentence}`] as const)
  const failed = rows.filter(({ status, loss }) => status === 'failed' && !loss?.injected)
  const changed = changes && formatChanges(changes)
  const files = formatFacts([
    ['runs', `${formatCount(rows.length)}, with ${counted(new Set(rows.map(({ system }) => system)).size, 'system')}`],
    ...failed.map(({ system, workload, error }, at) => [at === 0 ? 'failed' : '', `${system} on ${workload}: ${error?.message}`] as const),
    ...reasonsOf(missing),
    ...(missingParts.length > 0 ? [['parts to do', missingParts.join(', ')] as const] : []),
    ['report', shortPath(paths.reportPath)],
    ['results', shortPath(paths.resultsPath)],
  ])
  return [preset === 'smoke' ? 'The preset smoke gives no verdicts.' : formatFacts(verdicts), versionNote, changed, files]
    .filter(Boolean)
    .join('\n\n')
}
