// Histograms of binned rows. Bins are bytes, `width` per row, a multiple of 4. A row's integer hessian and gradient share one 64-bit word,
// so one addition adds both. Integer sums are exact, and do not depend on the order.

export { countClasses, drawSpacedRows, packCodes, pickColumn } from './bin-sample'
export { lastSplitScore } from './grow-tree'
export { finishPairTree, growPairsAlone, partPairRows, planPairJobs, search as searchPairNode, settleOwnJob, startPairTree, writePairTree } from './pair-growth'
export { mergePairSplits, readPairJobs, readPairSplits, writePairJobs, writePairSplits } from './pair-messages'
export { scorePairColumns, searchPairs } from './pair-search'
export { growPairsInPlace, nextPairMessage } from './pair-threads'
export { raiseWrong, stumpError } from './reweight'

/** Adds to a bin of each of the first `columns` of four columns. The bins are the bytes of `bins`. */
@inline
function four(bins: u32, into: usize, value: i64, columns: usize = 4): void {
  const a = into + ((bins & 255) << 3)
  store<i64>(a, load<i64>(a) + value)
  if (columns < 2) return
  const b = into + ((bins >> 5) & 2040)
  store<i64>(b, load<i64>(b, 2048) + value, 2048)
  if (columns < 3) return
  const c = into + ((bins >> 13) & 2040)
  store<i64>(c, load<i64>(c, 4096) + value, 4096)
  if (columns < 4) return
  const d = into + ((bins >> 24) << 3)
  store<i64>(d, load<i64>(d, 6144) + value, 6144)
}

/** Size of the block of row numbers that is added at a time, so that its bins stay in the cache for all columns. */
const blockBytes: usize = 512 << 2

/** The bins and pairs of a table up to this size stay in the cache, so they are not prefetched. */
const cachedBytes: usize = 1 << 20

/**
 * Adds at least one row to the histograms of up to 16 columns. The bins of a row are loaded together, and one row ahead, so that
 * the processor knows the addresses of the sums early.
 */
@inline
function addBlock(columns: usize, bins: usize, width: usize, rows: usize, end: usize, pairs: usize, into: usize): void {
  let row = load<u32>(rows) as usize
  let nextLow = load<u64>(bins + row * width)
  let nextHigh = columns > 8 ? load<u64>(bins + row * width, 8) : 0
  do {
    const value = load<i64>(pairs + (row << 3))
    const low = nextLow
    const high = nextHigh
    rows += 4
    row = load<u32>(min(rows, end - 4)) as usize
    nextLow = load<u64>(bins + row * width)
    if (columns > 8) nextHigh = load<u64>(bins + row * width, 8)
    four(low as u32, into, value, columns)
    if (columns > 4) four((low >> 32) as u32, into + 8192, value, columns - 4)
    if (columns > 8) four(high as u32, into + 16384, value, columns - 8)
    if (columns > 12) four((high >> 32) as u32, into + 24576, value, columns - 12)
  } while (rows < end)
}

/** Chooses a loop for the number of columns, which it may round up to an even number. */
function addColumns(columns: usize, bins: usize, width: usize, rows: usize, end: usize, pairs: usize, into: usize): void {
  if (columns > 14) addBlock(16, bins, width, rows, end, pairs, into)
  else if (columns > 12) addBlock(14, bins, width, rows, end, pairs, into)
  else if (columns > 10) addBlock(12, bins, width, rows, end, pairs, into)
  else if (columns > 8) addBlock(10, bins, width, rows, end, pairs, into)
  else if (columns > 7) addBlock(8, bins, width, rows, end, pairs, into)
  else if (columns > 6) addBlock(7, bins, width, rows, end, pairs, into)
  else if (columns > 5) addBlock(6, bins, width, rows, end, pairs, into)
  else if (columns > 4) addBlock(5, bins, width, rows, end, pairs, into)
  else if (columns > 2) addBlock(4, bins, width, rows, end, pairs, into)
  else addBlock(2, bins, width, rows, end, pairs, into)
}

/** Brings the bins and pairs of listed rows into the cache. The misses of such a short loop overlap. */
function prefetch(bins: usize, width: usize, columns: usize, rows: usize, end: usize, pairs: usize): i32 {
  let seen = 0
  for (const last = bins + columns - 1; rows < end; rows += 4) {
    const row = load<u32>(rows) as usize
    seen += load<i32>(pairs + (row << 3)) ^ load<u8>(bins + row * width)
    // Shorter rows never cross a cache line.
    if (width > 8) seen += load<u8>(last + row * width)
  }
  return seen
}

/**
 * into[f, bin] += the row's pair, for `count` ascending `rows`. Adds at most 16 columns at a time. With more, the processor would
 * speculatively read the sum of a frequent bin before it is written, and have to start again. The return value only keeps the compiler
 * from removing the prefetch of scattered rows.
 */
export function histogramPairs(bins: usize, width: usize, columns: usize, rows: usize, count: usize, pairs: usize, into: usize): i32 {
  let seen: i32 = 0
  for (const end = rows + (count << 2); rows < end; ) {
    const stop = min<usize>(end, rows + blockBytes)
    const last = load<u32>(stop - 4) as usize
    const isScattered = last - (load<u32>(rows) as usize) >= (stop - rows) >> 2
    if (isScattered && last * (width + 8) > cachedBytes) seen += prefetch(bins, width, columns, rows, stop, pairs)
    for (let first: usize = 0; first < columns; first += 16) addColumns(columns - first, bins + first, width, rows, stop, pairs, into + (first << 11))
    rows = stop
  }
  return seen
}

/** Counts the listed rows in a histogram, in the place of the hessians. */
export function histogramCounts(bins: usize, width: usize, columns: usize, rows: usize, count: usize, into: usize): void {
  for (const end = rows + (count << 2); rows < end; rows += 4) {
    const from = bins + (load<u32>(rows) as usize) * width
    for (let first: usize = 0; first < columns; first += 4) four(load<u32>(from + first), into + (first << 11), 1)
  }
}

/** Like `histogramCounts` for one column, whose bins are `step` bytes apart. It overwrites `into`. `counts` has room for 1024 words. */
export function countColumn(column: usize, step: usize, rows: usize, count: u32, counts: usize, into: usize): void {
  memory.fill(counts, 0, 4096)
  const end = rows + (count << 2)
  // Each bin has four counters, so that the rows of a frequent bin do not wait for each other.
  for (; rows + 16 <= end; rows += 16) {
    const a = counterOf(column, step, rows, counts)
    const b = counterOf(column, step, rows + 4, counts + 4)
    const c = counterOf(column, step, rows + 8, counts + 8)
    const d = counterOf(column, step, rows + 12, counts + 12)
    increment(a)
    increment(b)
    increment(c)
    increment(d)
  }
  for (; rows < end; rows += 4) increment(counterOf(column, step, rows, counts))
  for (let bin: u32 = 0; bin < 256; bin++) store<u64>(into + (bin << 3), rowsIn(counts, bin))
}

@inline
function counterOf(column: usize, step: usize, listed: usize, counts: usize): usize {
  return counts + ((load<u8>(column + (load<u32>(listed) as usize) * step) as usize) << 4)
}

@inline
function increment(at: usize): void {
  store<u32>(at, load<u32>(at) + 1)
}

@inline
function rowsIn(counts: usize, bin: u32): u32 {
  const at = counts + (bin << 4)
  return load<u32>(at) + load<u32>(at, 4) + load<u32>(at, 8) + load<u32>(at, 12)
}

/** Zeroes histograms. `used` holds the number of bins of each column, without the one for missing values. */
export function clearSums(x: usize, used: usize, columns: i32): void {
  for (const end = used + ((columns as usize) << 2); used < end; used += 4, x += 2048) {
    // `memory.fill` is slow on shared memory.
    for (let at = x, stop = x + ((load<i32>(used) as usize) << 3); at < stop; at += 32) {
      v128.store(at, i32x4.splat(0))
      v128.store(at, i32x4.splat(0), 16)
    }
    store<i64>(x, 0, 2040)
  }
}

/** x -= y, for histograms. */
export function subtractSums(x: usize, y: usize, used: usize, columns: i32): void {
  for (const end = used + ((columns as usize) << 2); used < end; used += 4, x += 2048, y += 2048) {
    // Process two bins at a time. One extra bin does no harm.
    for (let at: usize = 0, stop = (load<i32>(used) as usize) << 3; at < stop; at += 16)
      v128.store(x + at, i32x4.sub(v128.load(x + at), v128.load(y + at)))
    if (load<i32>(used) < 255) {
      store<i32>(x, load<i32>(x, 2040) - load<i32>(y, 2040), 2040)
      store<i32>(x, load<i32>(x, 2044) - load<i32>(y, 2044), 2044)
    }
  }
}

export function copyBytes(from: usize, to: usize, length: usize): void {
  memory.copy(to, from, length)
}

/** x[row] += value for the listed rows. */
export function addToRows(rows: usize, count: usize, value: f32, x: usize): void {
  for (const end = rows + (count << 2); rows < end; rows += 4) {
    const at = x + ((load<u32>(rows) as usize) << 2)
    store<f32>(at, load<f32>(at) + value)
  }
}

/** Transposes rows [start, end) of `bins` `[n, width]` into `columns` `[width, n]`. */
export function transposeBins(bins: usize, width: usize, start: usize, end: usize, n: usize, columns: usize): void {
  for (; start < end; start += 64) {
    const stop = min(end, start + 64)
    for (let f: usize = 0; f < width; f++)
      for (let row = start; row < stop; row++) store<u8>(columns + f * n + row, load<u8>(bins + row * width + f))
  }
}

/** Skips up to three runs of `cuts` cuts that are below x. The comparisons do not wait for each other, and there is no branch to mispredict. */
@inline
function pastCuts<T>(at: usize, cuts: usize, x: T): usize {
  const run = cuts * sizeof<T>()
  const last = at + run - sizeof<T>()
  return at + run * (((load<T>(last) < x) as usize) + ((load<T>(last + run) < x) as usize) + ((load<T>(last + 2 * run) < x) as usize))
}

/**
 * Bins rows of d features. places[f] is 256 times the column of f. The bin is the number of the feature's ascending cuts below x, or 255 if
 * x is missing (NaN). Unused cuts are +infinity.
 * If features share a column, places[f] also adds a flag from 1. The column then holds the flag of the feature whose x is above its first
 * cut. If there are two such features, or x is missing, clashes[column] is incremented.
 */
@inline
function binRows<T>(x: usize, d: usize, count: usize, cuts: usize, places: usize, bins: usize, width: usize, clashes: usize): void {
  memory.fill(bins, 0, count * width)
  for (let row: usize = 0; row < count; row++, bins += width) {
    for (let f: usize = 0, table = cuts; f < d; f++, x += sizeof<T>(), table += sizeof<T>() << 8) {
      const value = load<T>(x)
      const place = load<u32>(places + (f << 2)) as usize
      const own = bins + (place >> 8)
      const flag = place & 255
      if (flag != 0) {
        if (value <= load<T>(table)) continue
        const clash = clashes + ((place >> 8) << 2)
        if (value != value || load<u8>(own) != 0) store<i32>(clash, load<i32>(clash) + 1)
        store<u8>(own, flag as u8)
        continue
      }
      let at = pastCuts<T>(table, 64, value)
      at = pastCuts<T>(at, 16, value)
      at = pastCuts<T>(at, 4, value)
      at = pastCuts<T>(at, 1, value)
      store<u8>(own, (value == value ? (at - table) / sizeof<T>() : 255) as u8)
    }
  }
}

export function binFloat32(x: usize, d: usize, count: usize, cuts: usize, places: usize, bins: usize, width: usize, clashes: usize): void {
  binRows<f32>(x, d, count, cuts, places, bins, width, clashes)
}

export function binFloat64(x: usize, d: usize, count: usize, cuts: usize, places: usize, bins: usize, width: usize, clashes: usize): void {
  binRows<f64>(x, d, count, cuts, places, bins, width, clashes)
}
