/** The value of the bits of a float16. */
export function ofHalf(bits: number): number {
  const [sign, exponent, fraction] = [bits >> 15 ? -1 : 1, (bits >> 10) & 31, bits & 1023]
  if (exponent === 31) return fraction ? Number.NaN : sign * Number.POSITIVE_INFINITY
  return sign * (exponent ? 1024 + fraction : 2 * fraction) * 2 ** (exponent - 25)
}

/** The shortest number that rounds to these bits, so that 0.09998 finds the category `0.1`. */
export function shortestOfHalf(bits: number): number {
  const value = ofHalf(bits)
  if (Number.isInteger(value)) return value
  const spacing = Math.abs(ofHalf(bits ^ 1) - value)
  return [1, 2, 3, 4].map((digits) => Number(value.toPrecision(digits))).find((short) => Math.abs(short - value) < spacing / 2) ?? value
}
