// The row weights of AdaBoost. Every worker repeats these loops, so they avoid branches that depend on the class of a row.

/** Sets `off` to 1 for the rows that a stump misclassifies, and returns their weight. It predicts `left` for the codes up to `lastLeft`. */
export function stumpError(codes: usize, lastLeft: i32, left: i32, right: i32, targets: usize, w: usize, off: usize, n: usize): f64 {
  let error: f64 = 0
  for (const end = w + (n << 3); w < end; w += 8, off += 8, codes += 2, targets += 4) {
    const predicted = left ^ ((left ^ right) & ((lastLeft - (load<u16>(codes) as i32)) >> 31))
    const loss = reinterpret<f64>(-((predicted != load<i32>(targets)) as i64) & reinterpret<i64>(1.0))
    store<f64>(off, loss)
    error += load<f64>(w) * loss
  }
  return error
}

/** Multiplies the weights of the rows whose `off` is 1, and divides all by their sum. A positive weight stays at least 2^-52. */
export function raiseWrong(w: usize, off: usize, n: usize, factor: f64): void {
  const one = reinterpret<u64>(1.0)
  const end = w + (n << 3)
  let sum: f64 = 0
  for (let at = w; at < end; at += 8, off += 8) {
    if (!(load<f64>(at) > 0)) continue
    const weight = load<f64>(at) * reinterpret<f64>(one + ((load<u64>(off) == one) as u64) * (reinterpret<u64>(factor) - one))
    store<f64>(at, weight)
    sum += weight
  }
  for (; w < end; w += 8) if (load<f64>(w) > 0) store<f64>(w, max(load<f64>(w) / sum, f64.EPSILON))
}
