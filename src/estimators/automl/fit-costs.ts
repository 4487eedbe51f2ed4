/** Rough costs of one fit with the starting options of each family. They only have to tell seconds from minutes, before any fit starts. */
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'

/** The size of one row after its preprocessing. */
export interface RowSize {
  readonly width: number
  /** The stored values. Sparse rows have fewer than `width`. */
  readonly filled: number
  /** The length of the texts that are encoded (default: 0). */
  readonly characters?: number
}

/** The size of the rows of a fit. */
export interface FitSize extends RowSize {
  readonly rows: number
  /** The number of classes; 1 for values. */
  readonly outputs: number
}

/** The time on one core, and the peak memory. */
export interface FitCost {
  readonly seconds: number
  readonly bytes: number
}

/** Above these numbers, the classes or the columns decide the cost of a fit, so a sample of the rows does not make it cheap. */
export const many = { classes: 30, columns: 1000 } as const

/** Whether a table has {@link many} classes or columns. */
export const isBroad = (data: Dataset): boolean => (data.classes?.length ?? 0) > many.classes || widthOf(data) > many.columns

/** Each leaf stores a number for every class. */
function forest({ rows, width, outputs }: FitSize): FitCost {
  const trees = rows < 5000 ? 200 : 100
  const triedColumns = outputs > 1 ? Math.sqrt(width) : 0.4 * width
  return { seconds: trees * (rows * (4e-8 * outputs + 1e-7 * triedColumns) + 4e-7 * width), bytes: trees * rows * (6 * outputs + 40) }
}

function linear({ rows, width, filled, outputs }: FitSize): FitCost {
  return { seconds: outputs * (rows * (6e-7 + 1.5e-8 * filled) + 2e-6 * width), bytes: 200 * width * outputs }
}

const costs: Readonly<Record<string, (size: FitSize) => FitCost>> = {
  'hist-gradient-boosting'({ rows, width, filled, outputs }) {
    const trees = 100 * (outputs > 2 ? outputs : 1)
    const leaves = rows < 1000 ? 8 : 31
    return { seconds: trees * (rows * (4e-8 + 2e-9 * filled) + 3e-7 * width * leaves), bytes: 16 * rows * outputs + 2e3 * width * leaves }
  },
  'logistic-regression': linear,
  ridge: linear,
  'extra-trees': forest,
  'random-forest': forest,
  mlp({ rows, width, outputs }) {
    const epochs = Math.min(40, 2200 / Math.sqrt(rows))
    return { seconds: epochs * rows * (4e-6 + 2e-8 * outputs + 4e-8 * width) + 3e-4 * width, bytes: 2e4 * width + 1e4 * outputs }
  },
  // There is one machine for each pair of classes.
  svm: ({ rows, filled, outputs }) => ({
    seconds: 6e-5 * outputs ** 2 + rows ** 2 * (1e-8 + 1e-10 * filled),
    bytes: 4e3 * outputs ** 2 + 16 * rows * outputs,
  }),
  'k-neighbors': ({ rows, filled }) => ({ seconds: rows ** 2 * (1e-9 + 2e-11 * filled), bytes: 8 * rows * filled }),
}

/** The cost of preprocessing, fitting, and predicting a quarter as many rows. An estimator without a formula counts as cheap. */
export function fitCost(id: string, size: FitSize): FitCost {
  const { rows, width, filled, outputs, characters = 0 } = size
  const own = costs[id]?.(size) ?? { seconds: 5e-10 * rows * outputs * width, bytes: 32 * outputs * width }
  const seconds = rows * (5e-8 * filled + 3e-8 * outputs + 1e-6 * characters) + 1.5e-4 * filled
  return { seconds: own.seconds + seconds, bytes: own.bytes + 8 * rows * filled + 1.2e4 * filled }
}
