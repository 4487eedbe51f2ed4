import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { quantileBins } from '../../systems/networks/parts/quantile-bins.ts'
import { type Activation, activationNames } from '../../nn/models/perceptron.ts'
import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import type { Plan } from '../estimator.ts'
import { optionTable } from '../read-options.ts'

/** Options of `MLPClassifier`, with scikit-learn's names and meanings. `dropout`, `weightDecay` and `numericBins` are additions. */
export interface MLPOptions {
  /** The number of units of each hidden layer. A number means one layer (default: [100]). */
  readonly hiddenLayerSizes?: number | readonly number[]
  /** The activation of the hidden layers (default: `relu`). */
  readonly activation?: Activation
  /** The optimiser. Only `adam` is available. */
  readonly solver?: 'adam'
  /** Strength of the L2 penalty, relative to the summed loss of a batch (default: 1e-4). */
  readonly alpha?: number
  /** Rows per update. `auto` means 200 (default: `auto`). */
  readonly batchSize?: number | 'auto'
  /** The schedule. `cosine` warms up, then falls to 0 at `maxIter`, and always trains all epochs (default: `constant`). */
  readonly learningRate?: 'constant' | 'cosine'
  /** The highest learning rate (default: 0.001). */
  readonly learningRateInit?: number
  /** Maximum number of epochs (default: 200). */
  readonly maxIter?: number
  /** Whether to shuffle the rows in every epoch (default: true). */
  readonly shuffle?: boolean
  /** Minimum change of the loss or the validation score that counts as an improvement (default: 1e-4). */
  readonly tol?: number
  /** Stop after more epochs than this without improvement (default: 10). */
  readonly nIterNoChange?: number
  /** Whether to hold out rows, measure the improvement on them, and keep the weights of the best epoch (default: false). */
  readonly earlyStopping?: boolean
  /** Fraction of the rows that `earlyStopping` holds out (default: 0.1). */
  readonly validationFraction?: number
  /** Decay rate of the mean gradient (default: 0.9). */
  readonly beta1?: number
  /** Decay rate of the mean squared gradient (default: 0.999). */
  readonly beta2?: number
  /** Added to the denominator of Adam (default: 1e-8). */
  readonly epsilon?: number
  /** The dropout rate after each hidden layer (default: 0). */
  readonly dropout?: number
  /** Decoupled weight decay as in AdamW. If it is above 0, it replaces `alpha` (default: 0). */
  readonly weightDecay?: number
  /** Also give the network a piecewise linear encoding of each numeric column, with at most this many bins (default: 0). */
  readonly numericBins?: number
  /** Selects the initial weights, the order of the rows and the validation rows; also accepted as `randomState` (default: 1). */
  readonly seed?: number
}

/** The rows of a batch if `batchSize` is `auto`. */
export const autoBatchSize = 200

const belowOne: Kind = { expected: 'a number of at least 0 and below 1', fits: (value) => kinds.share.fits(value) && value !== 1 }
const properFraction: Kind = { expected: 'a number above 0 and below 1', fits: (value) => belowOne.fits(value) && value !== 0 }
const countOrAuto: Kind = { expected: 'a positive integer or "auto"', fits: (value) => value === 'auto' || kinds.count.fits(value) }
const layerSizes: Kind = {
  expected: 'a list of positive integers, such as [64, 32]',
  fits: (value) => [value].flat().every(kinds.count.fits),
}

export const { defaults: mlpDefaults, known: mlpKinds } = optionTable<MLPOptions>({
  hiddenLayerSizes: [[100], layerSizes],
  activation: ['relu', oneOf(...activationNames)],
  solver: ['adam', oneOf('adam')],
  alpha: [1e-4, kinds.notNegative],
  batchSize: ['auto', countOrAuto],
  learningRate: ['constant', oneOf('constant', 'cosine')],
  learningRateInit: [1e-3, kinds.positive],
  maxIter: [200, kinds.count],
  shuffle: [true, kinds.flag],
  tol: [1e-4, kinds.notNegative],
  nIterNoChange: [10, kinds.count],
  earlyStopping: [false, kinds.flag],
  validationFraction: [0.1, properFraction],
  beta1: [0.9, belowOne],
  beta2: [0.999, belowOne],
  epsilon: [1e-8, kinds.positive],
  dropout: [0, belowOne],
  weightDecay: [0, kinds.notNegative],
  numericBins: [0, kinds.wholeNumber],
  seed: [1, kinds.wholeNumber],
})

/** Maximum number of weights. With their gradients and Adam's moments, they take 1.6 GB. */
const mostWeights = 1e8

/** The run that trains a network with these options. @throws {ConfigError} if the network is too large */
export function planMlp(who: string, options: Required<MLPOptions>, data: Dataset): Plan {
  const { hiddenLayerSizes, batchSize, maxIter, nIterNoChange, earlyStopping, validationFraction, numericBins, seed, ...same } = options
  const hidden = [hiddenLayerSizes].flat()
  const sizes = [widthOf(data), ...hidden, data.classes?.length ?? 1]
  const weights = sizes.reduce((sum, size, at) => sum + size * (sizes[at - 1] ?? 0), 0)
  if (weights > mostWeights)
    throw new ConfigError(
      `${who}: the network is too large — expected at most ${mostWeights} weights, got ${weights} (lower hiddenLayerSizes)`,
    )
  return {
    system: 'mlp-adam',
    maxSteps: maxIter,
    seed,
    systemOptions: {
      ...same,
      ...(batchSize !== 'auto' && { batchSize }),
      patience: nIterNoChange,
      heldOut: earlyStopping ? validationFraction : 0,
    },
    input: { hidden, bins: quantileBins(data, numericBins) },
  }
}
