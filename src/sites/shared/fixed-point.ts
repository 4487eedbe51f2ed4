/**
 * Terms as wide integers in two's complement, lowest word first. Masks then cancel exactly, and a total does not depend on the order of
 * its terms. An int32 takes one word, a float32 two (steps of 2⁻³⁶), and a float64 eight (steps of 2⁻⁸⁰).
 */
import { DivergedError } from '../../base/errors.ts'

export type Summed = Int32Array<ArrayBuffer> | Float32Array<ArrayBuffer> | Float64Array<ArrayBuffer>
export type SummedType = keyof typeof forms

const forms = {
  int32: { Type: Int32Array, words: 1, unit: 1 },
  float32: { Type: Float32Array, words: 2, unit: 2 ** 36 },
  float64: { Type: Float64Array, words: 8, unit: 2 ** 80 },
} as const

const base = 2 ** 32

export const summedTypeOf = (values: Summed): SummedType =>
  values instanceof Float64Array ? 'float64' : values instanceof Float32Array ? 'float32' : 'int32'

/** The number of words of one element. */
export const wordsPer = (dtype: SummedType): number => forms[dtype].words

/** @throws {DivergedError} if a value is NaN, or so large that the sum of `sites` terms could overflow */
export function toWords(values: Summed, sites: number): Uint32Array<ArrayBuffer> {
  const { words, unit } = forms[summedTypeOf(values)]
  if (words === 1) return new Uint32Array(values)
  const all = new Uint32Array(values.length * words)
  const limit = base ** words / 2 / sites
  for (let i = 0, at = 0; i < values.length; i++, at += words) {
    let rest = Math.round(Math.abs(values[i]!) * unit)
    if (!(rest < limit))
      throw new DivergedError('a term is NaN or too large for a masked sum (lower the learning rate, or scale the columns)')
    for (let k = at; rest > 0; k++) {
      const high = Math.floor(rest / base)
      all[k] = rest - high * base
      rest = high
    }
    if (values[i]! < 0) negate(all, at, words)
  }
  return all
}

/** Reverses {@link toWords}, and overwrites `all`. */
export function fromWords(all: Uint32Array, dtype: SummedType): Summed {
  const { Type, words, unit } = forms[dtype]
  if (words === 1) return new Int32Array(all)
  const values = new Type(all.length / words)
  for (let i = 0, at = 0; i < values.length; i++, at += words) {
    const sign = all[at + words - 1]! >= 2 ** 31 ? -1 : 1
    if (sign < 0) negate(all, at, words)
    let sum = 0
    for (let k = at + words - 1; k >= at; k--) sum = sum * base + all[k]!
    values[i] = (sign * sum) / unit
  }
  return values
}

/** into += sign · other, modulo the width of an element. */
export function addWords(into: Uint32Array, other: Uint32Array, dtype: SummedType, sign: 1 | -1): void {
  const { words } = forms[dtype]
  if (words === 1) {
    for (let at = 0; at < into.length; at++) into[at] = into[at]! + Math.imul(sign, other[at]!)
    return
  }
  for (let at = 0; at < into.length; at += words)
    for (let k = at, carry = 0; k < at + words; k++) {
      const sum = into[k]! + sign * other[k]! + carry
      into[k] = sum
      carry = Math.floor(sum / base)
    }
}

function negate(all: Uint32Array, at: number, words: number): void {
  for (let k = at, carry = 1; k < at + words; k++) {
    all[k] = ~all[k]! + carry
    if (all[k] !== 0) carry = 0
  }
}
