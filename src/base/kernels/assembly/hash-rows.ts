/** Mixes one float64 of each row into its hash. Both zeros count as equal, and so do all NaNs. */
export function hashColumn(at: usize, rowBytes: usize, hashes: usize, rows: usize): void {
  for (const end = hashes + (rows << 2); hashes < end; hashes += 4, at += rowBytes) {
    const value = load<f64>(at)
    const bits = select<u64>(reinterpret<u64>(value + 0), 1, value === value)
    // Small integers differ only in their highest bits, which a product would not spread.
    const product = (bits ^ (bits >> 32) ^ <u64>load<u32>(hashes)) * 0x9e3779b97f4a7c15
    store<u32>(hashes, <u32>(product >> 32))
  }
}
