/** The time that a rank computes in one compressed sum: the entry `code KIND` of a cost table, and its units. */
import type { Cost } from '../job/virtual-costs.ts'
import { type CodecSpec, sumsInBlocks } from './table.ts'

/** Whether a single rank encodes and decodes twice. */
export const hasServer = (codec: CodecSpec): boolean => sumsInBlocks(codec, 1)

/** Both times are for the whole buffer, and `encodeSeconds` includes the error feedback. */
export function codingCost(codec: CodecSpec, encodeSeconds: number, decodeSeconds: number): Cost {
  if (hasServer(codec)) return { perCall: encodeSeconds + 2 * decodeSeconds, perUnit: encodeSeconds }
  return { perCall: encodeSeconds, perUnit: decodeSeconds }
}

/** With `server`, the unit is a buffer that is encoded again. Otherwise it is a decoded buffer, and encoding counts as two. */
export function codingUnits(codec: CodecSpec, size: number): number {
  if (hasServer(codec)) return 1 / size
  return sumsInBlocks(codec, size) ? 2 + 2 / size : size
}
