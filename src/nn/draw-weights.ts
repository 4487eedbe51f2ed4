/** Fills large float32 arrays with the values of `u` and `z` in rng.ts, to the last bit, but several times as fast. */
import { forEachWords } from '../data/generators/bulk.ts'
import { u, z } from '../base/rng.ts'

/** For fewer values, setting up the kernel takes longer than it saves. */
const manyValues = 16_384
const unit = 2 ** -32

/** values[j] = limit · (2 · u(seed, stream, row, j) − 1), at least for j ≥ first. */
export function drawUniforms(seed: number, stream: number, row: number, limit: number, values: Float32Array, first = 0): void {
  const scale = (words: Uint32Array, start: number): void => {
    for (let i = 0; i < words.length; i++) values[start + i] = limit * (2 * (((words[i] as number) + 0.5) * unit) - 1)
  }
  if (values.length < manyValues) for (let j = first; j < values.length; j++) values[j] = limit * (2 * u(seed, stream, row, j) - 1)
  else forEachWords(seed, stream, row, values.length, scale, first)
}

/** values[j] = std · z(seed, stream, row, j), at least for j ≥ first. */
export function drawNormals(seed: number, stream: number, row: number, std: number, values: Float32Array, first = 0): void {
  const exact = (j: number): number => std * z(seed, stream, row, j)
  const paired = values.length < manyValues ? 0 : values.length - (values.length % 2)
  if (paired > 0) forEachWords(seed, stream, row, paired, (words, start) => boxMuller(words, std, values, start, exact), first)
  for (let j = paired; j < values.length; j++) values[j] = exact(j)
}

/** The high bits of a word select one of these sectors of the circle, and the low bits an angle within it. */
const [sectorBits, angleBits] = [10, 22]
/** The cosine and sine at the start of each sector. */
let sectors: Float64Array | undefined
/** A bound for the difference from `Math.cos` and `Math.sin`. Rounding and the end of the series add up to less than 2e-15. */
const tolerance = 1e-14

/**
 * `Math.cos` and `Math.sin` would take most of the time, so this function uses a table and a short series. If the difference could change
 * the rounding to float32, which is rare, it calls `exact`.
 */
function boxMuller(words: Uint32Array, std: number, values: Float32Array, start: number, exact: (j: number) => number): void {
  sectors ??= Float64Array.from({ length: 2 << sectorBits }, (_, i) =>
    (i % 2 ? Math.sin : Math.cos)((2 * Math.PI * (i >> 1)) / 2 ** sectorBits),
  )
  const table = sectors
  for (let i = 0; i < words.length; i += 2) {
    const radius = std * Math.sqrt(-2 * Math.log(((words[i] as number) + 0.5) * unit))
    const word = words[i + 1] as number
    const at = 2 * (word >>> angleBits)
    const angle = 2 * Math.PI * unit * ((word & ((1 << angleBits) - 1)) + 0.5)
    const square = angle * angle
    const cos = 1 - square * (1 / 2 - square * (1 / 24))
    const sin = angle * (1 - square * (1 / 6 - square * (1 / 120)))
    const x = radius * ((table[at] as number) * cos - (table[at + 1] as number) * sin)
    const y = radius * ((table[at + 1] as number) * cos + (table[at] as number) * sin)
    const error = radius * tolerance
    const j = start + i
    values[j] = Math.fround(x - error) === Math.fround(x + error) ? x : exact(j)
    values[j + 1] = Math.fround(y - error) === Math.fround(y + error) ? y : exact(j + 1)
  }
}
