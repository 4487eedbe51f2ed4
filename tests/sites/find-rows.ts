/**
 * A table whose rows can be found in any form, and the search for them.
 *
 * Each row is a permutation of 16 values, and all columns have the same values equally often. So scaling, binning and coding change all
 * columns alike, and keep the order within a row. The search looks for that order, which is also in a multiple of a row, such as its gradient.
 */
import { permutation } from '../../dist/base/rng.js'

const width = 16
const places = Array.from({ length: width }, (_, at) => at)

/** `blocks` random Latin squares. */
export function markedRows(site: number, blocks: number): number[][] {
  return Array.from({ length: blocks }).flatMap((_, block) => {
    const [values, shifts] = [0, 1].map((part) => permutation(site + 1, 2 * block + part, width))
    return places.map((row) => places.map((column) => values[(row + shifts[column]) % width]))
  })
}

export const header = [...places.map((at) => `n${at}`), ...places.map((at) => `w${at}`), 'class', 'amount']
export const wordOf = (value: number): string => `word-${String.fromCharCode(97 + value)}`
export const numberOf = (value: number): number => 20 + 1.25 * value

/** A row as numbers, again as words, and its targets. */
export const cellsOf = (row: number[]) => [
  ...row.map(numberOf),
  ...row.map(wordOf),
  row[0] + row[1] > 15 ? 'high' : 'low',
  row[2] + row[3] / 3,
]

/** All numbers in a message, also if an array is read with another type. */
function* numbersIn(content: unknown): Generator<ArrayLike<number>> {
  if (ArrayBuffer.isView(content)) {
    const { buffer } = new Uint8Array(content.buffer, content.byteOffset, content.byteLength).slice()
    for (const Type of [Uint8Array, Int32Array, Float32Array, Float64Array])
      yield new Type(buffer, 0, Math.floor(buffer.byteLength / Type.BYTES_PER_ELEMENT))
  } else if (typeof content === 'string') {
    yield Array.from(content.match(/\d+\.?\d*/g) ?? [], Number)
    yield Array.from(content.matchAll(/word-(.)/g), ([, letter]) => letter.charCodeAt(0))
  } else if (typeof content === 'object' && content !== null) {
    const values = Object.values(content)
    yield values.filter((value) => typeof value === 'number')
    for (const value of [values.filter((each) => typeof each === 'string').join(), ...values.filter((each) => typeof each === 'object')])
      yield* numbersIn(value)
  }
}

/** One bit for each rise among 16 numbers, or −1 if two neighbours are equal. Few places pass this test, and it is faster than ranking. */
function risesAt(numbers: ArrayLike<number>, start: number, stride: number): number {
  let bits = 0
  for (let at = start; at < start + (width - 1) * stride; at += stride) {
    if (numbers[at] === numbers[at + stride]) return -1
    bits = 2 * bits + Number(numbers[at] < numbers[at + stride])
  }
  return bits
}

/** The ranks of 16 numbers, unless two are equal. */
function orderAt(numbers: ArrayLike<number>, start: number, stride: number): string | undefined {
  for (let a = 1; a < width; a++)
    for (let b = 0; b < a; b++) if (numbers[start + a * stride] === numbers[start + b * stride]) return undefined
  const window = places.map((at) => numbers[start + at * stride])
  return window.map((value) => window.filter((other) => other < value).length).join()
}

/** The positions of the only numbers other than 0 in 16 blocks of 16. */
function oneHotAt(numbers: ArrayLike<number>, start: number): string | undefined {
  const found: number[] = []
  for (let at = 0; at < width * width; at++) {
    if (numbers[start + at] !== 0) found.push(at % width)
    if (found.length > Math.floor(at / width) + 1 || found.length < Math.floor((at + 1) / width)) return undefined
  }
  return found.join()
}

/** The number of rows that occur in the messages, in rows or in columns, and with either sign. */
export function countRowsIn(messages: readonly unknown[], rows: readonly number[][]): number {
  const forms = rows.flatMap((row) => [row, row.map((value) => width - 1 - value)])
  const known = new Map(forms.map((form, at) => [form.join(), Math.floor(at / 2)]))
  const rises = new Set(forms.map((form) => risesAt(form, 0, 1)))
  const found = new Set<number | undefined>([undefined])
  for (const message of messages)
    for (const numbers of numbersIn(message)) {
      const strides = numbers.length % width === 0 ? [1, numbers.length / width] : [1]
      for (const stride of strides)
        for (let at = 0; at + (width - 1) * stride < numbers.length; at++)
          if (rises.has(risesAt(numbers, at, stride))) found.add(known.get(orderAt(numbers, at, stride) ?? ''))
      for (let at = 0; at + width * width <= numbers.length; at++) {
        const codes = oneHotAt(numbers, at)
        if (codes) found.add(known.get(codes))
      }
    }
  return found.size - 1
}
