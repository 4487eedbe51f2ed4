// Converts baskets to the paths of fp-growth.ts. A path is encoded as the differences of its ranks, starting at −1, and ends with a 0.
// A difference has seven bits in each byte, and the eighth bit says that more follow.

@unmanaged
class Prefix {
  start: usize
  end: usize
  // The previous prefix of the same group, or 0.
  earlier: usize
}

// Whether n float32 values are all above 0.
export function arePositive(values: usize, n: usize): bool {
  for (; n >= 4 && i32x4.all_true(f32x4.gt(v128.load(values), f32x4.splat(0))); n -= 4) values += 16
  for (; n > 0 && load<f32>(values) > 0; n--) values += 4
  return n == 0
}

// Adds 1 to the count of each of n items.
export function tallyItems(items: usize, n: usize, counts: usize): void {
  for (const end = items + 4 * n; items < end; items += 4) {
    const count = counts + 4 * load<usize>(items)
    store<i32>(count, load<i32>(count) + 1)
  }
}

// Sorts different values by counting the smaller ones, which needs no branches. It overwrites four values after them.
function sortInto(values: usize, end: usize, sorted: usize): void {
  v128.store(end, i32x4.splat(i32.MAX_VALUE))
  for (let at = values; at < end; at += 16) {
    const four = v128.load(at)
    let smaller = i32x4.splat(0)
    for (let other = values; other < end; other += 4) smaller = i32x4.sub(smaller, i32x4.lt_s(v128.load32_splat(other), four))
    v128.store32_lane(sorted + 4 * i32x4.extract_lane(smaller, 0), four, 0)
    v128.store32_lane(sorted + 4 * i32x4.extract_lane(smaller, 1), four, 1)
    v128.store32_lane(sorted + 4 * i32x4.extract_lane(smaller, 2), four, 2)
    v128.store32_lane(sorted + 4 * i32x4.extract_lane(smaller, 3), four, 3)
  }
}

// Encodes baskets into `bytes`, and lists each group's prefixes in `free`, with the address of its last one in `lasts`.
// scratch: 2·size + 5 values, for `size` ranks.
export function encodePaths(
  baskets: usize, size: usize, groups: u32, starts: usize, items: usize, rankOf: usize, lasts: usize, bytes: usize, free: usize, scratch: usize,
): void {
  const sorted = scratch + 4 * (size + 4)
  memory.fill(lasts, 0, 4 * groups)
  for (; baskets > 0; baskets--, starts += 4) {
    let end = scratch
    for (const stop = items + 4 * (load<i32>(starts, 4) - load<i32>(starts)); items < stop; items += 4) {
      const rank = load<i32>(rankOf + 4 * load<i32>(items))
      store<i32>(end, rank)
      end += 4 * usize(rank >= 0)
    }
    sortInto(scratch, end, sorted)
    for (let at: usize = 0, before = -1, start = bytes, firstOwn = free; at < end - scratch; at += 4) {
      const rank = load<i32>(sorted + at)
      let step = rank - before
      for (; step > 127; step >>= 7) store<u8>(bytes++, step | 128)
      store<u8>(bytes++, step)
      before = rank
      // A single item adds nothing to the counts of longer sets.
      if (at == 0) continue
      const last = lasts + 4 * (u32(rank) % groups)
      // The group keeps a new prefix only if it has none from this basket.
      const isNew = load<usize>(last) < firstOwn
      changetype<Prefix>(free).start = start
      changetype<Prefix>(free).earlier = load<usize>(last)
      store<usize>(last, select(free, load<usize>(last), isNew))
      load<Prefix>(last).end = bytes
      free += offsetof<Prefix>() * usize(isNew)
    }
  }
}

// Copies a list of prefixes as paths, and returns their bytes. It may write 16 bytes more.
export function copyPrefixes(last: usize, into: usize): usize {
  let to = into
  for (; last != 0; last = changetype<Prefix>(last).earlier) {
    const prefix = changetype<Prefix>(last)
    for (let at = prefix.start; at < prefix.end; at += 16) v128.store(to + at - prefix.start, v128.load(at))
    to += prefix.end - prefix.start
    store<u8>(to++, 0)
  }
  return to - into
}

// Sorts the n sets of `order` into `next` by one of their items, and keeps the order of ties. places: `width` + 1 values.
export function sortSetsBy(items: usize, setBytes: usize, n: usize, width: usize, order: usize, next: usize, places: usize): void {
  memory.fill(places, 0, 4 * width + 4)
  for (let set: usize = 0; set < n; set++) tallyItems(items + set * setBytes, 1, places + 4)
  for (let at = places; at < places + 4 * width; at += 4) store<i32>(at, load<i32>(at) + load<i32>(at, 4), 4)
  for (; n > 0; n--, order += 4) {
    const place = places + 4 * load<usize>(items + load<usize>(order) * setBytes)
    store<i32>(next + 4 * load<usize>(place), load<i32>(order))
    store<i32>(place, load<i32>(place) + 1)
  }
}
