/**
 * FP-growth (Han, Pei, Yin 2000). Items are replaced by their rank in the order of descending counts, so that baskets share long prefixes.
 * A path is the ascending ranks of a basket. Lists of paths are bytes, as assembly/fp-paths.ts describes.
 */
import { ConfigError } from '../../../base/errors.ts'
import { addressesOf, exportsOn, ReservedMemory } from '../../../base/kernels/kernel-memory.ts'
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { GrowableArray } from '../../../data/growable-array.ts'
import { workbench } from '../../../data/metrics/workbench.ts'
import type { Block } from './baskets.ts'
import { type Level, type Limits, requireFewSets } from './levels.ts'

/** Baskets are converted in blocks of about this number of items, which stay in the cache. */
const blockItems = 2 ** 14

/** Small trees reuse the workbench. Others get reserved memory, which does not trigger the garbage collector. */
const [smallPaths, smallBytes, mostBytes] = [2 ** 16, 2 ** 24, 2 ** 32 - 2 ** 17]

/** The frequent items by descending count: the F-list of the paper. */
export function byFrequency({ items, counts }: Level): Int32Array {
  return items
    .map((_, at) => at)
    .sort((a, b) => counts[b] - counts[a] || a - b)
    .map((at) => items[at])
}

/**
 * Converts baskets to paths. Rank r belongs to group r mod `groups`, and each group gets a path only up to its last rank in that path.
 * @param order - The result of {@link byFrequency}
 * @returns the paths of each group
 */
export function pathsByGroup(blocks: readonly Block[], order: Int32Array, width: number, groups: number): Uint8Array[] {
  const total = blocks.reduce((sum, { items }) => sum + items.length, 0)
  const room = Math.min(total, blockItems + width)
  const encoded = Math.min(room, blockItems + order.length)
  const memory = workbench((allocate) => ({
    starts: allocate('int32', blockItems + 1, 'starts of baskets'),
    items: allocate('int32', room, 'items'),
    rankOf: allocate('int32', width, 'ranks').fill(-1),
    lasts: allocate('int32', groups, 'last prefixes'),
    bytes: allocate('uint8', 5 * encoded, 'paths'),
    prefixes: allocate('int32', 3 * encoded, 'prefixes'),
    scratch: allocate('uint8', 8 * (blockItems + order.length), 'scratch'),
  }))
  const { rankOf, lasts, bytes, prefixes, scratch } = memory
  const { encodePaths, copyPrefixes } = exportsOn(scratch)
  for (let rank = 0; rank < order.length; rank++) rankOf[order[rank]] = rank
  const capacity = Math.ceil(total * Math.min(1.5, 8 / groups))
  const paths = Array.from({ length: groups }, () => new GrowableArray('uint8', capacity))
  for (const { starts, items } of blocks)
    for (let first = 0, count = 0; first < starts.length - 1; first += count) {
      count = Math.min(blockItems, starts.length - 1 - first)
      while (count > 1 && starts[first + count] - starts[first] > blockItems) count >>= 1
      memory.starts.set(starts.subarray(first, first + count + 1))
      memory.items.set(items.subarray(starts[first], starts[first + count]))
      encodePaths(count, order.length, groups, ...addressesOf(memory.starts, memory.items, rankOf, lasts, bytes, prefixes, scratch))
      for (const [group, own] of paths.entries()) own.append(scratch.subarray(0, copyPrefixes(lasts[group], scratch.byteOffset)))
    }
  return paths.map((own) => own.view())
}

/** Finds the frequent sets of at least two items. One object counts the sets of all its searches towards `maxResults`. */
export class FpGrowth {
  readonly #limits: Limits
  readonly #least: number
  #total = 0

  /** @param least - The count that a frequent set needs */
  constructor(limits: Limits, least: number) {
    this.#limits = limits
    this.#least = least
  }

  /**
   * Finds the sets whose last rank belongs to a group.
   * @param paths - Lists of the group's paths, from {@link pathsByGroup}
   * @returns the unsorted sets of each length, from 2
   * @throws {ConfigError} if there are too many
   */
  search(paths: readonly Uint8Array[], order: Int32Array, group: number, groups: number): Level[] {
    const { maxLength, maxResults } = this.#limits
    const entries = paths.reduce((sum, { length }) => sum + length, 0)
    const values = 16 * order.length + entries
    const [least, longest, most] = [this.#least, maxLength, maxResults - this.#total].map((limit) => Math.min(limit, 2 ** 30))
    // If the room is too small, the search starts again.
    for (let bytes = Math.max(smallBytes, 2 ** Math.ceil(Math.log2(24 * values))); 6 * values < mostBytes; bytes *= 8) {
      const layOut = (allocate: Allocate) => allocate('int32', Math.min(bytes, mostBytes) / 4, 'FP-trees')
      const reserved = bytes > smallBytes || entries > smallPaths ? new ReservedMemory(Math.min(bytes, mostBytes), false) : undefined
      const room = reserved ? layOut((...of) => reserved.allocate(...of)) : workbench(layOut)
      const { fpGrowth } = reserved?.exports ?? exportsOn(room)
      try {
        const free = room.length - Math.ceil(entries / 4)
        const encoded = bytesOf(room.subarray(free))
        room.set(order)
        for (let list = 0, at = 0; list < paths.length; at += paths[list++].length) encoded.set(paths[list], at)
        const end = fpGrowth(room.byteOffset, free, order.length, entries, group, groups, least, longest, most)
        if (end >= 0) return this.#levelsOf(room.subarray(5 * order.length, end))
      } finally {
        reserved?.release()
      }
      if (bytes >= mostBytes) break
    }
    throw new ConfigError('itemsets: the FP-trees are too large — expected at most 4 GiB for a group (raise minSupport or groups)')
  }

  /** Sorts the sets of assembly/fp-growth.ts by their length. */
  #levelsOf(sets: Int32Array): Level[] {
    const found: Record<'items' | 'counts', GrowableArray<'int32'>>[] = []
    for (let at = 0; at < sets.length; at += 3 + sets[at]) {
      requireFewSets(++this.#total, this.#limits)
      found[sets[at] - 2] ??= { items: new GrowableArray('int32', 16), counts: new GrowableArray('int32', 16) }
      const { items, counts } = found[sets[at] - 2]
      counts.push(sets[at + 1])
      for (let i = 0; i < sets[at]; i++) items.push(sets[at + 3 + i])
    }
    return found.map(({ items, counts }, at) => ({ length: at + 2, items: items.toArray(), counts: counts.toArray() }))
  }
}
