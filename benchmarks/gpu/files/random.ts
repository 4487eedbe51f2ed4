/** Returns a number from 0 to below 1. */
export type Rng = () => number

/** A xorshift generator, which fills hundreds of megabytes in a second. */
export function seeded(seed: number): Rng {
  let state = Math.imul(seed, 0x9e3779b1) | 1
  return () => {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    return (state >>> 0) / 2 ** 32
  }
}

export const below = (limit: number, rng: Rng): number => Math.floor(limit * rng())

/** Like {@link below}, but small values are far more frequent, as among words and clicks. */
export const skewedBelow = (limit: number, rng: Rng): number => Math.floor(limit * rng() ** 4)

export function randomBytes(length: number, rng: Rng): Uint8Array {
  const words = new Uint32Array(Math.ceil(length / 4))
  for (let at = 0; at < words.length; at++) words[at] = rng() * 2 ** 32
  return new Uint8Array(words.buffer, 0, length)
}
