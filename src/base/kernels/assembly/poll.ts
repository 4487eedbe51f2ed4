// Polls `count` counters, `stride` bytes apart, until all have reached `least`. Returns false if that takes more than `polls` further reads.
export function pollCounters(first: usize, stride: usize, count: usize, least: i32, polls: i32): bool {
  for (const end = first + count * stride; first < end; first += stride) {
    while (atomic.load<i32>(first) - least < 0) if (polls-- <= 0) return false
  }
  return true
}
