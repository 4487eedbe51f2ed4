import { savedWorkers, withChosenWorkers } from '../../run/launch/auto-workers.ts'
import { fitSize } from '../../systems/job-sizes.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { firstShape, hoeffdingArrays, HoeffdingModel } from '../../systems/streams/parts/hoeffding-model.ts'
import type { TreeRules } from '../../systems/streams/parts/hoeffding-tree.ts'
import { kinds } from '../../base/option-checks.ts'
import type { FitRun } from '../../run/fit.ts'
import { workersOf } from '../../run/launch/spread.ts'
import { rulesOf, treeOptions } from '../../systems/streams/parts/hoeffding-parts.ts'
import { learnInOrder } from '../../systems/streams/vfdt.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import { Classifier } from '../classifier.ts'
import type { FitOptions, Given, Plan } from '../estimator.ts'
import { defineForm } from '../form.ts'
import { blocksOf, type Rows, type Target, withTargetInMemory } from '../matrix.ts'
import type { PartialFitOptions } from '../partial-fit.ts'
import { categoriesOf } from '../trees/categorical-columns.ts'
import { kindsOfOptions } from './kinds-of-options.ts'
import { lowerHoeffding } from './lower-hoeffding.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { warn } from '../../base/warn.ts'
import { RunningPreparation } from '../../systems/streams/parts/running-preparation.ts'
import { choosesOnHosts } from '../../fabric/host-choice.ts'

/** Options of {@link HoeffdingTreeClassifier}, with river's names and defaults. */
export interface HoeffdingTreeClassifierOptions {
  /** Number of rows in a leaf between two attempts to split it (default: 200). */
  readonly gracePeriod?: number
  /** The accepted probability that a split is not the best one (default: 1e-7). */
  readonly delta?: number
  /** Once the Hoeffding bound is below this, the two best splits count as equal (default: 0.05). */
  readonly tau?: number
  /** The gain of a split (default: `info_gain`). */
  readonly splitCriterion?: 'info_gain' | 'gini'
  /** `mc`: the majority class; `nb`: naive Bayes; `nba`: whichever has been right more often in the leaf (default: `nba`). */
  readonly leafPrediction?: 'mc' | 'nb' | 'nba'
  /** With `nb`, the number of rows before a leaf uses naive Bayes (default: 0). */
  readonly nbThreshold?: number
  /** Maximum depth of the tree (default: `Infinity`). */
  readonly maxDepth?: number
  /** Names or numbers of further columns whose values are categories from 0 to 254. Text columns always are (default: none). */
  readonly nominalAttributes?: readonly (number | string)[]
  /** Number of thresholds to try in a numeric column, as in river's `GaussianSplitter` (default: 10). */
  readonly nSplits?: number
  /** Never give each category its own branch (default: false). */
  readonly binarySplit?: boolean
  /** Two branches of a split must have more than this fraction of the rows (default: 0.01). */
  readonly minBranchFraction?: number
  /** A leaf is not split if one class has more than this fraction of its rows (default: 0.99). */
  readonly maxShareToSplit?: number
  /** Memory of the tree, in MiB. When it is full, the least promising leaves stop collecting statistics (default: 100). */
  readonly maxSize?: number
}

const hoeffdingTree = defineForm<HoeffdingModel>(
  'hoeffding-tree',
  hoeffdingArrays,
  (state) => HoeffdingModel.from(state),
  (model) => model.state(),
  lowerHoeffding,
)

/**
 * A decision tree that learns from each row once, in their order and in limited memory. It supports missing values (NaN) and categories.
 *
 * @example
 * ```ts
 * const model = new HoeffdingTreeClassifier()
 * for (const { x, y } of blocks) await model.partialFit(x, y, { classes: ['no', 'yes'] })
 * ```
 * @see Domingos, Hulten, Mining high-speed data streams, KDD 2000
 */
export class HoeffdingTreeClassifier extends Classifier<HoeffdingTreeClassifierOptions, HoeffdingModel> {
  override readonly takes = 'codes and gaps'
  protected readonly form = hoeffdingTree
  #watch: ExtremeWatch | undefined

  constructor(options: Given<HoeffdingTreeClassifierOptions> = {}) {
    const { defaults, known } = kindsOfOptions(treeOptions)
    const maxDepth = {
      expected: 'a positive integer or Infinity',
      fits: (value: unknown) => value === Number.POSITIVE_INFINITY || kinds.count.fits(value),
    }
    super({ ...defaults, maxDepth: Number.POSITIVE_INFINITY, nominalAttributes: [] }, options, {
      known: { ...known, maxDepth, nominalAttributes: kinds.array },
    })
  }

  get #rules(): TreeRules {
    return rulesOf({ ...this.options, maxDepth: Math.min(this.options.maxDepth, treeOptions.maxDepth.default) })
  }

  protected plan(data: Dataset): Plan {
    const nominal = categoriesOf('HoeffdingTreeClassifier', this.options.nominalAttributes, data)
    return { system: 'st-vfdt', systemOptions: { ...this.#rules, driftDelta: 0 }, maxSteps: 50, input: { nominal } }
  }

  /** Several workers divide the columns, which gives the same tree. */
  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    // One worker uses another system, whose checkpoint several workers cannot resume.
    const parts = savedWorkers(how) ?? Math.min(widthOf(data), data.rows)
    const limited = withChosenWorkers(atMostWorkers(parts, how), () => fitSize({ system: how.system ?? 'st-vht', data }))
    const isDivided = (choosesOnHosts(limited) ? parts : workersOf(limited)) > 1
    const run = await super.learn(data, isDivided ? { ...plan, system: 'st-vht' } : plan, limited)
    if (run.summary.status !== 'done') return run
    this.#watch = new ExtremeWatch(this.#nominalColumns(data), data.featureNames)
    for (const { first, values } of blocksOf(data)) this.#watch.check(values, first)
    return run
  }

  #nominalColumns(data: Dataset): boolean[] {
    const listed = categoriesOf('HoeffdingTreeClassifier', this.options.nominalAttributes, data)
    return Array.from({ length: widthOf(data) }, (_, column) => listed.includes(column) || (data.categories?.[column]?.length ?? 0) > 0)
  }

  /** Learns from more rows, with the same result as one `fit` on all rows. The first call needs `classes`. */
  partialFit(x: Rows, how?: Pick<PartialFitOptions, 'classes'>): Promise<this>
  partialFit(x: Rows, y: Target | undefined, how?: Pick<PartialFitOptions, 'classes'>): Promise<this>
  partialFit(x: Rows, second?: Target | PartialFitOptions, third?: PartialFitOptions): Promise<this> {
    const who = 'HoeffdingTreeClassifier'
    return this.learnBlock(x, second, third, (data, before, { sampleWeight }) => {
      if (sampleWeight) throw new ConfigError(`${who}: every row counts once — expected no sampleWeight (repeat rows instead)`)
      const named = before ? changeDataset(data, { featureNames: this.featureNamesIn_ }) : data
      if (!before || !this.#watch) this.#watch = new ExtremeWatch(this.#nominalColumns(named), named.featureNames)
      // Nothing can fail from here on, so the model is changed in place. A copy would take longer than a small block.
      const model = before ?? new HoeffdingModel(this.#rules, firstShape(this.#nominalColumns(data)))
      const labels = withTargetInMemory(data).target!.values
      for (const { first, values: features } of blocksOf(data)) {
        const rows = features.length / model.width
        const targets = Float64Array.from(labels.subarray(first, first + rows))
        const outputs = { predictions: new Float64Array(rows), details: new Float64Array(rows) }
        this.#watch.check(features, model.rows)
        learnInOrder(model, { first: model.rows, rows, features, targets, classes: data.classes!.length, ...outputs })
      }
      return { model }
    })
  }

  protected classScores(x: Rows): Float64Array {
    const { model } = this
    const { length: classes } = this.classes_
    return this.eachBlock(x, classes, (rows, width) => {
      const probabilities = new Float64Array((rows.length / width) * classes)
      for (let at = 0, to = 0; at < rows.length; at += width, to += classes) {
        model.predict(model.tree.leafOf(rows, at), rows, at)
        for (let c = 0; c < model.tree.probabilities.length; c++) probabilities[to + c] = model.tree.probabilities[c]
      }
      return probabilities
    })
  }

  /** Probability of every class, float64 `[rows, classes]`. */
  predictProba(x: Rows): Float64Array {
    return this.classScores(x)
  }

  /** The sizes of the tree. `height` counts its levels, `collectingLeaves` may still be split, and `bytes` is limited by `maxSize`. */
  get summary_(): Readonly<Record<'nodes' | 'leaves' | 'collectingLeaves' | 'height' | 'bytes', number>> {
    return this.model.tree.summary
  }
}

/** Warns of the first value that `stream` would clip. The tree still learns the value, so that it equals the tree of river. */
class ExtremeWatch {
  readonly #preparation: RunningPreparation
  readonly #names: readonly string[] | undefined
  #hasWarned = false

  constructor(isNominal: readonly boolean[], names: readonly string[] | undefined) {
    this.#preparation = new RunningPreparation('codes and gaps', isNominal.map(Number))
    this.#names = names
  }

  /** @param first - The number of rows that the tree has learned before these */
  check(features: F64, first: number): void {
    if (this.#hasWarned) return
    const { width, extremes } = this.#preparation
    for (let row = 0; row * width < features.length; row++) this.#preparation.clip(features, row * width, Number.NaN, first + row)
    const extreme = extremes.found.splice(0).find(({ action }) => action !== 'narrowed')
    if (!extreme) return
    this.#hasWarned = true
    const { column, value, row } = extreme
    const found = `column ${this.#names?.[column] ?? column} has the extreme value ${value} in row ${row + 1}`
    const mend = 'replace such values with NaN, or use stream, which clips them'
    warn(`HoeffdingTreeClassifier: ${shownText(found)}, which can prevent splits on it (${mend})`)
  }
}
