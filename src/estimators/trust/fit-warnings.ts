import type { Search } from '../charts/leaderboard.ts'
import { hasUnlabelled, labelledRows } from '../../data/rows/unlabelled.ts'
import type { Pipeline } from '../pipeline.ts'
import type { HeldOut } from '../model-selection/hold-out.ts'
import { comparedColumns, keepsCopies } from '../model-selection/split-keys.ts'
import { DriftCheck } from './drift.ts'
import { duplicateWarnings } from './duplicates.ts'
import { formatPercent } from '../../base/text/format.ts'
import { independentRows, mainScore, type Scores } from './held-out-scores.ts'
import { leakWarnings } from './leaks.ts'
import { profileOf } from './profile.ts'
import { rareClassWarnings } from './rare-classes.ts'
import { sampleColumns } from './sample.ts'
import { timeOrderWarnings } from './time-order.ts'
import { sizeText } from './verdict.ts'
import type { Warning } from './warning.ts'
import { extremeValueWarnings } from './extreme-values.ts'
import { countValues } from './column-passes.ts'
import { scoreHeldOut } from './score-splits.ts'

/** The best of many models beats the baseline a little even on noise, so it must be better by this many standard deviations of the folds. */
const deviations = 1
/** The deviation of the baseline counts up to this fraction of its score. It is far larger if the training rows of a fold lack a class. */
const largestNoise = 0.25
/** A loss must also fall by this fraction, because equal probabilities for all classes can be slightly better than the baseline. */
const leastGain = 0.02

/** Below `always` rows, every score is reported. Below `ifWide` rows, a score is reported if its interval is wider than `widestInterval`. */
const fewRows = { always: 100, ifWide: 500 } as const
const widestInterval = 0.1

const mainMetrics = {
  classes: { name: 'accuracy', shown: (value: number) => formatPercent(value, 0) },
  values: { name: 'R²', shown: (value: number) => value.toFixed(2) },
} as const

/**
 * Lists the reasons to doubt the score of a classifier or a regressor, the most serious first. Large tables are sampled.
 * @param model - Fitted on `parts.train`
 * @param parts - The result of `holdOut`
 * @param known - The scores on `parts.test`, if the caller has them already
 * @param search - The leaderboard, if a search chose the model
 */
export async function fitWarnings(model: Pipeline, parts: Omit<HeldOut, 'folds'>, known?: Scores, search?: Search): Promise<Warning[]> {
  const { rule, all, train, test } = parts
  const { columns, target } = sampleColumns(hasUnlabelled(all) ? labelledRows(all) : all)
  const found = target ? leakWarnings(all, columns, target) : []
  // If the held-out rows already have new values in a column, memorising it does not raise the score.
  // With `distinct`, equal values come from copies.
  const isHeldOut = ({ column }: Warning): boolean =>
    keepsCopies(rule) || columns.some(({ at, label }) => label === column && isUnseen(parts, at))
  const leaks = found.filter((warning) => warning.code !== 'groups' || !isHeldOut(warning))
  const noSignal = search ? noSignalWarnings(search) : []
  const extremes = extremeValueWarnings(all)
  if (!test) return [...leaks, ...extremes, ...noSignal]
  const compared = new Set(comparedColumns(all))
  const scores = known ?? (await scoreHeldOut(model, parts)).scores
  const places = columns.map(({ at }) => at).filter((at) => compared.has(at))
  return [
    ...leaks,
    ...extremes,
    ...(search ? scoreGapWarnings(scores, search) : []),
    // If the dataset came with test rows, they may well be later than all others.
    ...(train === all ? [] : timeOrderWarnings(columns, rule)),
    ...(rule.hasFewCopies || (keepsCopies(rule) && train !== all) ? [] : duplicateWarnings(train, test, places)),
    // Rows or groups that were drawn at random cannot differ systematically from the others.
    ...(rule.kind !== 'last' && train !== all ? [] : new DriftCheck(profileOf(train)).add(test).warnings('held-out')),
    ...(scores.task === 'classes' ? rareClassWarnings(train, scores, model.estimator_, search) : []),
    ...fewRowsWarnings(scores),
    ...noSignal,
  ]
}

/** Warns if so few rows were held out that the score is uncertain. */
export function fewRowsWarnings(scores: Scores, fix = 'add rows, or hold out more of them'): Warning[] {
  // The verdict on a score with noise has its interval already.
  if (scores.noise) return []
  const rows = independentRows(scores)
  const [low, high] = scores.interval
  if (rows >= fewRows.ifWide || (rows >= fewRows.always && !(high - low > widestInterval))) return []
  const { name, shown } = mainMetrics[scores.task]
  const range =
    high > low && shown(high) !== shown(low)
      ? `: the true ${name} is probably between ${shown(low)} and ${shown(high)} (95 % interval)`
      : ''
  const message = `The score is based on only ${sizeText(scores)}${range}. For a more certain score, ${fix}.`
  return [{ code: 'few-rows', message }]
}

/** Warns if the chosen model of a search is not clearly better than the baseline. */
function noSignalWarnings({ leaderboard, metric }: Search): Warning[] {
  const [chosen, baseline] = [leaderboard.find(({ isChosen }) => isChosen), leaderboard.find(({ kind }) => kind === 'baseline')]
  if (!chosen || !baseline) return []
  const gain = metric.better === 'higher' ? chosen.score - baseline.score : baseline.score - chosen.score
  const noise = Math.max(chosen.std, Math.min(baseline.std, largestNoise * Math.abs(baseline.score)))
  if (gain > deviations * noise && (metric.better === 'higher' || gain > leastGain * baseline.score)) return []
  const message = `No model has a clearly better ${metric.name} than the baseline, so the columns may not predict the target. Check --target, or add rows or columns.`
  return [{ code: 'no-signal', message }]
}

/** Warns if the leaderboard's score is far outside the interval of the held-out score. */
export function scoreGapWarnings(scores: Scores, { leaderboard, metric }: Search): Warning[] {
  const { name, shown } = mainMetrics[scores.task]
  const chosen = leaderboard.find(({ isChosen }) => isChosen)
  const promised = (metric.name === name ? chosen?.score : chosen?.scores[name]) ?? Number.NaN
  const [low, high] = scores.interval
  // The folds have fewer training rows, so a somewhat better held-out score is normal.
  if (!(promised > high + 0.05 || promised < low - 0.15)) return []
  const advice =
    promised > high
      ? 'Trust the held-out score, and check whether the rows change over time, or form groups that --split by:COLUMN should keep together.'
      : 'The held-out rows may be easier, or the folds had too few rows. Check the model on more rows with tutti evaluate.'
  const message = `The leaderboard and the held-out rows disagree: the ${name} is ${shown(promised)} in cross-validation, but ${shown(mainScore(scores))} on the held-out rows. ${advice}`
  return [{ code: 'score-gap', message }]
}

/** Whether the values of a column repeat among the training rows, but are mostly new in other groups or at later times, as names are. */
function isUnseen({ rule, train, test }: Omit<HeldOut, 'folds'>, at: number): boolean {
  if (rule.kind === 'random' || !test) return false
  const known = countValues(train, at)
  const repeated = shareOf(known, (value) => known.get(value)! > 1)
  return shareOf(countValues(test, at), (value) => known.has(value)) < repeated / 2
}

function shareOf(counts: ReadonlyMap<number, number>, isChosen: (value: number) => boolean): number {
  let [chosen, all] = [0, 0]
  for (const [value, count] of counts) {
    all += count
    if (isChosen(value)) chosen += count
  }
  return chosen / all
}
