// Encodes a column as 16-bit codes: the position of each value among the sorted values of the column. All values are sorted, without
// sampling. If a long column has few distinct values, only those are sorted.

/** An unsigned key with the same order as the float. Missing values (NaN) are highest. */
@inline
function rising(x: f32): u32 {
  if (x != x) return 0xffffffff
  const bits = reinterpret<u32>(x + 0)
  return bits >> 31 ? ~bits : bits | 0x80000000
}

/**
 * Radix-sorts `count` pairs [row, key] by key, `bits` bits per pass. Needs as much free space again after the pairs, and a table of 2^bits
 * words per pass in `counts`. Returns the address of the sorted pairs.
 */
@inline
function sortPairs(pairs: usize, count: usize, counts: usize, bits: usize): usize {
  const times: usize = (31 + bits) / bits
  const digits: usize = 1 << bits
  memory.fill(counts, 0, (times * digits) << 2)
  for (let at = pairs, stop = pairs + (count << 3); at < stop; at += 8) {
    let key = load<u32>(at, 4)
    for (let table = counts, last = counts + ((times * digits) << 2); table < last; table += digits << 2, key >>= bits as u32) {
      const place = table + (((key & ((digits - 1) as u32)) as usize) << 2)
      store<i32>(place, load<i32>(place) + 1)
    }
  }
  let from = pairs
  let to = pairs + (count << 3)
  for (let time: usize = 0; time < times; time++) {
    const table = counts + ((time * digits) << 2)
    const shift = (32 + bits * time) as u64
    let sum: usize = 0
    let isOne = false
    for (let digit: usize = 0; digit < digits; digit++) {
      const own = load<u32>(table + (digit << 2)) as usize
      isOne = isOne || own == count
      store<u32>(table + (digit << 2), sum as u32)
      sum += own
    }
    if (isOne) continue
    for (let at = from, stop = from + (count << 3); at < stop; at += 8) {
      const pair = load<u64>(at)
      const place = table + ((((pair >> shift) as usize) & (digits - 1)) << 2)
      const next = load<u32>(place) as usize
      store<u32>(place, (next + 1) as u32)
      store<u64>(to + (next << 3), pair)
    }
    const other = from
    from = to
    to = other
  }
  return from
}

/**
 * Writes the codes of the n values x, and the lowest and highest value of each code. Missing values get 4095. With more than `most`
 * distinct values, codes are shared so that they have about equal row counts. `pairs` needs 2n 64-bit words, and `counts` 6144 32-bit
 * words.
 * Returns the number of codes, or ~number if values are missing.
 */
export function codeColumn(
  x: usize, n: i32, most: i32, codes: usize, lowest: usize, highest: usize, pairs: usize, counts: usize,
): i32 {
  const distinct = pairs + 8 * numSlots
  const numDistinct = n < leastHashedRows ? 0 : listDistinct(x, n, most, codes, pairs, distinct)
  if (numDistinct == 0) return codeBySorting(x, n, most, codes, lowest, highest, pairs, counts)
  const ofDistinct = distinct + (numDistinct << 2)
  const found = codeBySorting(distinct, numDistinct, most, ofDistinct, lowest, highest, pairs, counts)
  for (const end = codes + (n << 1); codes < end; codes += 2) store<u16>(codes, load<u16>(ofDistinct + ((load<u16>(codes) as u32) << 1)))
  return found
}

/** In a column of this many rows, `pairs` has room for a hash table and a list of the distinct values. */
const leastHashedRows = 20_000
const slotBits = 15
const numSlots = 1 << slotBits

/**
 * Lists the distinct values, and writes the place of each row's value in that list. Returns their number, or 0 if there are more than
 * `most`. A slot of the hash table has the bits of a value, and its place plus 1.
 */
function listDistinct(x: usize, n: i32, most: i32, places: usize, table: usize, distinct: usize): i32 {
  memory.fill(table, 0, 8 * numSlots)
  let found = 0
  for (const end = x + (n << 2); x < end; x += 4, places += 2) {
    const bits = load<u32>(x)
    let slot = ((bits ^ (bits >> 15)) * 0x9e3779b1) >> (32 - slotBits)
    while (load<u32>(table + (slot << 3)) != bits && load<u32>(table + (slot << 3), 4) != 0) slot = (slot + 1) & (numSlots - 1)
    const at = table + (slot << 3)
    if (load<u32>(at, 4) == 0) {
      if (found == most) return 0
      store<u32>(distinct + (found << 2), bits)
      store<u32>(at, bits)
      store<u32>(at, ++found, 4)
    }
    store<u16>(places, load<u32>(at, 4) - 1)
  }
  return found
}

function codeBySorting(x: usize, n: i32, most: i32, codes: usize, lowest: usize, highest: usize, pairs: usize, counts: usize): i32 {
  const count = n as usize
  for (let i: usize = 0; i < count; i++)
    store<u64>(pairs + (i << 3), ((rising(load<f32>(x + (i << 2))) as u64) << 32) | (i as u64))
  // For few rows, large tables would take longer than the sort.
  const from = count < 2048 ? sortPairs(pairs, count, counts, 8) : sortPairs(pairs, count, counts, 11)
  let end = count
  for (; end > 0 && load<u32>(from + ((end - 1) << 3), 4) == 0xffffffff; end--)
    store<u16>(codes + ((load<u32>(from + ((end - 1) << 3)) as usize) << 1), 4095)
  let different = 0
  for (let i: usize = 0; i < end; i++)
    different += (i == 0 || load<u32>(from + (i << 3), 4) != load<u32>(from + ((i - 1) << 3), 4)) as i32
  const areFew = different <= most
  let made = 0
  let since: usize = 0
  let left = end
  for (let i: usize = 0; i < end; i++) {
    const pair = from + (i << 3)
    const row = load<u32>(pair) as usize
    const value = load<f32>(x + (row << 2))
    if (i == 0) {
      store<f32>(lowest, value)
    } else if (load<u32>(pair, 4) != load<u32>(pair - 8, 4) && (areFew || (i - since) * ((most - made) as usize) >= left)) {
      left -= i - since
      since = i
      made++
      store<f32>(lowest + ((made as usize) << 2), value)
    }
    store<f32>(highest + ((made as usize) << 2), value)
    store<u16>(codes + (row << 1), made as u16)
  }
  const found = end == 0 ? 0 : made + 1
  return end == count ? found : ~found
}
