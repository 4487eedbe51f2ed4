/** Workloads for the distributed SVMs, and for linear models on many rows. */
import type { Dataset } from '../../data/dataset.ts'
import { fromSparse } from '../../data/convert/from-sparse.ts'
import { type StatisticWorkload, statisticWorkloads, waveforms } from './workload.ts'

const bits = 18

/** Knuth's multiplicative hash. */
const columnOf = (key: number): number => Math.imul(key, 0x9e3779b1) >>> (32 - bits)

const kernel = { defaultSystems: ['svm-smo', 'svm-dks'], maxSteps: 10_000, scoring: { metric: 'accuracy' } } as const
const linearSvm = {
  defaultSystems: ['lin-dual', 'svm-ke'],
  maxSteps: 1000,
  systemOptions: { l2: 100 },
  scoring: { metric: 'accuracy' },
} as const
const waveform = { ...waveforms(6000), source: 'Breiman et al. 1984' }

/** The error of a global SVR differs widely between scenes, so there are several. */
const coast = (seed: number): Omit<StatisticWorkload, 'kind' | 'id'> => ({
  ...kernel,
  title: `kernel regression, water depth at 3,000 places of generated coast ${seed}`,
  data: 'bathymetry',
  dataOptions: { rows: 3000, testRows: 0, seed },
  defaultSystems: ['svm-spatial', 'svm-spatial'],
  systemOptions: { C: 10, epsilon: 0.05 },
  scoring: { metric: 'rmse' },
  source: 'Wang, Liu, Su, Wang 2019',
})

export const svmWorkloads = statisticWorkloads([
  {
    ...kernel,
    ...waveform,
    id: 'svm/waveform',
    title: 'kernel SVM, three classes of generated waves, 6,000 rows × 21',
    quickTest: { rows: 240, steps: 20, score: -50 },
  },
  {
    ...kernel,
    id: 'svm/mnist',
    title: 'kernel SVM, 10,000 handwritten digits',
    data: 'mnist',
    dataOptions: { rows: 10_000, testRows: 0 },
    systemOptions: { C: 10, gamma: 0.02 },
    source: 'LeCun et al. 1998',
  },
  { ...coast(1), id: 'svr/bathymetry', quickTest: { rows: 200, steps: 8, score: 1, systemOptions: { grid: 3 } } },
  { ...coast(2), id: 'svr/bathymetry-2' },
  { ...coast(3), id: 'svr/bathymetry-3' },
  {
    ...linearSvm,
    ...waveform,
    id: 'linear-svm/waveform',
    title: 'linear SVM, three classes of generated waves, 6,000 rows × 21',
    quickTest: { rows: 300, steps: 8, score: -0.8 },
  },
  {
    ...linearSvm,
    id: 'linear-svm/mnist',
    title: 'linear SVM, 5,000 handwritten digits',
    data: 'mnist',
    dataOptions: { rows: 5000, testRows: 0 },
    source: 'LeCun et al. 1998',
  },
  {
    id: 'linear/twonorm',
    title: 'logistic regression by SGD, two Gaussians, 100,000 generated rows × 20',
    data: 'twonorm',
    dataOptions: { rows: 100_000, testRows: 0 },
    defaultSystems: ['lin-sgd', 'sgd-avg'],
    maxSteps: 20,
    systemOptions: { loss: 'logLoss' },
    quickTest: { rows: 900, steps: 8, score: 0.15 },
    scoring: { metric: 'accuracy' },
    source: 'Breiman 1996',
  },
  {
    id: 'linear/clicks',
    title: 'logistic regression, 100,000 generated clicks as sparse rows with 262,144 hashed columns',
    data: 'ctr',
    dataOptions: { rows: 100_000, testRows: 0 },
    convert: hashedClicks,
    defaultSystems: ['lin-terascale', 'lin-terascale'],
    maxSteps: 100,
    systemOptions: { l2: 10 },
    scoring: { metric: 'accuracy' },
    source: 'Agarwal, Chapelle, Dudik, Langford 2014',
  },
])

/**
 * Converts the rows of `ctr` to sparse rows by the hashing trick. Each id, and each pair of ids in neighbouring fields, adds 1 to one of
 * 2¹⁸ columns.
 */
function hashedClicks({ features, target, rows }: Dataset): Dataset {
  const [ids, fields] = [features.values, features.shape[1]!]
  const hashes = new Int32Array(2 * fields - 1)
  const starts = new Int32Array(rows + 1)
  const [columns, values] = [new Int32Array(rows * hashes.length), new Float32Array(rows * hashes.length)]
  let end = 0
  for (let row = 0; row < rows; row++) {
    for (let field = 0, at = row * fields; field < fields; field++, at++) {
      hashes[2 * field] = columnOf(ids[at]!)
      if (field > 0) hashes[2 * field - 1] = columnOf(ids[at]! ^ Math.imul(ids[at - 1]! + 1, 0x01000193))
    }
    for (const column of hashes.sort()) {
      if (end === starts[row] || columns[end - 1] !== column) columns[end++] = column
      values[end - 1]!++
    }
    starts[row + 1] = end
  }
  const sparse = { starts, columns: columns.subarray(0, end), values: values.subarray(0, end), width: 2 ** bits }
  return fromSparse({ ...sparse, target: Int32Array.from(target!.values), classes: ['no click', 'click'], name: 'hashed clicks' })
}
