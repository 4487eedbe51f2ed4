// FP-growth. An FP-tree is a prefix tree of paths of ascending ranks, with a count in each node. A path that adds nodes is stored whole, and
// a node is the position of its rank in that path. So the ancestors of a node are next to it in memory, which is faster than following parents.
//
// All arrays are int32. The sets that were found grow from the start of the free memory, and the stack of trees grows from its end. A set is
// stored as [length, count, newest item, all items in ascending order].

import { intAt, setInt } from './basics'
import { copyLoose, decodePaths, EMPTY_LIST, listLoose } from './fp-loose'
import { tallyItems } from './fp-paths'

export { listLoose } from './fp-loose'
export { arePositive, copyPrefixes, encodePaths, sortSetsBy, tallyItems } from './fp-paths'

@unmanaged
class Tree {
  // The set of each rank: its item, and those that the tree is conditional on.
  sets: usize
  size: i32
  // The stored paths. Each is followed by −1, and so is the root at position 0.
  ranks: usize
  end: i32
  // The count of the node at each position. It is 0 in a prefix that an earlier path has added.
  counts: usize
  // The number of nodes of each rank.
  nodes: usize
  // A hash table with the first node that each path has added. A slot has the node and its parent.
  table: usize
  shift: i32
  // The number of paths until the table is half full.
  room: i32
  // The header table: for each node, the start of its path, its position and its count. Rank r has those from heads[r] on.
  header: usize
  heads: usize
}

let found: usize = 0
let stack: usize = 0
let isFull = false
let setsLeft = 0
let least = 0
let maxLength = 0
// For each rank, first its count above the current rank, and then its rank in the conditional tree plus 1. It is 0 between two uses.
let tally: usize = 0
// How many more nodes the recent paths have added than shared. If that is large, the search for a prefix costs more than it saves, and
// every group repeats it. Then only a few blocks of paths search, and the others stay loose or become branches of the root.
let surplus = 0
const LARGE_SURPLUS = 2 ** 15
const BLOCK = 1024
// The list of each rank in the loose paths, and the bytes of all paths.
let lists: usize = 0
let pathBytes = 0

function fits(length: i64): bool {
  isFull = isFull || 4 * length > i64(stack - found)
  return !isFull
}

function push(length: i32): usize {
  return (stack -= length << 2)
}

function pushZeros(length: i32): usize {
  memory.fill(push(length), 0, length << 2)
  return stack
}

// An empty tree, or null if the memory is full. entries: the number of ranks in all paths, plus one for each path. paths: an estimate.
function emptyTree(sets: usize, size: i32, entries: i32, paths: i32): Tree | null {
  if (!fits(2 * i64(entries + 2) + 2 * size + 18)) return null
  const tree = changetype<Tree>(push(16))
  tree.sets = sets
  tree.size = size
  tree.ranks = push(entries + 2)
  tree.end = 2
  tree.counts = push(entries + 2)
  tree.heads = pushZeros(2 * size + 2)
  tree.nodes = tree.heads + 4 * (size + 2)
  resizeTable(tree, 32 - clz(2 * paths + 1), 0)
  setInt(tree.ranks, 1, -1)
  return isFull ? null : tree
}

// Finds the child of `parent` with the rank at position `at`. If there is none, that position becomes the child.
@inline
function childOf(tree: Tree, parent: i32, at: i32): i32 {
  const rank = intAt(tree.ranks, at)
  if (intAt(tree.ranks, parent + 1) == rank) return parent + 1
  let slot = ((parent * 0x2c1b3c6d + rank) * 0x9e3779b1) >>> tree.shift
  for (let node = intAt(tree.table, 2 * slot); node != 0; node = intAt(tree.table, 2 * slot)) {
    if (intAt(tree.table, 2 * slot + 1) == parent && intAt(tree.ranks, node) == rank) return node
    slot = (slot + 1) & (-1 >>> tree.shift)
  }
  setInt(tree.table, 2 * slot, at)
  setInt(tree.table, 2 * slot + 1, parent)
  return at
}

// Replaces the hash table, which is on top of the stack, by one with 2^bits slots.
function resizeTable(tree: Tree, bits: i32, oldSlots: i32): void {
  if (!fits(i64(2) << bits)) return
  const old = tree.table
  tree.table = pushZeros(2 << bits)
  tree.shift = 32 - bits
  tree.room = ((1 << bits) - oldSlots) / 2
  for (let slot = 0; slot < oldSlots; slot++) if (intAt(old, 2 * slot) != 0) childOf(tree, intAt(old, 2 * slot + 1), intAt(old, 2 * slot))
}

// Stores the path that has been written after the stored ones, with new nodes at [at, end).
@inline
function addNodes(tree: Tree, at: i32, end: i32, count: i32): void {
  for (const ranks = tree.ranks, counts = tree.counts, nodes = tree.nodes; at < end; at++) {
    setInt(counts, at, count)
    setInt(nodes, intAt(ranks, at), intAt(nodes, intAt(ranks, at)) + 1)
  }
  setInt(tree.ranks, end, -1)
  setInt(tree.counts, end, 0)
  tree.end = end + 1
}

// Inserts the path that has been written after the stored ones, up to `end`. Returns the number of new nodes.
function insert(tree: Tree, end: i32, count: i32): i32 {
  if (isFull) return 0
  const counts = tree.counts
  for (let at = tree.end, node = 0; at < end; at++) {
    node = childOf(tree, node, at)
    if (node == at) {
      addNodes(tree, at, end, count)
      if (--tree.room == 0) resizeTable(tree, 34 - tree.shift, 1 << (32 - tree.shift))
      return end - at
    }
    setInt(counts, node, intAt(counts, node) + count)
    setInt(counts, at, 0)
  }
  return 0
}

// Inserts n values of `decodePaths`, with the ranks that `tally` gives them. The export prevents inlining: V8 optimises only between calls.
export function insertDecoded(tree: Tree, decoded: usize, n: i32, shares: bool): void {
  for (let at = 0, start = tree.end, end = start, ranks = tree.ranks, totals = tally; at < n; at++) {
    const kept = intAt(totals, intAt(decoded, at))
    const ends = -i32(intAt(decoded, at) == -1)
    setInt(ranks, end, kept - 1)
    end += i32(kept > 0)
    if (((end - start) & ends) > 1) {
      if (!shares) addNodes(tree, start, end, 1)
      else surplus = max(0, min(LARGE_SURPLUS + 1024, surplus + 2 * insert(tree, end, 1) - (end - start)))
      start = tree.end
    }
    end -= (end - start) & ends
  }
}

// Adds the nodes at [at, end) to the header table. Takes and returns the start of the current path. It is exported like `insertDecoded`.
export function listNodes(tree: Tree, first: i32, end: i32, start: i32): i32 {
  for (const ranks = tree.ranks, counts = tree.counts, heads = tree.heads, header = tree.header, totals = tally; first < end; first += 32) {
    // A bit for each position avoids mispredicted branches, so the nodes of other groups cost little.
    let wanted = 0
    let ends = 0
    for (let at = min(first + 32, end) - 1; at >= first; at--) {
      wanted = 2 * wanted + (intAt(totals, intAt(ranks, at)) & i32(intAt(counts, at) > 0))
      ends = 2 * ends + (intAt(ranks, at) >>> 31)
    }
    for (; wanted != 0; wanted &= wanted - 1) {
      const at = first + ctz(wanted)
      const earlierEnds = ends & (wanted ^ (wanted - 1))
      const entry = intAt(heads, intAt(ranks, at) + 1)
      setInt(heads, intAt(ranks, at) + 1, entry + 3)
      setInt(header, entry, select(first + 32 - clz(earlierEnds), start, earlierEnds != 0))
      setInt(header, entry + 1, at)
      setInt(header, entry + 2, intAt(counts, at))
    }
    if (ends != 0) start = first + 32 - clz(ends)
  }
  return start
}

// Builds the header table of every `step`-th rank from `first` on, in place of the hash table, and finds the sets of these ranks.
function growRanks(tree: Tree, first: i32, step: i32): void {
  for (let rank = first; rank < tree.size; rank += step) setInt(tally, rank, 1)
  let length = 0
  for (let rank = 0; rank < tree.size; rank++) {
    setInt(tree.heads, rank + 1, length)
    length += 3 * intAt(tally, rank) * intAt(tree.nodes, rank)
  }
  stack = tree.heads
  if (!fits(length)) return
  tree.header = push(length)
  for (let at = 2, start = 2; at < tree.end; at += 4096) start = listNodes(tree, at, min(at + 4096, tree.end), start)
  memory.fill(tally, 0, tree.size << 2)
  for (let rank = first; rank < tree.size && setsLeft >= 0 && !isFull; rank += step) {
    grow(tree, rank)
    stack = tree.header
  }
}

// Stores the set of `length` items and one more item.
function addSet(items: usize, length: i32, item: i32, count: i32): void {
  setInt(found, 0, length + 1)
  setInt(found, 1, count)
  setInt(found, 2, item)
  let at = length
  for (; at > 0 && intAt(items, at - 1) > item; at--) setInt(found, 3 + at, intAt(items, at - 1))
  setInt(found, 3 + at, item)
  while (at-- > 0) setInt(found, 3 + at, intAt(items, at))
  found += (length + 4) << 2
}

// Clears the tally of a rank. If the rank is frequent, it joins the ascending list of pairs (count, rank). Returns the new size of the list.
@inline
function keepFrequent(rank: i32, list: usize, size: i32): i32 {
  const count = intAt(tally, rank)
  setInt(tally, rank, 0)
  if (count < least) return size
  let at = list + (size << 3)
  for (; at > list && intAt(at, -1) > rank; at -= 8) store<u64>(at, load<u64>(at - 8))
  setInt(at, 0, count)
  setInt(at, 1, rank)
  return size + 1
}

// Finds all sets that extend the set of a rank by earlier ranks.
function grow(tree: Tree, rank: i32): void {
  const length = intAt(tree.sets, 0)
  if (rank == 0 || length == maxLength || !fits(pathBytes / 4 + 8)) return
  const prefixes = length == 1 ? copyLoose(intAt(lists, rank), stack) : stack
  const loose = i32(stack - prefixes)
  stack = prefixes & ~3
  if (!fits(i64(rank) * (length + 6) + loose)) return
  const decoded = decodePaths(prefixes, loose, push(loose))
  tallyItems(decoded, loose, tally)
  store<u64>(tally - 8, 0)
  const ranks = tree.ranks
  const totals = tally
  const first = tree.header + (intAt(tree.heads, rank) << 2)
  const last = tree.header + (intAt(tree.heads, rank + 1) << 2)
  let entries = loose
  for (let entry = first; entry < last; entry += 12) {
    entries += intAt(entry, 1) - intAt(entry, 0) + 1
    for (let at = intAt(entry, 0), node = intAt(entry, 1), count = intAt(entry, 2); at < node; at++)
      setInt(totals, intAt(ranks, at), intAt(totals, intAt(ranks, at)) + count)
  }
  const list = push(2 * rank)
  let size = 0
  // With very many items, a visit to every earlier rank would take most of the time.
  if (entries < rank >> 4) {
    for (let at = 0; at < loose; at++) size = keepFrequent(intAt(decoded, at), list, size)
    for (let entry = first; entry < last; entry += 12)
      for (let at = intAt(entry, 0); at < intAt(entry, 1); at++) size = keepFrequent(intAt(ranks, at), list, size)
  } else for (let each = 0; each < rank; each++) size = keepFrequent(each, list, size)
  const sets = found
  const items = tree.sets + ((rank * (length + 3) + 3) << 2)
  for (let i = 0; i < size; i++) addSet(items, length, intAt(tree.sets, intAt(list, 2 * i + 1) * (length + 3) + 2), intAt(list, 2 * i))
  setsLeft -= size

  const conditional = size > 1 && length + 1 != maxLength ? emptyTree(sets, size, entries, i32((last - first) / 12) + loose / 64) : null
  if (conditional == null) return
  for (let i = 0; i < size; i++) setInt(totals, intAt(list, 2 * i + 1), i + 1)
  for (let entry = first, into = conditional.ranks; entry < last; entry += 12) {
    let end = conditional.end
    for (let at = intAt(entry, 0), node = intAt(entry, 1); at < node; at++) {
      const kept = intAt(totals, intAt(ranks, at))
      setInt(into, end, kept - 1)
      end += i32(kept > 0)
    }
    // A single rank has no ranks above it, so it adds nothing to any count.
    if (end > conditional.end + 1) insert(conditional, end, intAt(entry, 2))
  }
  insertDecoded(conditional, decoded, loose, true)
  for (let i = 0; i < size; i++) setInt(totals, intAt(list, 2 * i + 1), 0)
  growRanks(conditional, 1, 1)
}

// Finds the sets whose last rank belongs to a group, and stops soon after `most`. The `room` values at `order` start with the item of each
// rank, and are followed by `entries` bytes of paths. The sets start at `size`, with the single items.
// Returns the end of the sets, or −1 if the room is too small.
export function fpGrowth(order: usize, room: i32, size: i32, entries: i32, group: i32, groups: i32, count: i32, length: i32, most: i32): i32 {
  found = order + (size << 2)
  pathBytes = entries
  const bytes = order + (room << 2)
  stack = bytes
  isFull = false
  surplus = 0
  least = count
  maxLength = length
  setsLeft = most
  if (!fits(11 * i64(size) + BLOCK + 8)) return -1
  // Both arrays start at −2, like decoded ranks. The zeros also mark the start of the first path.
  lists = pushZeros(size + 3) + 8
  tally = pushZeros(size + 2) + 8
  const decoded = push(BLOCK + 5 * size + 1)
  for (let rank = 0; rank < size; rank++) {
    addSet(0, 0, intAt(order, rank), 0)
    setInt(tally, rank, rank + 1)
    if (rank % groups == group) setInt(lists, rank, i32(EMPTY_LIST))
  }
  let paths = 0
  for (let at = 0; at < entries; at += 16) paths += popcnt(i8x16.bitmask(i8x16.eq(v128.load(bytes + at), i8x16.splat(0))))
  // A loose path is decoded for each of its ranks, which is too slow for long ones.
  const areShort = entries / 24 < paths
  // The chunks of the lists fill `tree.ranks` from its end.
  const tree = emptyTree(found - (size << 4), size, entries + entries / 31 + 32 * (size / groups + 3), min(paths, 2 ** 13))
  if (tree == null) return -1
  for (let at = bytes, n = 0, blocks = 0, chunk = changetype<usize>(tree) & ~127; at < bytes + entries; at += n) {
    for (n = min(BLOCK, i32(bytes + entries - at)); load<u8>(at + n - 1) != 0; ) n++
    const shares = surplus <= LARGE_SURPLUS || ++blocks % (areShort ? 32 : 16) == 0
    if (!shares && areShort) chunk = listLoose(at, n, decoded, lists, chunk)
    else insertDecoded(tree, decodePaths(at, n, decoded), n, shares)
  }
  memory.fill(tally, 0, size << 2)
  // The header table of a huge tree is built in parts, to save memory.
  const parts = 1 + (tree.end >> 25)
  for (let part = 0; part < parts; part++) growRanks(tree, group + part * groups, parts * groups)
  return isFull ? -1 : i32((found - order) >> 2)
}
