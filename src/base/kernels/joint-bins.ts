/**
 * Faster histograms for tables whose columns have few values, such as categories. Columns that have at most 256 combinations share one
 * column of codes. A row then adds to one sum for all of them, and the sums are added to their bins afterwards. The result is the same.
 */
import type { Allocate } from '../memory/allocate.ts'
import type { I32 } from '../memory/dtype.ts'
import { exportsOn } from './kernel-memory.ts'
import type { GrowerFields } from './pair-grower.ts'
import { type Bins, numBins } from './trees.ts'

const mostColumns = 64
const tableWords = 2 ** 15

/** Joining pays only if it leaves about half of the columns. */
const jointWidth = (width: number): number => 4 * Math.ceil(width / 8)

export type JointMemory = ReturnType<typeof layOutJoint>

/** The arrays for the codes of bins `[rows, width]`. All are empty if the table is too wide, or has no rows. */
export function layOutJoint(rows: number, width: number, allocate: Allocate) {
  const columns = width <= mostColumns && rows > 0 && jointWidth(width) < width ? width : 0
  return {
    /** `[rows, width]`, with about half as many columns as the bins. */
    codes: allocate('uint8', rows * jointWidth(columns), 'codes of joined bins'),
    /** The histogram of the codes. */
    sums: allocate('int32', 2 * numBins * jointWidth(columns), 'histogram of codes'),
    /** For each code and each of its columns: 65536 · the place of the bin in a histogram + the place of the code in `sums`. */
    links: allocate('int32', numBins * columns, 'bins of codes'),
    /** Scratch for joining: 256 combinations, and a table of all possible ones. */
    table: allocate('int32', columns > 0 ? numBins + tableWords : 0, 'combinations of bins'),
  }
}

/** The columns that share a column of codes, each with its bin for each code. */
type Group = readonly { readonly column: number; readonly bins: ArrayLike<number> }[]

/**
 * Returns the fields with which a grower uses codes, or none if too few columns can be joined. It needs `bins.columns`.
 * @param size - The number of rows, and the number of bins of each column that is not padding. The sums of the padding are undefined.
 */
export function joinBins(bins: Bins, size: { readonly rows: number; readonly used: I32 }, memory: JointMemory): GrowerFields {
  const width = jointWidth(bins.width)
  if (memory.codes.length === 0 || width >= size.used.length || size.rows === 0) return {}
  // Two columns with many bins rarely have few combinations, and the attempt takes several passes.
  if (size.used.filter((count) => count > numBins / 2).length > width) return {}
  const wasm = exportsOn(memory.codes)
  const { codes, links, table } = memory
  const groups: Group[] = []
  codes.fill(0)

  /** Adds a column to a group, unless they would have too many combinations. Returns whether it did. */
  function join(column: number, at: number): boolean {
    const from = bins.columns.byteOffset + (column * bins.columns.length) / bins.width
    const count = wasm.joinBins(codes.byteOffset + at, width, from, size.rows, table.byteOffset + 4 * numBins, table.byteOffset)
    if (count === 0) return false
    const found = table.subarray(0, count)
    const before = (groups.at(at) ?? []).map((each) => ({ ...each, bins: found.map((both) => each.bins[both >> 8]) }))
    groups[at] = [...before, { column, bins: found.map((both) => both & 255) }]
    return true
  }

  for (let column = 0; column < size.used.length; column++) {
    let at = 0
    while (at < width && !join(column, at)) at++
    if (at === width) return {}
  }
  let count = 0
  // Neighbouring links belong to different columns, so that the additions to a frequent bin do not wait for each other.
  for (let code = 0; code < numBins; code++)
    for (let at = 0; at < groups.length; at++)
      for (const { column, bins: ofCodes } of groups[at])
        if (code < ofCodes.length) links[count++] = 65_536 * (numBins * column + ofCodes[code]) + numBins * at + code
  return { codes, codeWidth: width, numCodes: groups.length, codeSums: memory.sums, links, numLinks: count }
}
