/**
 * Tail probabilities and quantiles of common distributions.
 * @see Abramowitz and Stegun, Handbook of Mathematical Functions, 1964: 6.1.41, 6.5.29, 6.5.31 and 26.5.8
 */

/** The logarithm of the gamma function, for x above 0. */
function logGamma(x: number): number {
  let product = 1
  let z = x
  for (; z < 15; z++) product *= z
  const w = 1 / (z * z)
  const series = (1 / 12 - w * (1 / 360 - w * (1 / 1260 - w * (1 / 1680 - w / 1188)))) / z
  return (z - 0.5) * Math.log(z) - z + 0.5 * Math.log(2 * Math.PI) + series - Math.log(product)
}

/** Evaluates first + a(1) / (b(1) + a(2) / (b(2) + …)) by Lentz's method. */
function continuedFraction(first: number, a: (n: number) => number, b: (n: number) => number): number {
  const tiny = 1e-300
  let [value, c, d] = [first, first, 0]
  for (let n = 1; n < 100_000; n++) {
    const above = a(n)
    const below = b(n)
    d = 1 / (below + above * d || tiny)
    c = below + above / c || tiny
    value *= c * d
    if (Math.abs(c * d - 1) < 1e-15) break
  }
  return value
}

/** The probability that a χ² variable with `freedom` degrees of freedom exceeds `value`. */
export function chiSquareTail(value: number, freedom: number): number {
  if (!(value > 0)) return Number.isNaN(value) ? value : 1
  const [a, x] = [freedom / 2, value / 2]
  const factor = Math.exp(a * Math.log(x) - x - logGamma(a))
  if (x >= a + 1) {
    const above = (n: number): number => -n * (n - a)
    return factor / continuedFraction(x + 1 - a, above, (n) => x + 2 * n + 1 - a)
  }
  let sum = 0
  for (let n = 1, term = 1 / a; term > 1e-17 * sum; term *= x / (a + n++)) sum += term
  return 1 - factor * sum
}

/** The regularised incomplete beta function. @param rest - 1 − x, which the caller knows more precisely */
function incompleteBeta(a: number, b: number, x: number, rest: number): number {
  if (x > (a + 1) / (a + b + 2) && rest < (b + 1) / (a + b + 2)) return 1 - incompleteBeta(b, a, rest, x)
  const factor = Math.exp(a * Math.log(x) + b * Math.log(rest) + logGamma(a + b) - logGamma(a) - logGamma(b)) / a
  const above = (n: number): number => {
    const m = n >> 1
    return (x * (n % 2 === 0 ? m * (b - m) : -(a + m) * (a + b + m))) / ((a + n - 1) * (a + n))
  }
  return factor / continuedFraction(1, above, () => 1)
}

/** The probability that an F variable with these degrees of freedom exceeds `value`. */
export function fTail(value: number, between: number, within: number): number {
  if (!(value > 0)) return Number.isNaN(value) ? value : 1
  const total = within + between * value
  return total === Number.POSITIVE_INFINITY ? 0 : incompleteBeta(within / 2, between / 2, within / total, (between * value) / total)
}

/** The value that a standard normal variable stays below with probability `share`. */
export function normalQuantile(share: number): number {
  const bothTails = 2 * Math.min(share, 1 - share)
  let [low, high] = [0, 40]
  for (let i = 0; i < 60; i++) {
    const middle = (low + high) / 2
    if (chiSquareTail(middle * middle, 1) > bothTails) low = middle
    else high = middle
  }
  return share < 0.5 ? -low : low
}

/** The derivative of the logarithm of the gamma function, for x above 0. */
export function digamma(x: number): number {
  let sum = 0
  let z = x
  for (; z < 15; z++) sum -= 1 / z
  const w = 1 / (z * z)
  return sum + Math.log(z) - 0.5 / z - w * (1 / 12 - w * (1 / 120 - w * (1 / 252 - w / 240)))
}
