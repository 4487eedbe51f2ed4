// Loose paths share too little to be worth an FP-tree. They stay encoded as in fp-paths.ts, and each rank lists the addresses at which it occurs.
// A list is named by the end of its newest chunk. A chunk has 128 aligned bytes, and starts with the end of the chunk before it.

export const EMPTY_LIST: usize = 128

// Writes a value for each of n bytes: the rank that ends there, −1 at the end of a path, or −2 within a rank. Returns `into`.
export function decodePaths(bytes: usize, n: usize, into: usize): usize {
  for (let rank = -1, shift = 0, end = bytes + n; bytes < end; bytes++, into += 4) {
    const byte: i32 = load<i8>(bytes)
    const continues = byte >> 7
    rank = (rank + ((byte & 127) << shift)) | -i32(byte == 0)
    shift = (shift + 7) & continues
    store<i32>(into, (rank | continues) + continues)
  }
  return into - 4 * n
}

// Decodes n bytes into `ranks`, and adds them to their lists, unless a list is 0. New chunks lie below `chunk`, and the lowest is returned.
export function listLoose(bytes: usize, n: usize, ranks: usize, lists: usize, chunk: usize): usize {
  decodePaths(bytes, n, ranks)
  for (let first: usize = 0; first < n; first += 64) {
    let wanted: u64 = 0
    for (let at = min(first + 64, n); at-- > first; ) wanted = 2 * wanted + u64(load<usize>(lists + 4 * load<usize>(ranks + 4 * at)) != 0)
    for (; wanted != 0; wanted &= wanted - 1) {
      const at = first + usize(ctz(wanted))
      const list = lists + 4 * load<usize>(ranks + 4 * at)
      if (load<usize>(list) % 128 == 0) {
        store<usize>((chunk -= 128), load<usize>(list))
        store<usize>(list, chunk + 4)
      }
      store<usize>(load<usize>(list), bytes + at)
      store<usize>(list, load<usize>(list) + 4)
    }
  }
  return chunk
}

// Copies the prefix before each address of a list as a path. The copies end at `to`, and their start is returned. It may write 16 bytes more.
export function copyLoose(list: usize, to: usize): usize {
  for (; list != EMPTY_LIST; list = load<usize>(list))
    for (list -= 4; list % 128 != 0; list -= 4) {
      store<u8>(--to, 0)
      for (let from = load<usize>(list) - 16, length = 16; length == 16; from -= 16, to -= length) {
        v128.store(to - 16, v128.load(from))
        length = clz(i8x16.bitmask(i8x16.eq(v128.load(from), i8x16.splat(0)))) - 16
      }
    }
  return to
}
