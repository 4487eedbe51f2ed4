// Snappy decompression: literals, and copies of earlier output (Google, Snappy compressed format description, 2011).

/** Decompresses the bytes from `at` to `end`. Returns false unless they give `length` bytes. May write 16 bytes past the end. */
export function unpackSnappy(at: usize, end: usize, into: usize, length: u32): bool {
  const start = into
  const limit = into + length
  // Skip the uncompressed length, which the caller knows.
  while (at < end && load<u8>(at++) > 127) {}
  while (at < end) {
    const tag = load<u8>(at++) as u32
    if ((tag & 3) == 0) {
      let count: usize = tag >> 2
      if (count >= 60) {
        const bytes = (count - 59) as u32
        count = load<u32>(at) & (u32.MAX_VALUE >> ((4 - bytes) << 3))
        at += bytes
      }
      count++
      if (at > end || count > limit - into || count > end - at) return false
      // memory.copy is much slower on shared memory.
      v128.store(into, v128.load(at))
      for (let i: usize = 16; i < count; i += 16) v128.store(into + i, v128.load(at + i))
      at += count
      into += count
      continue
    }
    let count = (tag >> 2) + 1
    let distance: u32
    if ((tag & 3) == 1) {
      count = ((tag >> 2) & 7) + 4
      distance = ((tag >> 5) << 8) | (load<u8>(at++) as u32)
    } else if ((tag & 3) == 2) {
      distance = load<u16>(at) as u32
      at += 2
    } else {
      distance = load<u32>(at)
      at += 4
    }
    if (distance == 0 || start + distance > into || into + count > limit) return false
    const last = into + count
    if (distance >= min<u32>(count, 16)) for (; into < last; into += 16) v128.store(into, v128.load(into - distance))
    else for (; into < last; into++) store<u8>(into, load<u8>(into - distance))
    into = last
  }
  return into == limit
}
