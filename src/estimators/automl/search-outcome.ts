/** Turns the scored entries of a search into a leaderboard and the model to fit. */
import type { LeaderboardRow } from '../charts/leaderboard.ts'
import { calibrated, logitsOf } from '../ensemble/calibration.ts'
import { byLoss } from '../../systems/search/parts/space.ts'
import { mean } from '../../base/statistics.ts'
import type { Entry, FoldScores } from './fold-scores.ts'
import { searchMetrics, shownMetrics } from './search-metrics.ts'
import type { SearchSetup } from './search-setup.ts'
import { selectEnsemble } from './select-ensemble.ts'
import { finalSeconds, refitSeconds } from './final-time.ts'

/** The model that a search has chosen, as plain data. With several members, it is their weighted average. */
export interface Chosen {
  /** The slowest come first. For classes, the scores of each are divided by its `temperature` before the softmax. */
  readonly members: readonly (Pick<Entry, 'id' | 'model' | 'input'> & { readonly weight: number; readonly temperature: number })[]
  /** The temperature of the average, which is less confident than its members. */
  readonly temperature: number
  /** For a large table: the expected time of the final fits and the scores. */
  readonly seconds?: number
  /** For a large table: the id of a member that has fewer iterations than its default, because of the time limit. */
  readonly shortened?: string | undefined
}

/** The result of a search. */
export interface SearchOutcome {
  /** The models that were scored on all folds, from the best to the worst. */
  readonly leaderboard: readonly LeaderboardRow[]
  readonly chosen: Chosen
  /** The score of the chosen model. A loss is negated. */
  readonly score: number
  /** The estimators without a row in the leaderboard. */
  readonly skipped: readonly { readonly name: string; readonly reason: string }[]
  /** The number of combinations of an estimator and options that were tried. */
  readonly tried: number
}

/** Only this many of the best entries of each family may join the ensemble. More would fit the noise of the folds. */
const contendersPerFamily = 4
/** With fewer training rows in a fold than `rows`, the best models of this many `families` get this many of the ensemble's 20 `votes`. */
const cautious = { rows: 500, families: 3, votes: 4 } as const
/** The fraction of the time limit that the final fits of an ensemble may take. */
const refitShare = 0.3

/**
 * Ranks the entries, and chooses the best one or an ensemble.
 * @param complete - The entries that have all folds
 * @param secondsLeft - For a large table: the time that the final fits may take
 */
export function outcomeOf(
  complete: readonly Entry[],
  scores: FoldScores,
  setup: SearchSetup,
  secondsLeft?: number,
): Pick<SearchOutcome, 'leaderboard' | 'chosen'> {
  const ranked = byLoss(complete)
  if (ranked.length === 0) return { leaderboard: [], chosen: { members: [], temperature: 1 } }
  const contenders = contendersOf(ranked, scores, setup)
  const maxCost = secondsLeft ?? refitShare * (setup.seconds ?? Number.POSITIVE_INFINITY) * setup.refitWorkers
  const select = (first?: readonly number[]): number[] =>
    selectEnsemble(contenders, (values) => scores.lossOf(values), { maxMembers: setup.members, maxCost }, first)
  const weights = cautiousWeights(contenders, select, scores, setup) ?? select()
  const members = contenders.map((contender, at) => ({ ...contender, weight: weights[at] })).filter(({ weight }) => weight > 0)
  const isEnsemble = members.length > 1
  const rows = ranked.map((entry): LeaderboardRow => {
    const { id: name, options, kind, results } = entry
    const weight = members.find((member) => member.entry === entry)?.weight
    return {
      name: kind === 'baseline' ? 'baseline' : name,
      options,
      ...(entry.input === 'lean codes' && { isLean: true }),
      ...scoresOf(scores.predictionsOf(entry).values, scores, setup),
      fitSeconds: mean(results.map(({ fitSeconds }) => fitSeconds)),
      predictSeconds: results[0].predictSeconds!,
      kind,
      ...(isEnsemble && weight !== undefined && { weight }),
      isChosen: !isEnsemble && weight !== undefined,
    }
  })
  const listed = members
    .toSorted((a, b) => b.cost - a.cost)
    .map(({ entry: { id, model, input }, weight, temperature }) => ({ id, model, input, weight, temperature }))
  const shortened = members.find(({ entry }) => entry.shortens)?.entry.id
  const expected = setup.large && { seconds: members.reduce((sum, { cost }) => sum + cost, 0), shortened }
  if (!isEnsemble) return { leaderboard: rows, chosen: { ...expected, members: listed, temperature: 1 } }
  const { values, temperature } = averageOf(members, scores, setup)
  const total = (key: 'fitSeconds' | 'predictSeconds'): number => rows.reduce((sum, row) => sum + (row.weight ? row[key] : 0), 0)
  const times = { fitSeconds: total('fitSeconds'), predictSeconds: total('predictSeconds') }
  const ensemble: LeaderboardRow = {
    name: 'ensemble',
    options: {},
    ...scoresOf(values, scores, setup),
    ...times,
    kind: 'ensemble',
    isChosen: true,
  }
  const loss = scores.lossOf(values)
  const place = ranked.filter((entry) => entry.loss < loss).length
  return { leaderboard: rows.toSpliced(place, 0, ensemble), chosen: { ...expected, members: listed, temperature } }
}

/**
 * On few rows, the best of many models is mostly the luckiest one. So the ensemble starts with the best models of several families.
 * @returns undefined for more rows, or if that ensemble is worse than the best model by more than the standard deviation of its folds
 */
function cautiousWeights(
  contenders: ReturnType<typeof contendersOf>,
  select: (first: readonly number[]) => number[],
  scores: FoldScores,
  setup: SearchSetup,
): number[] | undefined {
  const isBestOfFamily = (at: number): boolean => contenders.findIndex(({ entry }) => entry.id === contenders[at].entry.id) === at
  const leaders = [...contenders.keys()].filter(isBestOfFamily).slice(0, cautious.families)
  const hasFamilies = leaders.filter((at) => contenders[at].entry.kind !== 'baseline').length === cautious.families
  if (setup.shape.rows >= cautious.rows || !hasFamilies || setup.members < cautious.families) return undefined
  const weights = select(leaders.flatMap((at) => new Array<number>(cautious.votes).fill(at)))
  const members = contenders.map(({ values }, at) => ({ values, weight: weights[at] }))
  const [best] = contenders
  return scores.lossOf(averageOf(members, scores, setup).values) <= best.entry.loss + scores.summaryOf(best.values).std
    ? weights
    : undefined
}

/** @param ranked - Complete entries, from the best to the worst */
function contendersOf(ranked: readonly Entry[], scores: FoldScores, setup: SearchSetup) {
  const isContender = (entry: Entry): boolean => ranked.filter(({ id }) => id === entry.id).indexOf(entry) < contendersPerFamily
  const costOf = (entry: Entry): number => (setup.large ? finalSeconds(entry, setup.large) : refitSeconds(entry, setup))
  return ranked.filter(isContender).map((entry) => ({ entry, cost: costOf(entry), ...scores.predictionsOf(entry) }))
}

/** The losses of an ensemble and of a single model on the last folds, if both are selected on the other folds only. */
export function heldOutLosses(complete: readonly Entry[], scores: FoldScores, setup: SearchSetup): Record<'ensemble' | 'single', number> {
  const { folds, heldOutFolds, shape } = setup
  const contenders = contendersOf(byLoss(complete), scores, setup)
  const first = folds.length - heldOutFolds
  const length = folds.slice(0, first).reduce((sum, [, test]) => sum + test.length * Math.max(1, shape.classes), 0)
  const firstLoss = (values: Float64Array): number => scores.lossOf(values.subarray(0, length))
  const lastLoss = (maxMembers: number): number => {
    const weights = selectEnsemble(contenders, firstLoss, { maxMembers, maxCost: Number.POSITIVE_INFINITY })
    const { values } = averageOf(
      contenders.map(({ values }, at) => ({ values, weight: weights[at] })),
      scores,
      setup,
    )
    return (folds.length * scores.lossOf(values) - first * firstLoss(values)) / heldOutFolds
  }
  return { ensemble: lastLoss(setup.members), single: lastLoss(1) }
}

function averageOf(
  members: readonly { readonly values: Float64Array; readonly weight: number }[],
  scores: FoldScores,
  { shape: { classes, rows } }: SearchSetup,
): { readonly values: Float64Array; readonly temperature: number } {
  const average = members[0].values.map((_, at) => members.reduce((sum, { values, weight }) => sum + weight * values[at], 0))
  // On few rows, the temperature would fit the luck of the selected members, and make the ensemble too confident.
  if (classes === 0 || rows < cautious.rows) return { values: average, temperature: 1 }
  const scoring = { method: 'predictProba', classes } as const
  const temperature = scores.temperatureOf(logitsOf(average, scoring))
  return { values: calibrated(temperature, average, scoring), temperature }
}

function scoresOf(
  values: Float64Array,
  scores: FoldScores,
  { metric, shape }: SearchSetup,
): Pick<LeaderboardRow, 'score' | 'std' | 'scores'> {
  const others = shownMetrics[shape.classes > 0 ? 'classes' : 'values'].filter((other) => other !== metric)
  return {
    ...scores.summaryOf(values),
    scores: Object.fromEntries(others.map((other) => [searchMetrics[other].name, scores.summaryOf(values, other).score])),
  }
}
