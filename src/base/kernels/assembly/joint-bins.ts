// Joins columns of bins into one column of codes, and adds the sums of the codes to those of the bins. See base/kernels/joint-bins.ts.

/**
 * Gives each combination of a row's code and its bin a new code. Returns their number, and lists 256 * code + bin for each in `combinations`.
 * If there are more than 256, it returns 0 and keeps the codes. `table` has room for 65536 numbers of two bytes.
 */
export function joinBins(codes: usize, width: usize, column: usize, count: usize, table: usize, combinations: usize): u32 {
  memory.fill(table, 0, 1 << 17)
  const end = codes + count * width
  let found: u32 = 0
  for (let code = codes, bin = column; code < end; code += width, bin++) {
    const both = ((load<u8>(code) as u32) << 8) | load<u8>(bin)
    if (load<u16>(table + (both << 1)) != 0) continue
    if (found == 256) return 0
    store<u32>(combinations + (found << 2), both)
    store<u16>(table + (both << 1), ++found)
  }
  for (let code = codes, bin = column; code < end; code += width, bin++) {
    store<u8>(code, load<u16>(table + ((((load<u8>(code) as u32) << 8) | load<u8>(bin)) << 1)) - 1)
  }
  return found
}

/** into[to] += from[at] for histograms of pairs, and for each of the `count` links 65536 * to + at. */
export function spreadSums(from: usize, links: usize, count: usize, into: usize): void {
  for (const end = links + (count << 2); links < end; links += 4) {
    const to = into + ((load<u16>(links, 2) as usize) << 3)
    store<i64>(to, load<i64>(to) + load<i64>(from + ((load<u16>(links) as usize) << 3)))
  }
}
