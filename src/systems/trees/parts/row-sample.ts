/** Some rows of a worker as the fields of a message. The values keep the type in which they are stored. */
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { concatenate } from '../../../base/memory/concatenate.ts'
import type { RecordOf } from '../../../engine/roles/records.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'

/** `weights` is empty if the rows have none. */
export const sampleFields = { features: 'uint8[]', labels: 'int32[]', weights: 'float64[]' } as const

export type RowSample = RecordOf<typeof sampleFields>

/** Copies the rows `first + rows[i]`. */
export function pickRows({ features, targets, weight, width }: PlacedRows, first: number, rows: Int32Array): RowSample {
  const [all, size] = [bytesOf(features), width * features.BYTES_PER_ELEMENT]
  const picked = new Uint8Array(rows.length * size)
  for (const [at, row] of rows.entries()) picked.set(all.subarray((first + row) * size, (first + row + 1) * size), at * size)
  const weights = Float64Array.from(weight ? rows : [], (row) => weight?.[first + row] as number)
  return { features: picked, labels: rows.map((row) => targets[first + row]), weights }
}

/** Puts several samples into one message. */
export function mergeSamples(samples: readonly RowSample[]): RowSample {
  const all = (field: keyof RowSample) => samples.map((sample) => sample[field])
  return {
    features: concatenate(Uint8Array, all('features')),
    labels: concatenate(Int32Array, all('labels')),
    weights: concatenate(Float64Array, all('weights')),
  }
}

/** Joins the samples of several workers. @param like - The rows of any worker, which give the type and the normalisation */
export function joinSamples(like: PlacedRows, samples: readonly RowSample[]): PlacedRows {
  const rows = samples.reduce((sum, { labels }) => sum + labels.length, 0)
  const features = new (like.features.constructor as Float32ArrayConstructor)(rows * like.width)
  const [targets, weight] = [new Int32Array(rows), new Float64Array(rows).fill(1)]
  let first = 0
  for (const sample of samples) {
    bytesOf(features).set(sample.features, first * like.width * features.BYTES_PER_ELEMENT)
    targets.set(sample.labels, first)
    weight.set(sample.weights, first)
    first += sample.labels.length
  }
  return { ...like, rows, firstRow: 0, features, targets, weight }
}
