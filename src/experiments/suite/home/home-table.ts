/** The table with one row for each parallel system on its home ground. */
import { formatCount, formatFactor, formatMetric, formatShare } from '../../../base/text/format.ts'
import { runsOf, type Standing, standingsOf } from '../../compare/answers/standing.ts'
import { groupCases } from '../../compare/verdict/case.ts'
import { entry, type Section, tableOf } from '../../publish/section.ts'
import type { Results } from '../experiments/experiment.ts'
import { type Gain, gainOf, leastGain, scoreTolerance } from './gain.ts'
import { type Ground, type HomeCase, pairOf } from './ground.ts'
import { homeGrounds } from './index.ts'

interface HomeRow extends Gain {
  readonly system: string
  readonly ground: Ground
  readonly standings: readonly Standing[]
}

const rules = [
  'Each system runs in the situation that its paper addresses, against what a user would otherwise run there.' +
    ' A gain does not mean that the system beats one machine that has all rows.',
  'The gain is the figure of the baseline divided by that of the system, as the geometric mean over the seeds. Times are train times.' +
    ` A system gains if the seeds agree on a factor of at least ${leastGain.measured}, or ${leastGain.simulated} if it is simulated.` +
    ' A question mark means that the runs do not decide.' +
    ' A time to a target counts only if three quarters of the runs reach it.' +
    ` The time of a whole run counts only if its score is at most ${formatShare(scoreTolerance)} worse. The time of a step says nothing about the score.`,
  'A WAN has 10 Mbit/s and a latency of 20 ms. A slow worker takes three times as long. Each seed chooses another owner to learn alone.',
]

/** A row needs all its seeds. If one of its runs was refused, the row stays, as a loss. */
function rowOf(results: Results, ground: Ground, system: string): HomeRow[] {
  const pair = pairOf(ground, system)
  const missing = results.missing.filter((each) => pair.some((one) => one.group === each.group && one.system === each.system))
  if (missing.some(({ isPostponed }) => isPostponed)) return []
  if (missing[0])
    return [{ system, ground, standings: [], factor: Number.NaN, basis: 'counted', isDecided: true, cause: missing[0].reason }]
  const [own, baseline] = pair.map((one) => standingOf(results, one))
  return own && baseline ? [{ system, ground, standings: [own, baseline], ...gainOf(ground.measure, own, baseline) }] : []
}

/** The owners of different seeds have different numbers of rows, but their runs belong together. */
function standingOf(results: Results, { group, system }: HomeCase): Standing | undefined {
  const runs = runsOf(results.standings(group)).filter((run) => run.system === system)
  return groupCases(runs.map((run) => ({ ...run, rows: runs[0]!.rows }))).flatMap(standingsOf)[0]
}

function situationOf({ ground: { setting, situation } }: HomeRow): string {
  const options = Object.entries(setting.systemOptions ?? {}).map((pair) => pair.join('='))
  return [setting.workload, setting.rows && `${formatCount(setting.rows)} rows`, ...options, situation].filter(Boolean).join(', ')
}

function measureOf({ ground, standings: [own], basis }: HomeRow): string {
  if (!own) return ground.measure
  const { target, metricName } = own.of
  return `${target === undefined ? ground.measure : `time to ${formatMetric(metricName, target)}`}, ${basis}`
}

/** There is no section without a row. */
export function homeSection(results: Results): Section[] {
  const rows = homeGrounds.flatMap((ground) => ground.systems.flatMap((system) => rowOf(results, ground, system)))
  if (rows.length === 0) return []
  const waiting = homeGrounds.flatMap(({ systems }) => systems).length - rows.length
  const gaining = rows.filter(({ cause }) => cause === undefined).length
  const summary = `${gaining} of ${rows.length} systems gain.${waiting > 0 ? ` The other ${waiting} have not run yet.` : ''}`
  const names = { name: 'home', title: 'Home ground' }
  const table = tableOf({ ...names, caption: summary, runs: runsOf(rows.flatMap(({ standings }) => standings)) }, rows, [
    { title: 'System', read: ({ system }) => system },
    { title: 'Situation', read: situationOf },
    { title: 'Baseline', read: ({ ground }) => ground.baseline.title },
    {
      title: 'Gain',
      unit: '',
      read: ({ factor, isDecided }) => entry(factor, () => `${formatFactor(factor)}${isDecided ? '' : ' ?'}`) ?? '',
    },
    { title: 'Measure', read: measureOf },
    { title: 'Why it does not gain', read: ({ cause }) => cause },
  ])
  return [{ ...names, sentences: [summary, ...rules], tables: [table], figures: [] }]
}
