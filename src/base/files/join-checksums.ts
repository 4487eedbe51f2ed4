/** The polynomial of CRC-32. The highest bit stands for x⁰. */
const polynomial = 0xedb88320

/** The product of two polynomials, modulo that of CRC-32. */
function times(a: number, b: number): number {
  let product = 0
  for (let rest = a | 0, term = b; rest !== 0; rest <<= 1, term = (term >>> 1) ^ (term & 1 ? polynomial : 0)) if (rest < 0) product ^= term
  return product
}

/** The CRC-32 of two consecutive pieces. Each byte of the second one multiplies the checksum of the first by x⁸. */
export function joinChecksums(first: number, second: number, secondBytes: number): number {
  let shifted = first
  for (let rest = secondBytes, power = 2 ** 23; rest > 0; rest = Math.floor(rest / 2), power = times(power, power))
    if (rest % 2 === 1) shifted = times(shifted, power)
  return (shifted ^ second) >>> 0
}
