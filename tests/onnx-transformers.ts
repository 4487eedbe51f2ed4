/** The tiny exports of transformers in tests/golden/onnx-transformers/, and PyTorch's outputs for three rows. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

interface Case {
  readonly name: string
  /** Whether the file has the dynamic dimension `sequence`. */
  readonly isFree: boolean
  readonly inputs: Readonly<Record<string, number[]>>
  readonly output: number[]
}

const folder = new URL('golden/onnx-transformers/', import.meta.url)

export const cases = JSON.parse(readFileSync(new URL('cases.json', folder), 'utf8')) as readonly Case[]
export const caseOf = (name: string): Case => cases.find((each) => each.name === name)!
export const fileOf = (name: string): string => fileURLToPath(new URL(`${name}.onnx`, folder))

/** The largest difference. It is infinite if the lengths differ. */
export function distance(a: ArrayLike<number>, b: ArrayLike<number>): number {
  return a.length === b.length ? Math.max(...Array.from(a, (value, i) => Math.abs(value - b[i]!))) : Number.POSITIVE_INFINITY
}
