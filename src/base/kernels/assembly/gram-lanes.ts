// Eight linear models of n-grams at once. Each n-gram has a row of eight float64 weights in `table`, which fills one cache line.

/** Adds the rows of some n-grams to the eight `sums`. */
export function sumGramLanes(table: usize, grams: usize, count: usize, sums: usize): void {
  let a = v128.load(sums)
  let b = v128.load(sums, 16)
  let c = v128.load(sums, 32)
  let d = v128.load(sums, 48)
  for (const end = grams + (count << 2); grams < end; grams += 4) {
    const row = table + (load<u32>(grams) << 6)
    a = f64x2.add(a, v128.load(row))
    b = f64x2.add(b, v128.load(row, 16))
    c = f64x2.add(c, v128.load(row, 32))
    d = f64x2.add(d, v128.load(row, 48))
  }
  v128.store(sums, a)
  v128.store(sums, b, 16)
  v128.store(sums, c, 32)
  v128.store(sums, d, 48)
}

/** Adds the eight `factors`, times the last weight of its row, to the row of each n-gram. */
export function addGramLanes(table: usize, grams: usize, count: usize, factors: usize): void {
  const a = v128.load(factors)
  const b = v128.load(factors, 16)
  const c = v128.load(factors, 32)
  const d = v128.load(factors, 48)
  for (const end = grams + (count << 2); grams < end; grams += 4) {
    const row = table + (load<u32>(grams) << 6)
    const last = v128.load64_splat(row, 56)
    v128.store(row, f64x2.add(v128.load(row), f64x2.mul(a, last)))
    v128.store(row, f64x2.add(v128.load(row, 16), f64x2.mul(b, last)), 16)
    v128.store(row, f64x2.add(v128.load(row, 32), f64x2.mul(c, last)), 32)
    v128.store(row, f64x2.add(v128.load(row, 48), f64x2.mul(d, last)), 48)
  }
}
