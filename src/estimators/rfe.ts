import type { Dataset } from '../data/dataset.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { widthOf } from '../data/sparse.ts'
import type { Weighted } from '../data/metrics/weights.ts'
import { type Kind, kinds, required } from '../base/option-checks.ts'
import type { Taken } from '../data/preprocessing/automatic.ts'
import { keepColumns, lowerKept, supportOf, type SupportOptions } from '../data/preprocessing/selection/keep-columns.ts'
import type { OnnxBuilder } from '../base/files/onnx.ts'
import { upTo } from '../base/up-to.ts'
import { Estimator, type FitOptions } from './estimator.ts'
import type { Graph, Lowered } from './form.ts'
import { type Labelled, type Rows, type Target, type Task, withTargetInMemory } from './matrix.ts'
import { MetaEstimator, type Parts } from './meta-estimator.ts'
import type { RawRows } from './pipeline.ts'
import type { AnyEstimator } from './table.ts'
import { unrecorded } from './unrecorded.ts'
import { columnFields } from './seen.ts'

/** An estimator that says how important each column is. */
type Ranking = AnyEstimator & { score(x: Rows, y?: Target, weighted?: Weighted): unknown } & (
    | { readonly coef_: Float64Array }
    | { readonly featureImportances_: Float64Array }
  )

/** Options of {@link RFE}, with scikit-learn's names and meanings. */
export interface RFEOptions<Inner extends Ranking = Ranking> {
  /** An estimator with `coef_` or `featureImportances_`. It is not changed, because copies are fitted. */
  readonly estimator: Inner
  /** Number of columns to keep. A value below 1 is a fraction of the columns (default: 0.5). */
  readonly nFeaturesToSelect?: number | null
  /** Number of columns to drop after each fit. A value below 1 is a fraction of all columns (default: 1). */
  readonly step?: number
}

interface Facts {
  readonly kept: readonly number[]
  readonly ranking: readonly number[]
}

const countOrFraction: Kind = {
  expected: 'a positive integer, or a fraction between 0 and 1',
  fits: (value) => kinds.count.fits(value) || (kinds.positive.fits(value) && (value as number) < 1),
}

const known = {
  estimator: required({
    expected: 'an estimator with coef_ or featureImportances_, such as a linear model or a forest',
    fits: (value) => value instanceof Estimator && ('coef_' in value || 'featureImportances_' in value),
  }),
  nFeaturesToSelect: countOrFraction,
  step: countOrFraction,
}

/** The member of the inner estimator, or undefined if it has none. */
type Shared<Inner, Name extends string> = Name extends keyof Inner ? Inner[Name] : undefined

/**
 * Recursive feature elimination: fits an estimator, drops the least important columns, and repeats this. Use it as a step of a pipeline, or
 * as an estimator that predicts from the kept columns. Scale the columns for a linear model, so that its coefficients are comparable.
 * @example
 * ```ts
 * const selector = await new RFE({ estimator: new LogisticRegression(), nFeaturesToSelect: 5 }).fit(rows)
 * selector.getFeatureNamesOut()
 * ```
 * @see Guyon, Weston, Barnhill and Vapnik, Gene selection for cancer classification using support vector machines, Machine Learning 46, 2002
 */
export class RFE<Inner extends Ranking = Ranking> extends MetaEstimator<RFEOptions<Inner>, Facts> {
  override readonly takes: Taken = this.options.estimator.takes
  protected readonly task: Task = 'classes_' in this.options.estimator ? 'classes' : 'values'
  declare readonly classes_: Shared<Inner, 'classes_'>
  declare readonly predictProba: Shared<Inner, 'predictProba'>
  declare readonly decisionFunction: Shared<Inner, 'decisionFunction'>

  constructor(options: RFEOptions<Inner>) {
    super({ estimator: undefined as never, nFeaturesToSelect: 0.5, step: 1 }, options ?? {}, { known })
    // Callers recognise a classifier by these members, so they exist only if the inner estimator has them.
    if (this.task === 'classes') Object.defineProperty(this, 'classes_', { get: () => this.seen.classes })
    for (const name of ['predictProba', 'decisionFunction'].filter((each) => each in this.options.estimator)) {
      const value = (x: RawRows): unknown => (this.estimator_ as unknown as Record<string, (x: Rows) => unknown>)[name](this.transform(x))
      Object.defineProperty(this, name, { value })
    }
  }

  protected async fitParts({ data, labels }: Labelled, how: FitOptions): Promise<Parts<Facts>> {
    const { estimator, nFeaturesToSelect, step } = this.options
    const width = widthOf(data)
    const [wanted, dropped] = [nFeaturesToSelect!, step].map((amount) => (amount < 1 ? Math.max(1, Math.floor(amount * width)) : amount))
    // The inner estimator gets the caller's labels, so that it also predicts them.
    const y = labels && Int32Array.from(withTargetInMemory(data).target!.values, (number) => labels[number])
    const ranking = Array<number>(width).fill(1)
    let kept = upTo(width)
    while (kept.length > wanted) {
      const weights = importancesOf(await estimator.clone().fit(keepColumns(data, kept), y, unrecorded(how)), kept.length)
      const weakestFirst = upTo(kept.length).sort((a, b) => weights[a] - weights[b])
      const left = new Set(weakestFirst.slice(Math.min(dropped, kept.length - wanted)).map((at) => kept[at]))
      kept = kept.filter((column) => left.has(column))
      for (let column = 0; column < width; column++) if (!left.has(column)) ranking[column]++
    }
    return { members: [await estimator.clone().fit(keepColumns(data, kept), y, how)], facts: { kept, ranking } }
  }

  /** The rows with only the kept columns. */
  transform(x: RawRows): Dataset {
    const { columns } = this.seen
    const fields = columnFields({ columns: columns ?? [], isNamed: columns !== undefined })
    const rows = changeDataset(this.rowsOf(x), { ...fields, amounts: undefined })
    return keepColumns(rows, this.model.facts.kept)
  }

  /** The predictions of {@link estimator_} from the kept columns. */
  predict(x: RawRows): ReturnType<Inner['predict']> {
    return this.estimator_.predict(this.transform(x)) as ReturnType<Inner['predict']>
  }

  /** The score of {@link estimator_}. @param y - The true targets, unless `x` is a dataset that contains them */
  score(x: RawRows, y?: Target, weighted?: Weighted): ReturnType<Inner['score']> {
    return this.estimator_.score(this.transform(x), y, weighted) as ReturnType<Inner['score']>
  }

  override lower(onnx: OnnxBuilder, x: string, dtype = this.exportsAs, method?: Graph['method']): Lowered {
    return this.estimator_.lower(onnx, lowerKept(onnx, x, this.model.facts.kept), dtype, method)
  }

  /** Adds the nodes of `transform` to an ONNX graph. @internal */
  lowerTransform(onnx: OnnxBuilder, x: string): Lowered {
    return { values: lowerKept(onnx, x, this.model.facts.kept), columns: this.nFeatures_ }
  }

  /** Whether each column is kept, or the positions of the kept columns. */
  getSupport(options: { readonly indices: true }): number[]
  getSupport(options?: { readonly indices?: false }): boolean[]
  getSupport(options: SupportOptions = {}): boolean[] | number[] {
    return supportOf(this.model.facts.kept, this.nFeaturesIn_, options)
  }

  /** The names of the kept columns. Columns without names are called `x0`, `x1`, … */
  getFeatureNamesOut(): readonly string[] {
    const names = this.featureNamesIn_
    return this.model.facts.kept.map((at) => names?.[at] ?? `x${at}`)
  }

  /** The estimator, fitted on the kept columns. */
  get estimator_(): Inner {
    return this.model.members[0] as Inner
  }

  /** Whether each column is kept. */
  get support_(): boolean[] {
    return this.getSupport()
  }

  /** The rank of each column. Kept columns have rank 1, and the column that was dropped first has the highest rank. */
  get ranking_(): readonly number[] {
    return this.model.facts.ranking
  }

  /** Number of kept columns. */
  get nFeatures_(): number {
    return this.model.facts.kept.length
  }
}

/** The importance of each column. For a linear model, it is the sum of the squared coefficients over all classes. */
function importancesOf(model: Ranking, width: number): Float64Array {
  if (!('coef_' in model)) return model.featureImportances_
  const sums = new Float64Array(width)
  for (const [at, value] of model.coef_.entries()) sums[at % width] += value * value
  return sums
}
