import { Segment } from '../memory/segment.ts'
import { exportsFor } from './load.ts'
import { lloydScratchBytes } from './scratch.ts'

/** Rows whose neighbours are looked for. */
export interface Questions {
  /** `[questions, d]` */
  readonly values: Float32Array
  /** Number of the first: none answers for itself. */
  readonly first: number
  /** Their survey (`Kernels.survey`). */
  readonly records: Uint8Array
  /** Squared distance of each to a point `mean` near all rows. */
  readonly apart: Float64Array
  readonly mean: Float64Array
  /** p of Minkowski's distance, ∞ for the largest difference; distances are powers of it: Σ|x − m|^p. */
  readonly power: number
}

/** The nearest rows so far, of each question, `[questions, k]`: filled with ∞ at first. */
export interface Nearest {
  readonly distances: Float64Array
  readonly places: Int32Array
}

/** Rows that a table holds: as many as stay in the second cache of a core. */
export const tableRows = (d: number): number => 28 * Math.max(1, Math.min(36, Math.floor(2 ** 18 / (56 * Math.ceil(d / 16) * 16))))

/** Questions from which on scores of a table cost less than all distances. */
const worthScores = 4

/** Bytes of a table. */
export const tableBytes = (d: number): number => lloydScratchBytes(tableRows(d), d)

/**
 * Puts those of some rows that are nearer into `nearest`, by float64 distances; of equals the first stays.
 * @param rows - At most {@link tableRows} of them, from number `first` on; all arrays lie in their segment
 * @param table - {@link tableBytes}
 */
export function askRows(rows: Float32Array, first: number, questions: Questions, nearest: Nearest, table: Uint8Array): void {
  const wasm = exportsFor(Segment.of(rows) as Segment) as unknown as Readonly<Record<string, (...of: number[]) => void>>
  const { values, mean, records, apart, power } = questions
  const d = mean.length
  const count = values.length / d
  const k = nearest.places.length / count
  const isScored = power === 2 && count >= worthScores
  wasm['neighbourTable'](table.byteOffset, rows.byteOffset, rows.length / d, d, mean.byteOffset, Number(isScored))
  const known = [records.byteOffset, apart.byteOffset, k, power, nearest.distances.byteOffset, nearest.places.byteOffset]
  wasm['neighbourSearch'](table.byteOffset, values.byteOffset, count, first, questions.first, ...known)
}
