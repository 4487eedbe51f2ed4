import { DataError } from '../../base/errors.ts'
import { type Kind, kinds } from '../../base/option-checks.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { upTo } from '../../base/up-to.ts'
import { warn } from '../../base/warn.ts'
import { type CrossFitOptions, crossFitOptions, endingsOf, type FoldedTarget } from './cross-fitting.ts'
import { type Moments, momentsOf, outputOf, type TargetRule } from './cross-fitting.ts'
import { type Categories, type Category, encoding, isPrivate, lowerPlaces } from './one-hot-encoder.ts'
import { learnWhole } from './passes/learn-column.ts'
import { crossFitter, type Encoded } from './cross-fitter.ts'
import { remembered } from './remembered.ts'
import type { Column } from './table.ts'
import { Transformer } from './transformer.ts'
import type { LearnedColumn } from './rule.ts'

/** Options of {@link TargetEncoder}. */
export interface TargetEncoderOptions extends CrossFitOptions {
  /** The weight of the overall mean in the mean of each category, in rows. `auto` estimates it from the variances (default: `auto`). */
  readonly smooth?: 'auto' | number
  /** Whether new categories, and those whose rows are all in one fold, share one mean (default: false). */
  readonly poolRare?: boolean
  /** Whether to save no category that only one row or person has. It then counts as unknown (default: false). */
  readonly hideRare?: boolean
}

/** For each output column, `encodings` has the value of each category, and then that of new ones. */
interface Encodings extends Categories, Pick<FoldedTarget, 'type' | 'classes'> {
  readonly encodings: readonly (readonly number[])[]
}

const mostClasses = 1000
/** If the rare categories have fewer rows in total, they get the overall mean. */
const fewestPooled = 10

const targetEncoding: TargetRule<TargetEncoderOptions, Encodings> = {
  kind: 'TargetEncoder',

  crossFit(given, options) {
    return crossFitter(given, options, { kind: this.kind, fit: (column, target) => fitColumn(column, target, options) })
  },

  apply(column, fact, _, training) {
    const { places, width } = encoding.places!(column, fact, {})
    const folds = training?.folds
    return endingsOf(fact).map((ending, at) => {
      const [values, means] = [new Float64Array(places.length), (training?.ofFolds ?? asOneFold(fact))[at]]
      for (let row = 0; row < values.length; row++) values[row] = means[folds ? folds[row] : 0][places[row] < 0 ? width : places[row]]
      return { name: column.name + ending, values, isScratch: true }
    })
  },

  lower(x, step) {
    const { onnx, dtype, facts } = step
    const columns = lowerPlaces(x, { ...step, options: {} }).flatMap((places, at) =>
      // An unknown category has the place −1, which selects the overall mean.
      facts[at].encodings.map((means) => onnx.emit('Gather', [onnx.constant(means, [means.length], dtype), places])),
    )
    return onnx.emit('Concat', columns, { axis: 1 })
  },
}

const asOneFold = remembered(({ encodings }: Encodings) => encodings.map((means) => [new Float64Array(means)]))

function fitColumn(column: Column, target: FoldedTarget, options: TargetEncoderOptions): Encoded<Encodings> {
  const { type, classes, folds, numFolds } = target
  if (classes.length > mostClasses) {
    const fix = "for a regression target, set targetType: 'continuous'"
    throw new DataError(faultText('TargetEncoder: the target has too many classes', `at most ${mostClasses}`, classes.length, fix))
  }
  const categories = shownCategories(column, target, options)
  const { places, width } = encoding.places!(column, categories, {})
  for (let row = places.indexOf(-1); row >= 0; row = places.indexOf(-1, row + 1)) places[row] = width
  const pooled = options.poolRare ? pooledPlaces(places, width, target) : undefined
  const groups = pooled ? places.map((place) => pooled[place]) : places
  const isSmallPool = pooled && momentsOf(target.values, target, numFolds, groups, width + 1).counts[width] < fewestPooled
  // The fold of the unlabelled rows leaves out nothing, so it also gives the encoding for new rows.
  const outputs = endingsOf(target).map((_, at) => {
    const y = outputOf(target, at)
    const ofFolds = upTo(numFolds + 1).map((fold) => {
      const [moments, all] = [momentsOf(y, target, fold, groups, width + 1), momentsOf(y, target, fold)]
      if (isSmallPool) moments.counts[width] = 0
      return { means: shrunkMeans(moments, all, options), level: all.means[0] }
    })
    const whole = ofFolds[numFolds]
    return ofFolds.map(({ means: own, level }) => {
      const means = target.followsSplit ? own.map((mean) => mean - level + whole.level).fill(whole.means[width], width) : own
      return pooled ? means.map((_, place) => means[pooled[place]]) : means
    })
  })
  return {
    fact: { ...categories, type, classes, encodings: outputs.map((ofFolds) => Array.from(ofFolds[numFolds])) },
    ofFolds: outputs,
    readers: outputs.map((ofFolds) => (row) => ofFolds[folds[row]][places[row]]),
  }
}

function shownCategories(
  column: Column & Pick<LearnedColumn, 'personal'>,
  target: FoldedTarget,
  { hideRare }: TargetEncoderOptions,
): Categories {
  const all = learnWhole(column, (whole) => encoding.learn(whole, {}, 0))
  if (!hideRare) return all
  // A value of a large table stands for many rows, and only the target knows their number.
  const { places, width } = encoding.places!(column, all, {})
  const { counts } = momentsOf(target.values, target, target.numFolds, places, width)
  return { own: all.own.filter((category, place) => !isPrivate(column, category, counts[place], width)), infrequent: [] }
}

/** The place of each category, or `width` if no other fold can tell its mean. New categories have that place too. */
function pooledPlaces(places: Int32Array, width: number, { folds, numFolds }: FoldedTarget): Int32Array {
  const [pooled, firstFolds] = [new Int32Array(width + 1).fill(width), new Uint8Array(width).fill(numFolds)]
  places.forEach((place, row) => {
    if (firstFolds[place] === numFolds) firstFolds[place] = folds[row]
    else if (folds[row] < numFolds && folds[row] !== firstFolds[place]) pooled[place] = place
  })
  return pooled
}

/** Moves the mean of each category towards the overall mean. A category without rows gets the overall mean. */
function shrunkMeans({ counts, means, squares }: Moments, all: Moments, { smooth = 'auto' }: TargetEncoderOptions): Float64Array {
  const [mean, variance] = [all.means[0], all.squares[0] / all.counts[0]]
  return counts.map((count, at) => {
    const share = count / (count + (smooth === 'auto' ? squares[at] / count / variance : smooth))
    return Number.isNaN(share) ? mean : share * means[at] + (1 - share) * mean
  })
}

const smooth: Kind = { expected: '"auto" or a number of at least 0', fits: (value) => value === 'auto' || kinds.notNegative.fits(value) }

/**
 * Replaces each category by the mean target of its rows, as in scikit-learn. Use `fitTransform` for the training rows, because it encodes
 * each row without its own target.
 * @example
 * ```ts
 * new TargetEncoder({ cv: 2 }).fitTransform(['Rome', 'Oslo', 'Rome', 'Oslo'], [21.5, 9, 23, 7.5])
 * ```
 */
export class TargetEncoder extends Transformer {
  constructor(options: TargetEncoderOptions = {}) {
    super([{ rule: targetEncoding, options }], { smooth, poolRare: kinds.flag, hideRare: kinds.flag, ...crossFitOptions })
    if (options.shuffle === false && typeof (options.seed ?? options.randomState) === 'number')
      warn('TargetEncoder: seed has no effect without shuffle (pass shuffle: true)')
  }

  /** The categories of each column. `null` is the category of missing values. */
  get categories_(): readonly (readonly Category[])[] {
    return this.facts<Encodings>().map(({ own }) => own)
  }

  /** For each output column, the value of each category. */
  get encodings_(): readonly (readonly number[])[] {
    return this.facts<Encodings>().flatMap(({ encodings }) => encodings.map((means) => means.slice(0, -1)))
  }

  /** The mean of the target, or of the pooled rows. It encodes unknown categories. A multiclass target has one for each class. */
  get targetMean_(): number | readonly number[] {
    const means = this.facts<Encodings>()[0].encodings.map((each) => each.at(-1)!)
    return this.targetType_ === 'multiclass' ? means : means[0]
  }

  /** The given or detected type of the target. */
  get targetType_(): 'binary' | 'multiclass' | 'continuous' {
    return this.facts<Encodings>()[0].type
  }

  /** The classes of the target; none if it is continuous. */
  get classes_(): readonly (number | string)[] {
    return this.facts<Encodings>()[0].classes
  }
}
