/** The rows of the cases. */
import type { GpuCase } from '../cases.ts'
import { below, randomBytes, type Rng, skewedBelow } from './random.ts'
import { paddingToken, randomText, randomToken } from './words.ts'

/** The rows whose steps are timed, in row-major order. */
export function stepRows(each: GpuCase, rng: Rng): { readonly features: Uint8Array | Int32Array; readonly target: Int32Array } {
  const { batchSize, batches, rowShape, rowKind, ids = 0, classes } = each
  const rows = batchSize * batches
  const width = rowShape.reduce((product, extent) => product * extent, 1)
  const target = Int32Array.from({ length: rows }, () => below(classes, rng))
  if (rowKind === 'image') return { features: randomBytes(rows * width, rng), target }
  if (rowKind === 'fields') {
    const values = ids / width
    return { features: Int32Array.from({ length: rows * width }, (_, at) => (at % width) * values + skewedBelow(values, rng)), target }
  }
  const tokens = Int32Array.from({ length: rows * width + 1 }, () => randomToken(ids, rng))
  const features = tokens.slice(0, -1)
  if (rowKind === 'running text') return { features, target: tokens.slice(1) }
  // Every fourth text fills its row, so no side can shorten a batch. The others fill at least half of it.
  for (let row = 0; row < rows; row++) {
    const padding = row % 4 === 0 ? 0 : below(width / 2, rng)
    features.fill(paddingToken, (row + 1) * width - padding, (row + 1) * width)
  }
  return { features, target }
}

/** JSON Lines. A prompt and its completion fill one row, and the end token is the last target. */
export function promptLines(rows: number, { rowShape: [tokens], ids = 0 }: GpuCase, rng: Rng): string {
  const example = () => ({ prompt: randomText(tokens / 4, ids, rng), completion: randomText((3 * tokens) / 4, ids, rng) })
  return Array.from({ length: rows }, () => `${JSON.stringify(example())}\n`).join('')
}

/** Records of CIFAR-10: a class and 3,072 pixels. The brightness shows the class, so the accuracy tells whether a side has learned. */
export function cifarRecords(rows: number, rng: Rng): Uint8Array {
  const recordBytes = 1 + 3 * 32 * 32
  const records = randomBytes(rows * recordBytes, rng)
  for (let start = 0; start < records.length; start += recordBytes) {
    const label = below(10, rng)
    records[start] = label
    for (let at = start + 1; at < start + recordBytes; at++) records[at] = (records[at] >> 1) + 12 * label
  }
  return records
}
