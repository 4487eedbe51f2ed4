/** The lengths of rows of tokens that are filled with a padding token. */

/** The number of tokens in row `row` of `tokens`, up to the last one that is not padding. */
export function textLength(tokens: ArrayLike<number>, row: number, width: number, padding: number): number {
  let length = width
  while (length > 0 && tokens[row * width + length - 1] === padding) length--
  return length
}

/** The {@link textLength} of every row. */
export function textLengths(tokens: ArrayLike<number>, width: number, padding: number): Int32Array {
  return new Int32Array(tokens.length / width).map((_, row) => textLength(tokens, row, width, padding))
}

/** Rounds a length up to one of few: 8, 16, … 64, and then four for each doubling. Each one needs its own compiled graph. */
export function roundedLength(length: number): number {
  const step = Math.max(8, 2 ** Math.floor(Math.log2(Math.max(1, length - 1))) / 4)
  return Math.max(1, Math.ceil(length / step)) * step
}
