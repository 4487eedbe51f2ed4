import { drawnOrder } from '../../../data/rows/order.ts'
import { DataError } from '../../../base/errors.ts'
import type { Site } from '../../../engine/roles/role.ts'
import { pairsOf } from './kernel-machine.ts'

/** The training rows of the SVM for one pair of classes, or for a regression. */
export interface SvmRows {
  /** The index of the SVM among all SVMs. */
  readonly number: number
  /** The row numbers, ascending. */
  readonly rows: Int32Array
  /** The index of each row's coefficient in the table of all SVMs, `[classes − 1, rows]`. */
  readonly places: Int32Array
  /** The class whose scores are positive; undefined for a regression. */
  readonly positive?: number
}

/** The random stream that assigns rows to blocks. */
const blockStream = 33

/** The length of the table of all coefficients. */
export const placesOf = ({ rows, classes }: Pick<Site, 'rows' | 'classes'>): number => Math.max(1, classes - 1) * rows

/** An SVM whose rows are listed only by the workers that solve it. */
export type PlannedSvm = { readonly size: number; readonly list: () => SvmRows }

export const svmRowsOf = (site: Parameters<typeof planSvms>[0]): readonly SvmRows[] => planSvms(site).map((svm) => svm.list())

/** The rows of every SVM, without rows whose weight is 0. @throws {DataError} unless each row has one target */
export function planSvms({ data, rows, classes }: Pick<Site, 'data' | 'rows' | 'classes'>): readonly PlannedSvm[] {
  const { targets, targetWidth, weight } = data
  if (targetWidth !== 1) throw new DataError(`svm: the target cannot be learned — expected one class or value per row, got ${targetWidth}`)
  const ofClass = Array.from({ length: Math.max(2, classes) }, (): number[] => [])
  for (let row = 0; row < rows; row++) if (!weight || weight[row] > 0) ofClass[classes === 0 ? 0 : targets[row]].push(row)
  if (classes === 0) return [{ size: ofClass[0].length, list: () => ({ number: 0, ...merged(ofClass[0], [], 0, 0) }) }]
  return pairsOf(ofClass.length).map(([i, j], number) => ({
    size: ofClass[i].length + ofClass[j].length,
    list: () => ({ number, positive: j, ...merged(ofClass[i], ofClass[j], (j - 1) * rows, i * rows) }),
  }))
}

/** Merges the ascending rows of two classes, whose coefficients start at these offsets. */
function merged(a: readonly number[], b: readonly number[], offsetA: number, offsetB: number): Pick<SvmRows, 'rows' | 'places'> {
  const rows = new Int32Array(a.length + b.length)
  const places = new Int32Array(rows.length)
  for (let at = 0, i = 0, j = 0; at < rows.length; at++) {
    const isA = j === b.length || (i < a.length && a[i] < b[j])
    rows[at] = isA ? a[i++] : b[j++]
    places[at] = rows[at] + (isA ? offsetA : offsetB)
  }
  return { rows, places }
}

/** The rows at the positions for which `keep` returns true. */
export function someOf(svm: SvmRows, keep: (at: number) => boolean): SvmRows {
  return { ...svm, rows: svm.rows.filter((_, at) => keep(at)), places: svm.places.filter((_, at) => keep(at)) }
}

/** Splits the rows at random into blocks with the same mix of classes. If a class has fewer than `count` rows, the last blocks lack it. */
export function blocksOf({ data, seed }: Pick<Site, 'data' | 'seed'>, svm: SvmRows, count: number): readonly SvmRows[] {
  const { rows, places, positive } = svm
  const positions = Array.from({ length: count }, (): number[] => [])
  const assigned: number[] = []
  for (const at of drawnOrder(seed, blockStream, svm.number, rows.length)) {
    const group = positive === undefined ? 0 : data.targets[rows[at]]
    assigned[group] ??= 0
    positions[assigned[group]++ % count].push(at)
  }
  return positions.map((list) => {
    const own = Int32Array.from(list).sort()
    return { ...svm, rows: own.map((at) => rows[at]), places: own.map((at) => places[at]) }
  })
}
