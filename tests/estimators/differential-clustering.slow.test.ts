import { type Compared, differ } from './differential.ts'

/** How far the within-cluster sum of squares exceeds that of scikit-learn. A tenth is tolerated. */
function looserClusters({ ours, theirs, table: { rows, x, weights } }: Compared): number {
  const width = x.length / ours.length
  const spread = (labels: readonly number[]): number => {
    let sum = 0
    for (const label of new Set(labels.slice(0, rows)))
      for (let j = 0; j < width; j++) {
        const own = Array.from({ length: rows }, (_, row) => row).filter((row) => labels[row] === label)
        const weightOf = (row: number): number => weights?.[row] ?? 1
        const all = own.reduce((total, row) => total + weightOf(row), 0) || 1
        const mean = own.reduce((total, row) => total + weightOf(row) * x[row * width + j]!, 0) / all
        sum += own.reduce((total, row) => total + weightOf(row) * (x[row * width + j]! - mean) ** 2, 0)
      }
    return sum
  }
  const [own, other] = [spread(ours), spread(theirs)]
  return Math.max(0, own - 1.1 * other - 1e-9)
}

differ('clustering', {
  KMeans: { options: { nInit: 10 }, worse: looserClusters },
  MiniBatchKMeans: { runs: 8, tolerance: 0.1, except: { 2012: 'every row is a centre' } },
  'KMeans start': { except: { 3002: 'the rounding error in the mean of a constant column exceeds the spread of the other columns' } },
  FuzzyCMeans: {},
  'KMeans inertia': {},
  'KMeans centres': {},
  'FuzzyCMeans centres': { except: { 7009: 'an outlier attracts all centres equally, so rounding decides which centre moves to it' } },
})
