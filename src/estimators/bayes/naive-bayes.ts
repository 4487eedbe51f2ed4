import type { Dataset } from '../../data/dataset.ts'
import { tensorBlocks } from '../../data/disk/blocks.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { sparseOf } from '../../data/sparse.ts'
import {
  classScoreArrays,
  type ClassScores,
  classScoresFrom,
  curvedScores,
  sparseScores,
  stateOfClassScores,
} from '../../systems/bayes/parts/class-scores.ts'
import { multiplyRows } from '../../data/metrics/multiply-rows.ts'
import { logSoftmax, softmax } from '../../systems/shared/softmax.ts'
import { ConfigError } from '../../base/errors.ts'
import { Classifier } from '../classifier.ts'
import { defineForm, type Lowered } from '../form.ts'
import { blocksOf, type Rows, type Target, transposed } from '../matrix.ts'
import type { PartialFitOptions } from '../partial-fit.ts'

const naiveBayes = defineForm<ClassScores>(
  'naive-bayes',
  classScoreArrays,
  classScoresFrom,
  stateOfClassScores,
  (model, { onnx, x, width, classes, dtype, method }) => {
    const { offset, slope, center, curve } = model
    const asked = (scores: string): Lowered =>
      method === 'predictProba' ? { probabilities: onnx.emit('Softmax', [scores], { axis: 1 }) } : { scores }
    if (slope.length > 0) {
      const products = onnx.emit('MatMul', [x, onnx.constant([...transposed(slope, classes)], [width, classes], dtype)])
      return asked(onnx.emit('Add', [products, onnx.constant([...offset], [classes], dtype)]))
    }
    const row = onnx.emit('Unsqueeze', [x, onnx.constant([1], [1], 'int64')])
    const apart = onnx.emit('Sub', [row, onnx.constant([...center], [classes, width], dtype)])
    const squares = onnx.emit('Mul', [apart, apart])
    const curved = onnx.emit('Mul', [squares, onnx.constant([...curve], [classes, width], dtype)])
    const sums = onnx.emit('ReduceSum', [curved, onnx.constant([2], [1], 'int64')], { keepdims: 0 })
    return asked(onnx.emit('Sub', [onnx.constant([...offset], [classes], dtype), sums]))
  },
)

/** The base class of naive Bayes classifiers, which assume that the features are independent within each class. */
export abstract class NaiveBayes<Options extends object> extends Classifier<Options, ClassScores> {
  protected readonly form = naiveBayes

  /** Returns the model after one more block of `partialFit`. */
  protected abstract afterBlock(data: Dataset, before: ClassScores | undefined, sampleWeight?: ArrayLike<number>): ClassScores

  /** Updates the model with one more block of rows. The first call needs `classes`. */
  partialFit(x: Rows, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, y: Target | undefined, how?: PartialFitOptions): Promise<this>
  partialFit(x: Rows, second?: Target | PartialFitOptions, third?: PartialFitOptions): Promise<this> {
    return this.learnBlock(x, second, third, (data, before, { sampleWeight }) => ({ model: this.afterBlock(data, before, sampleWeight) }))
  }

  protected classScores(x: Rows): Float64Array {
    return this.#scoresOf(this.rowsOf(x))
  }

  protected override bestClasses(x: Rows): Int32Array {
    return this.bestInBlocks(x, (block) => this.#scoresOf(block))
  }

  #scoresOf(rows: Dataset): Float64Array {
    const { slope, offset } = this.model
    if (slope.length > 0) return multiplyRows(rows, slope, offset)
    const scores = new Float64Array(rows.rows * offset.length)
    const isPlain = rows.normalize.scale === 1 && rows.normalize.shift === 0
    for (const { first, block: features } of tensorBlocks(rows.features)) {
      const sparse = sparseOf(features)
      const found = isPlain && sparse && sparseScores(this.model, sparse)
      if (found) scores.set(found, first * offset.length)
      else
        for (const part of blocksOf(changeDataset(rows, { features })))
          scores.set(curvedScores(this.model, part.values, this.nFeaturesIn_), (first + part.first) * offset.length)
    }
    return scores
  }

  /** Probability of every class, float64 `[rows, classes]`. */
  predictProba(x: Rows): Float64Array {
    return softmax(this.classScores(x), this.classes_.length)
  }

  /** Log probability of every class, float64 `[rows, classes]`. */
  predictLogProba(x: Rows): Float64Array {
    return logSoftmax(this.classScores(x), this.classes_.length)
  }

  /** Number of training rows in each class, weighted by `sampleWeight`. */
  get classCount_(): Float64Array {
    return this.model.counts
  }
}

/** Converts class priors to plain data for the system. @throws {ConfigError} unless they are one probability per class with sum 1 */
export function priorFor(
  who: string,
  option: string,
  given: ArrayLike<number>,
  classes = 0,
): { readonly input?: { readonly prior: number[] } } {
  if (given.length === 0) return {}
  const prior = Array.from(given)
  const sum = prior.reduce((a, b) => a + b, 0)
  if (prior.length !== classes || prior.some((share) => !(share >= 0)) || Math.abs(sum - 1) > 1e-6)
    throw new ConfigError(
      `${who}: invalid ${option} — expected ${classes} probabilities that sum to 1, one per class, got ${prior.join(', ')}`,
    )
  return { input: { prior } }
}
