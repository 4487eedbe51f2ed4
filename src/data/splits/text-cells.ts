/** The cell that stands for the number of a kept text. From 2²⁴ on, float32 lacks some integers, so the cells are its following values. */
const exact = 2 ** 24
const float = Float32Array.of(exact)
const bits = new Int32Array(float.buffer)
const shift = bits[0] - exact

/** The cell of this number would be infinite. */
export const mostKeptTexts = 0x7f800000 - shift

export function cellOfText(number: number): number {
  if (!(number > exact)) return number
  bits[0] = number + shift
  return float[0]
}

export function numberOfText(cell: number): number {
  if (!(cell > exact)) return cell
  float[0] = cell
  return bits[0] - shift
}
