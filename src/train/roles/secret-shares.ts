/** Secret sharing. The random numbers come from the operating system, because anyone who knows a seed could recover the secrets. */
import { randomBytes, randomFillSync } from 'node:crypto'
import { ConfigError } from '../../errors.ts'
import type { Site, Task } from './role.ts'
import { defineMessages } from './typed-messages.ts'

const messages = defineMessages({ share: { words: 'uint64[]' }, total: { words: 'uint64[]' } }, 501)

/** Values are rounded to multiples of 1 / scale, so their sums are exact. */
const scale = 2 ** 16

/**
 * Like `site.sum`, but no worker sees the values of another. Each worker splits its values into random shares that add up to them modulo
 * 2⁶⁴, and sends one share to each worker. The workers then exchange only the totals of their shares. Values are rounded to 2⁻¹⁶.
 * @throws {ConfigError} for a value beyond ±2⁴⁷ / workers, or if the workers' arrays differ in length
 */
export function* secretSum(site: Site, values: Float64Array): Task {
  const { send, receive } = messages.on(site)
  const others = Array.from({ length: site.worldSize }, (_, rank) => rank).filter((rank) => rank !== site.rank)
  const limit = 2 ** 47 / site.worldSize
  const own = BigUint64Array.from(values, (value) => {
    if (Math.abs(value) < limit) return BigInt(Math.round(value * scale))
    throw new ConfigError(
      `secretSum: a value is out of range — expected less than ±${Math.floor(limit)}, got ${value} (scale the values down)`,
    )
  })
  const add = (words: BigUint64Array, sign: bigint): void => {
    if (words.length !== own.length)
      throw new ConfigError(`secretSum: the workers' arrays differ in length — expected ${own.length} values, got ${words.length}`)
    for (const [i, word] of words.entries()) own[i] = (own[i] as bigint) + sign * word
  }
  for (const to of others) {
    const words = randomFillSync(new BigUint64Array(own.length))
    add(words, -1n)
    yield* send(to, 'share', { words })
  }
  for (const from of others) add((yield* receive('share', from)).words, 1n)
  for (const to of others) yield* send(to, 'total', { words: own })
  for (const from of others) add((yield* receive('total', from)).words, 1n)
  for (const [i, word] of own.entries()) values[i] = Number(BigInt.asIntN(64, word)) / scale
}

/**
 * Splits a secret into one share per holder. Any `threshold` shares recover it, and fewer reveal nothing: each byte is the value at 0 of
 * a random polynomial over GF(2⁸).
 * @param holders - Different integers from 1 to 255
 * @see Shamir, How to share a secret, Communications of the ACM 22, 1979
 */
export function splitSecret(secret: Uint8Array, holders: readonly number[], threshold: number): Map<number, Uint8Array> {
  if (new Set(holders.filter((x) => Number.isInteger(x) && x >= 1 && x <= 255)).size < holders.length)
    throw new ConfigError(`splitSecret: invalid holders — expected different integers from 1 to 255, got ${holders.join(', ')}`)
  if (!(Number.isInteger(threshold) && threshold >= 1 && threshold <= holders.length))
    throw new ConfigError(`splitSecret: invalid threshold — expected 1 to ${holders.length}, got ${threshold}`)
  const coefficients = Array.from({ length: threshold - 1 }, () => randomBytes(secret.length))
  const shareAt = (x: number) =>
    Uint8Array.from(secret, (byte, i) => coefficients.reduce((sum, c) => times(sum ^ c.readUInt8(i), x), 0) ^ byte)
  return new Map(holders.map((x) => [x, shareAt(x)]))
}

/** Recovers the secret of {@link splitSecret} from shares by holder. With fewer shares than the threshold, the result is random. */
export function joinSecret(shares: ReadonlyMap<number, Uint8Array>): Uint8Array {
  let secret = new Uint8Array(0)
  for (const [x, share] of shares) {
    let [above, below] = [1, 1]
    for (const other of shares.keys()) if (other !== x) [above, below] = [times(above, other), times(below, other ^ x)]
    // The Lagrange weight is above / below.
    let weight = 1
    while (times(weight, below) !== above && weight < 255) weight++
    secret = Uint8Array.from(share, (byte, i) => (secret[i] ?? 0) ^ times(byte, weight))
  }
  return secret
}

/** The product in GF(2⁸), modulo x⁸ + x⁴ + x³ + x + 1. */
function times(a: number, b: number): number {
  let product = 0
  for (; b > 0; b >>= 1) {
    if (b & 1) product ^= a
    a = (a << 1) ^ (a & 0x80 ? 0x11b : 0)
  }
  return product
}
