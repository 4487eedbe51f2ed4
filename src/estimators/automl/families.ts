/** The estimators that `autofit` tries, each with good options to start from and a space to search. A new one needs one row. */
import type { Candidate, Space } from '../../systems/search/parts/space.ts'

/** The kinds of the columns of an encoded table, by their positions. */
export interface ColumnLayout {
  readonly numbers: readonly number[]
  /** Category codes, and those of them with few enough categories for the categorical splits of boosting. */
  readonly codes: readonly number[]
  readonly fewCodes: readonly number[]
  /** Columns that need no preprocessing, such as word weights and pixels. */
  readonly unscaled: readonly number[]
  /** For images and wide sparse rows: the variance of all values together, times the number of columns. */
  readonly variance?: number
  /** Present for a raw table. */
  readonly derived?: DerivedColumns | undefined
}

interface DerivedColumns {
  /** The number of columns that trees get. */
  readonly width: number
  /** The sum of the variances of the columns that a kernel gets. */
  readonly variance: number
  /** Whether the table has both names or texts, and other columns. */
  readonly mayBeLean?: boolean
}

/** The facts about a table that decide which options are worth trying. */
export interface TableShape extends ColumnLayout {
  /** The training rows of one fold. */
  readonly rows: number
  readonly width: number
  /** The number of classes; 0 for values. */
  readonly classes: number
  /** The standard deviation of a target of values. */
  readonly targetStd: number
  /** Whether the target has counts or amounts, for which no model may predict a negative value. */
  readonly isPositive: boolean
  /** Whether the models must save no values of single rows. */
  readonly hidesRows?: boolean
}

/** How to search the options of one estimator. */
export interface Family {
  /** The options to try first. The first entry is the family's default. */
  starts(shape: TableShape): readonly Candidate[]
  /** Changes the default for the early model, which must be ready within seconds. */
  readonly early?: Candidate
  /** Changes a start so that it learns about as much with `share` of its iterations. This works only on many rows. */
  shorter?(start: Candidate, share: number): Candidate
  /**
   * Two options choose the preprocessing, and are not passed to the estimator. With `scaling: 'range'`, numbers are scaled to 0 … 1 instead
   * of standardised. With `columns: 'lean'`, each column of words gives one plain number.
   */
  space(shape: TableShape): Space
  /** Converts a point of the space to the options of the estimator (default: unchanged). */
  options?(candidate: Candidate, shape: TableShape): Candidate
  /** The time of a fit grows with the square of the rows, or that of a prediction grows with the training rows. */
  readonly isQuadratic?: true
  /** The model consists of training rows, so it is tried only if the user names it. */
  readonly keepsRows?: true
}

const logScale = (low: number, high: number) => ({ low, high, log: true })
const logCount = (low: number, high: number) => ({ low, high: Math.max(low, Math.round(high)), log: true, integer: true })
const losses = ['squaredError', 'poisson']
const scaling = ['standard', 'range']

/** A leaf of one row would store the target of that row. */
const smallestLeaf = (classes: number, hidesRows = false): number => (hidesRows && classes === 0 ? 2 : 1)

const forest = (starts: readonly (readonly [features: number, leaf: number])[]): Family => ({
  starts: ({ width, classes, hidesRows }) => [
    {
      maxFeatures: classes > 0 ? Math.min(1, 1 / Math.sqrt(width)) : 0.4,
      minSamplesLeaf: smallestLeaf(classes, hidesRows),
      ...(classes > 0 && { criterion: 'gini' }),
    },
    ...starts.map(([maxFeatures, leaf]) => ({
      maxFeatures,
      minSamplesLeaf: Math.max(leaf, smallestLeaf(classes, hidesRows)),
      ...(classes > 0 && { criterion: 'entropy' }),
    })),
  ],
  space: ({ width, classes, rows, hidesRows }) => ({
    maxFeatures: { low: Math.min(0.1, 1 / Math.sqrt(width)), high: width > 200 ? 0.2 : 1 },
    minSamplesLeaf: logCount(smallestLeaf(classes, hidesRows), Math.min(32, rows / 50)),
    ...(classes > 0 && { criterion: ['gini', 'entropy'] }),
  }),
  options: (candidate, { rows }) => ({ ...candidate, nEstimators: rows < 5000 ? 200 : 100 }),
})

/** The number of columns after one-hot encoding, roughly. */
const encodedWidth = ({ width, codes, derived }: TableShape): number => derived?.variance ?? width + 4 * codes.length

/** By the id of the estimator, in the order in which they are tried. */
export const families: Readonly<Record<string, Family>> = {
  'hist-gradient-boosting': {
    starts: ({ rows, classes, derived, isPositive }) => {
      const leaf = Math.max(2, Math.min(20, Math.round(rows / 40)))
      let starts: Candidate[] = [
        { learningRate: 0.1, maxIter: 100, maxLeafNodes: rows < 1000 ? 8 : 31, minSamplesLeaf: leaf, l2Regularization: 0.01 },
        { learningRate: 0.08, maxIter: 300, maxLeafNodes: rows < 1000 ? 4 : 10, minSamplesLeaf: Math.min(leaf, 5), l2Regularization: 1 },
        { learningRate: 0.08, maxIter: 160, maxLeafNodes: rows < 1000 ? 16 : 96, minSamplesLeaf: Math.min(leaf, 8), l2Regularization: 0.1 },
      ]
      const lean = { ...starts[2], maxIter: 100, minSamplesLeaf: Math.min(leaf, 3), l2Regularization: 1, maxFeatures: 0.5, columns: 'lean' }
      // Each class has its own trees and its own encoded columns. With few rows for a class, large trees are slow and overfit.
      if (derived && classes > 2 && rows < 2000 * classes)
        starts.unshift({ learningRate: 0.12, maxIter: 50, maxLeafNodes: 8, minSamplesLeaf: leaf, l2Regularization: 2 })
      if (derived?.mayBeLean) starts = starts.toSpliced(1, 0, lean).map((start) => ({ columns: 'all', maxFeatures: 1, ...start }))
      return isPositive ? starts.flatMap((start) => losses.map((loss) => ({ ...start, loss }))) : starts
    },
    early: { learningRate: 0.25, maxIter: 25, maxLeafNodes: 8 },
    shorter: ({ learningRate, maxIter }, share) => ({
      learningRate: Number((Number(learningRate) / share).toPrecision(2)),
      maxIter: Math.round(share * Number(maxIter)),
    }),
    space: ({ rows, isPositive, derived }) => ({
      learningRate: logScale(0.02, 0.25),
      maxIter: logCount(60, 600),
      maxLeafNodes: logCount(3, Math.min(192, rows / 12)),
      minSamplesLeaf: logCount(2, Math.min(100, rows / 10)),
      l2Regularization: logScale(0.01, 30),
      ...(isPositive && { loss: losses }),
      ...(derived?.mayBeLean && { columns: ['all', 'lean'], maxFeatures: [1, 0.5] }),
    }),
    options: (candidate, { fewCodes }) => ({
      ...candidate,
      earlyStopping: false,
      ...(fewCodes.length > 0 && { categoricalFeatures: fewCodes }),
    }),
  },
  'logistic-regression': {
    starts: () => [{ C: 1 }, { C: 0.05 }, { C: 30 }],
    space: () => ({ C: logScale(1e-3, 1e3) }),
  },
  ridge: {
    starts: () => [{ alpha: 1 }, { alpha: 50 }],
    space: () => ({ alpha: logScale(1e-3, 1e3) }),
  },
  'extra-trees': forest([[0.7, 1]]),
  mlp: {
    starts: () => [
      { units: 128, layers: 2, epochs: 1, learningRateInit: 0.01, dropout: 0, weightDecay: 0.3, numericBins: 16 },
      { units: 128, layers: 2, epochs: 1, learningRateInit: 0.004, dropout: 0, weightDecay: 0.02, numericBins: 0 },
      { units: 256, layers: 2, epochs: 2, learningRateInit: 0.005, dropout: 0.25, weightDecay: 0.4, numericBins: 16 },
    ],
    space: () => ({
      units: logCount(32, 256),
      layers: [1, 2, 3],
      epochs: logScale(0.3, 3),
      learningRateInit: logScale(0.002, 0.02),
      dropout: { low: 0, high: 0.3 },
      weightDecay: logScale(0.01, 0.6),
      numericBins: [0, 8, 16],
    }),
    options: ({ units, layers, epochs, ...others }, { rows, classes }) => ({
      hiddenLayerSizes: new Array(layers).fill(8 * Math.round(Number(units) / 8)),
      // A large table needs fewer epochs, but more updates.
      maxIter: Math.max(2, Math.round(Number(epochs) * Math.min(40, 2200 / Math.sqrt(rows)))),
      batchSize: Math.max(32, Math.min(256, Math.round(rows / 16))),
      learningRate: 'cosine',
      ...others,
      ...(classes === 0 && { scaleTarget: true }),
    }),
  },
  svm: {
    isQuadratic: true,
    keepsRows: true,
    starts: ({ classes }) => {
      const more = { scaling: 'standard', ...(classes === 0 && { epsilon: 0.2 }) }
      return [
        { C: classes > 0 ? 3 : 1, gamma: 1, ...more },
        { C: 20, gamma: 0.4, ...more },
        { C: classes > 0 ? 10 : 1, gamma: 4, ...more },
      ]
    },
    space: ({ classes }) => ({
      C: logScale(0.2, 300),
      gamma: logScale(0.03, 12),
      scaling,
      ...(classes === 0 && { epsilon: logScale(0.02, 0.6) }),
    }),
    options({ C, gamma, epsilon, scaling }, shape) {
      // Numbers from 0 to 1 have a variance of about 1 / 16. The target is not scaled, so the options in its unit are.
      const variance = shape.variance || Math.max(1, encodedWidth(shape) - shape.unscaled.length) / (scaling === 'range' ? 16 : 1)
      const scaled = { scaling, gamma: Number(gamma) / variance }
      const unit = shape.targetStd || 1
      return shape.classes > 0 ? { C, ...scaled } : { C: Number(C) * unit, epsilon: Number(epsilon) * unit, tol: 1e-3 * unit, ...scaled }
    },
  },
  'random-forest': forest([[0.3, 4]]),
  'k-neighbors': {
    isQuadratic: true,
    keepsRows: true,
    starts: ({ rows }) => [
      { nNeighbors: Math.max(1, Math.min(15, Math.floor(rows / 10))), weights: 'distance', p: 2, scaling: 'standard' },
    ],
    space: ({ rows }) => ({ nNeighbors: logCount(1, Math.min(80, rows / 4)), weights: ['distance'], p: [1, 2], scaling }),
  },
}

/** The family of an estimator that has no row: it is tried once, with its defaults. */
export const untuned: Family = { starts: () => [{}], space: () => ({}) }
