// Predicts with a tree in the form of systems/trees/parts/tree.ts. A single row would mispredict a branch at every other node, so a group
// of 64 rows descends together. A group has 64 values for each column, and their categories as bytes in the same order.

import { areInSet, hasBit, intAt, setInt } from './basics'

const OF_CATEGORIES: i32 = 1 << 24
const NO_CATEGORY = 255

/** The addresses of a tree's arrays, and of two lists for 64 rows. group-scores.ts writes them in this order. */
@unmanaged
class Tree {
  features: usize
  thresholds: usize
  children: usize
  leaves: usize
  /** 0 if no tree has categories. */
  sets: usize
  /** The node that each row of a group has reached. */
  reached: usize
  /** The rows that have not reached a leaf. */
  open: usize
}

/** The categories of four float32 values. */
@inline
function fourCategories(values: v128): v128 {
  // Adding 2²³ leaves a smaller integer in the low bits.
  const codes = f32x4.add(f32x4.floor(values), f32x4.splat(8388608))
  const isCategory = v128.and(f32x4.ge(values, f32x4.splat(0)), f32x4.lt(values, f32x4.splat(255)))
  return v128.and(v128.or(codes, v128.not(isCategory)), i32x4.splat(NO_CATEGORY))
}

/** Writes the category of each value as a byte. `count` is a multiple of 8. */
export function writeCategories(values: usize, isFloat64: bool, count: usize, into: usize): void {
  if (isFloat64)
    for (let i: usize = 0; i < count; i++) {
      const value = load<f64>(values + (i << 3))
      store<u8>(into + i, value >= 0 && value < 255 ? (value as i32) : NO_CATEGORY)
    }
  else
    for (let i: usize = 0; i < count; i += 8, values += 32) {
      const codes = i16x8.narrow_i32x4_s(fourCategories(v128.load(values)), fourCategories(v128.load(values, 16)))
      v128.store64_lane(into + i, i8x16.narrow_i16x8_u(codes, codes), 0)
    }
}

/** Neither comparison is true for a missing value. */
@inline
function compare<T>(isAbove: bool, values: v128, limits: v128): v128 {
  return isAbove ? v128.gt<T>(values, limits) : v128.le<T>(values, limits)
}

/** Compares 64 bytes of values. Each gives a mask of a quarter of its size. */
@inline
function compareLine<T>(isAbove: bool, at: usize, limits: v128): v128 {
  const low = i16x8.narrow_i32x4_s(compare<T>(isAbove, v128.load(at), limits), compare<T>(isAbove, v128.load(at, 16), limits))
  const high = i16x8.narrow_i32x4_s(compare<T>(isAbove, v128.load(at, 32), limits), compare<T>(isAbove, v128.load(at, 48), limits))
  return i8x16.narrow_i16x8_s(low, high)
}

@inline
function compareSixteen<T>(isAbove: bool, values: usize, first: usize, limits: v128): v128 {
  const at = values + first * sizeof<T>()
  const mask = compareLine<T>(isAbove, at, limits)
  return sizeof<T>() == 4 ? mask : i8x16.narrow_i16x8_s(mask, compareLine<T>(isAbove, at + 64, limits))
}

/** Of 16 rows, moves those that are at `node` to the child `yes` or `no`, as the mask says. */
@inline
function descend(reached: usize, node: v128, mask: v128, yes: v128, no: v128): void {
  const before = v128.load(reached)
  const change = v128.xor(v128.and(mask, v128.xor(yes, no)), v128.xor(no, node))
  v128.store(reached, v128.xor(before, v128.and(change, i8x16.eq(before, node))))
}

@inline
function descendByValue<T>(isAbove: bool, reached: usize, node: v128, values: usize, limits: v128, yes: v128, no: v128): void {
  descend(reached, node, compareSixteen<T>(isAbove, values, 0, limits), yes, no)
  descend(reached + 16, node, compareSixteen<T>(isAbove, values, 16, limits), yes, no)
  descend(reached + 32, node, compareSixteen<T>(isAbove, values, 32, limits), yes, no)
  descend(reached + 48, node, compareSixteen<T>(isAbove, values, 48, limits), yes, no)
}

/** For a small tree: tests all rows at every node, 16 at a time. Parents must come before their children. A node takes one byte. */
function sweepNodes<T>(tree: Tree, numInner: i32, values: usize, categories: usize): void {
  const reached = tree.reached
  for (let row = 0; row < 64; row += 16) v128.store(reached + row, i8x16.splat(numInner == 0 ? -1 : 0))
  for (let i = 0; i < numInner; i++) {
    const feature = intAt(tree.features, i)
    const column = feature ^ (feature >> 31)
    const node = i8x16.splat(i as i8)
    const left = v128.load8_splat(tree.children + (i << 3))
    const right = v128.load8_splat(tree.children + (i << 3), 4)
    const limits = v128.load_splat<T>(tree.thresholds + i * sizeof<T>())
    if (column >= OF_CATEGORIES) {
      const set = tree.sets + ((v128.extract_lane<T>(limits, 0) as i32) << 5)
      // The last bit tells where values go that are no category.
      const high = i8x16.replace_lane(v128.load(set, 16), 15, ((feature >> 24) & 128 | (load<u8>(set, 31) & 127)) as i8)
      const own = categories + ((column - OF_CATEGORIES) << 6)
      const low = v128.load(set)
      descend(reached, node, areInSet(v128.load(own), low, high), left, right)
      descend(reached + 16, node, areInSet(v128.load(own, 16), low, high), left, right)
      descend(reached + 32, node, areInSet(v128.load(own, 32), low, high), left, right)
      descend(reached + 48, node, areInSet(v128.load(own, 48), low, high), left, right)
    } else if (feature < 0) descendByValue<T>(true, reached, node, values + (column << 6) * sizeof<T>(), limits, right, left)
    else descendByValue<T>(false, reached, node, values + (column << 6) * sizeof<T>(), limits, left, right)
  }
}

/** Converts an index to an integer without a branch. The addition of 2^52 moves it into the lowest bits. */
@inline
function lowBitsOf(index: f64): i32 {
  return reinterpret<i64>(index + 4503599627370496.0) as i32
}

/**
 * For a large tree: moves all rows down one level at a time, so that their cache misses overlap. A node takes one word. An entry of `open`
 * has a node and a row.
 */
function walkLevels<T>(tree: Tree, values: usize, categories: usize): void {
  const features = tree.features
  const thresholds = tree.thresholds
  const children = tree.children
  const sets = tree.sets
  for (let row = 0, at = tree.open; row < 64; row++, at += 8) store<u64>(at, (row as u64) << 32)
  for (let end = tree.open + 512; end > tree.open; ) {
    let signs = 0
    for (let at = tree.open; at < end; at += 8) {
      const node = load<i32>(at)
      const feature = intAt(features, node)
      const column = feature ^ (feature >> 31)
      const limit = load<T>(thresholds + node * sizeof<T>())
      const place = ((column & (OF_CATEGORIES - 1)) << 6) + load<i32>(at, 4)
      const value = load<T>(values + place * sizeof<T>())
      let goesLeft = ((value <= limit) as i32) | ((feature >>> 31) & ~((value > limit) as i32))
      if (sets != 0) {
        // Both kinds of test are made, because a branch between them would often be mispredicted.
        const isSet = column >> 24
        const category = load<u8>(categories + place) as i32
        const isIn = hasBit(sets + ((lowBitsOf(limit as f64) & -isSet) << 5), category) as i32
        goesLeft ^= isSet & (goesLeft ^ (category == NO_CATEGORY ? feature >>> 31 : isIn))
      }
      const child = intAt(children, 2 * node + 1 - goesLeft)
      store<i32>(at, child)
      signs |= child
    }
    if (signs < 0) end = keepOpen(tree.open, end, tree.reached)
  }
}

/** Records the nodes of the rows, and removes the entries of leaves. Returns the new end. */
function keepOpen(kept: usize, end: usize, reached: usize): usize {
  for (let at = kept; at < end; at += 8) {
    const entry = load<u64>(at)
    setInt(reached, (entry >> 32) as i32, entry as i32)
    store<u64>(kept, entry)
    kept += (~(entry as u32) >> 31) << 3
  }
  return kept
}

/** Adds the reached leaves to the scores `[64, outputs]`. */
@inline
function addLeaves<Node>(tree: Tree, outputs: i32, scores: usize): void {
  const leaves = tree.leaves
  for (let at = tree.reached, end = at + 64 * sizeof<Node>(); at < end; at += sizeof<Node>()) {
    const leaf = leaves + ((~(load<Node>(at) as i32) * outputs) << 2)
    store<f64>(scores, load<f64>(scores) + load<f32>(leaf))
    for (let k = 1; k < outputs; k++) store<f64>(scores + (k << 3), load<f64>(scores + (k << 3)) + load<f32>(leaf + (k << 2)))
    scores += outputs << 3
  }
}

/** Whether `sweepNodes` accepts a tree. */
function isSmall(tree: Tree, numInner: i32): bool {
  if (numInner > 127) return false
  for (let slot = 0; slot < 2 * numInner; slot++) if ((intAt(tree.children, slot) as u32) <= ((slot >> 1) as u32)) return false
  return true
}

/** Adds the leaf of each row to its float64 scores. `values` is `[numGroups, width, 64]`, and has the type of the thresholds. */
export function addTreeScores(
  tree: Tree, numInner: i32, outputs: i32, isFloat64: bool, values: usize, categories: usize, numGroups: i32, width: i32, scores: usize,
): void {
  const sweeps = isSmall(tree, numInner)
  for (let group = 0; group < numGroups; group++) {
    if (sweeps) {
      if (isFloat64) sweepNodes<f64>(tree, numInner, values, categories)
      else sweepNodes<f32>(tree, numInner, values, categories)
      if (outputs == 1) addLeaves<i8>(tree, 1, scores)
      else addLeaves<i8>(tree, outputs, scores)
    } else {
      if (isFloat64) walkLevels<f64>(tree, values, categories)
      else walkLevels<f32>(tree, values, categories)
      addLeaves<i32>(tree, outputs, scores)
    }
    values += width << (isFloat64 ? 9 : 8)
    categories += width << 6
    scores += outputs << 9
  }
}
