// Predicts with a tree in the form of systems/trees/parts/tree.ts. A single row would mispredict a branch at every other node, so a group
// of 64 rows descends together, as one bit for each row.

const OF_CATEGORIES: i32 = 1 << 24

/** The bits of the rows that go left. `group` has 64 floats for each column. Only the bits of `rows` are valid. */
@inline
function rowsToLeft(group: usize, feature: i32, limit: f32, sets: usize, rows: u64): u64 {
  const column = feature < 0 ? ~feature : feature
  const values = group + (((column & (OF_CATEGORIES - 1)) as usize) << 8)
  let left: u64 = 0
  if (column >= OF_CATEGORIES) {
    const set = sets + ((limit as usize) << 5)
    for (; rows != 0; rows &= rows - 1) {
      const value = load<f32>(values + ((ctz(rows) as usize) << 2))
      let bit = (feature as u32) >> 31
      if (value >= 0 && value < 255) bit = ((load<u8>(set + ((value as u32) >> 3)) as u32) >> ((value as u32) & 7)) & 1
      left |= (bit as u64) << ctz(rows)
    }
    return left
  }
  const limits = f32x4.splat(limit)
  for (let row: usize = 0; row < 64; row += 16) {
    const at = values + (row << 2)
    left |= ((feature < 0 ? compareSixteen(true, at, limits) ^ 0xffff : compareSixteen(false, at, limits)) as u64) << (row as u64)
  }
  return left
}

/** Neither comparison is true for a missing value. */
@inline
function compareFour(isAbove: bool, values: v128, limits: v128): v128 {
  return isAbove ? f32x4.gt(values, limits) : f32x4.le(values, limits)
}

@inline
function compareSixteen(isAbove: bool, at: usize, limits: v128): i32 {
  const low = i16x8.narrow_i32x4_s(compareFour(isAbove, v128.load(at), limits), compareFour(isAbove, v128.load(at, 16), limits))
  const high = i16x8.narrow_i32x4_s(compareFour(isAbove, v128.load(at, 32), limits), compareFour(isAbove, v128.load(at, 48), limits))
  return i8x16.bitmask(i8x16.narrow_i16x8_s(low, high))
}

/**
 * Adds the leaf of each row to its float64 score. The tree has float32 thresholds. If it is a single leaf, `root` is -1.
 * `groups` is `[numGroups, width, 64]`, and `stack` has 16 bytes for each of 65 nodes.
 */
export function addTreeScores(
  features: usize, thresholds: usize, children: usize, leaves: usize, sets: usize, stack: usize,
  groups: usize, numGroups: usize, width: usize, root: i32, scores: usize,
): void {
  for (const end = scores + (numGroups << 9); scores < end; scores += 512, groups += width << 8) {
    store<u64>(stack, u64.MAX_VALUE)
    store<i32>(stack, root, 8)
    for (let top = stack + 16; top > stack; ) {
      top -= 16
      let rows = load<u64>(top)
      const node = load<i32>(top, 8)
      if (node < 0) {
        const value = load<f32>(leaves + (~node << 2)) as f64
        for (; rows != 0; rows &= rows - 1) {
          const at = scores + ((ctz(rows) as usize) << 3)
          store<f64>(at, load<f64>(at) + value)
        }
        continue
      }
      const left = rows & rowsToLeft(groups, load<i32>(features + (node << 2)), load<f32>(thresholds + (node << 2)), sets, rows)
      top = push(top, left, load<i32>(children + (node << 3)))
      top = push(top, rows ^ left, load<i32>(children + (node << 3), 4))
    }
  }
}

/** Only a node with rows stays on the stack, so it never has more than 64. */
@inline
function push(top: usize, rows: u64, node: i32): usize {
  store<u64>(top, rows)
  store<i32>(top, node, 8)
  return top + (((rows != 0) as usize) << 4)
}
