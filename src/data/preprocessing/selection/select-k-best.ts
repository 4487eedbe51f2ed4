import { type Kind, kinds } from '../../../base/option-checks.ts'
import type { FitTarget } from '../fit-target.ts'
import { blockOf, featuresOf } from '../row-block.ts'
import type { RowFact, RowRule } from '../row-rule.ts'
import { numberOf } from '../rule.ts'
import type { TableRows } from '../table.ts'
import { Transformer } from '../transformer.ts'
import { keepFeatures, lowerKept, supportOf, type SupportOptions } from './keep-columns.ts'
import { classInformation, valueInformation } from './mutual-information.ts'
import { chiSquareScores, type ColumnScores, correlationScores, varianceScores } from './scores.ts'

const scorers = {
  fClassif: varianceScores,
  fRegression: correlationScores,
  chi2: chiSquareScores,
  mutualInfoClassif: classInformation,
  mutualInfoRegression: valueInformation,
} as const

type ScoreName = keyof typeof scorers

/** Scores each column. @param y - The target (default: the target of the dataset) */
type ScoreFunction = (rows: TableRows, y?: FitTarget) => ColumnScores

/** Options of {@link SelectKBest}. */
export interface SelectKBestOptions {
  /** The function that scores the columns, or its name (default: `fClassif`). */
  readonly scoreFunc?: ScoreName | ScoreFunction
  /** Number of columns to keep, or `all`. If there are fewer, all are kept (default: 10). */
  readonly k?: number | 'all'
}

interface Selection extends RowFact, ColumnScores {
  readonly kept: readonly number[]
}

const selecting: RowRule<SelectKBestOptions, Selection> = {
  kind: 'SelectKBest',
  takesSparse: true,

  learn(rows, { scoreFunc = 'fClassif', k = 10 }) {
    const found = scorers[scoreFunc as ScoreName](rows)
    const ranked = new Float64Array(found.scores).map((score) => (Number.isNaN(score) ? -1 : score))
    const best = ranked.toSorted().subarray(k === 'all' ? 0 : -k)
    const kept: number[] = []
    // As in scikit-learn, the later column wins a tie.
    for (let at = ranked.length - 1, ties = best.lastIndexOf(best[0]) + 1; at >= 0; at--)
      if (ranked[at] > best[0] || (ranked[at] === best[0] && ties-- > 0)) kept.push(at)
    kept.reverse()
    return { ...found, kept, names: kept.map((at) => rows.columns[at].name) }
  },

  transform: (block, { kept }) => blockOf(keepFeatures(featuresOf(block, 'the rows'), kept, 'the selected columns')),

  lower: (x, { onnx, facts: [{ kept }] }) => lowerKept(onnx, x, kept),
}

function scoresBy(scoreFunc: ScoreName, ...given: Parameters<ScoreFunction>): ColumnScores {
  const { scores_: scores, pvalues_: pvalues } = new SelectKBest({ scoreFunc }).fit(...given)
  return { scores, ...(pvalues && { pvalues }) }
}

/** The F statistic of an analysis of variance between each column and the classes. */
export const fClassif: ScoreFunction = (rows, y) => scoresBy('fClassif', rows, y)
/** The F statistic of the correlation between each column and a regression target. */
export const fRegression: ScoreFunction = (rows, y) => scoresBy('fRegression', rows, y)
/** The χ² statistic between each column of counts or frequencies and the classes. */
export const chi2: ScoreFunction = (rows, y) => scoresBy('chi2', rows, y)
/** The mutual information between each column and the classes, estimated from three neighbours. */
export const mutualInfoClassif: ScoreFunction = (rows, y) => scoresBy('mutualInfoClassif', rows, y)
/** The mutual information between each column and a regression target, estimated from three neighbours. */
export const mutualInfoRegression: ScoreFunction = (rows, y) => scoresBy('mutualInfoRegression', rows, y)

const functions: Readonly<Record<ScoreName, ScoreFunction>> = { fClassif, fRegression, chi2, mutualInfoClassif, mutualInfoRegression }

/** Replaces a score function by its name, because options are saved as plain data. */
function withName(options: SelectKBestOptions): SelectKBestOptions {
  const name = (Object.keys(functions) as ScoreName[]).find((each) => functions[each] === options?.scoreFunc)
  return name ? { ...options, scoreFunc: name } : options
}

const scoreFunc: Kind = {
  expected: `one of ${Object.keys(scorers).join(', ')}`,
  fits: (value) => typeof value === 'string' && Object.hasOwn(scorers, value),
}
const k: Kind = { expected: "a positive integer or 'all'", fits: (value) => value === 'all' || kinds.count.fits(value) }

/**
 * Keeps the `k` columns with the highest scores, as in scikit-learn. Use it in a pipeline, so that it sees only the training rows of each
 * fold.
 * @example
 * ```ts
 * new SelectKBest({ scoreFunc: chi2, k: 500 }).fit(counts).getFeatureNamesOut()
 * ```
 */
export class SelectKBest extends Transformer {
  constructor(options: SelectKBestOptions = {}) {
    super([{ rule: selecting, options: withName(options) }], { scoreFunc, k })
  }

  /** The score of each column. It is NaN if the test is undefined, and such columns are dropped first. */
  get scores_(): readonly number[] {
    return this.facts<Selection>()[0].scores.map(numberOf)
  }

  /** The p-value of each score. Undefined for mutual information. */
  get pvalues_(): readonly number[] | undefined {
    return this.facts<Selection>()[0].pvalues?.map(numberOf)
  }

  /** Whether each column is kept, or the positions of the kept columns. */
  getSupport(options: { readonly indices: true }): number[]
  getSupport(options?: { readonly indices?: false }): boolean[]
  getSupport(options: SupportOptions = {}): boolean[] | number[] {
    return supportOf(this.facts<Selection>()[0].kept, this.nFeaturesIn_, options)
  }
}
