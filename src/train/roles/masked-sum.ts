/**
 * Secure aggregation: the server, rank 0, learns only the sum of the clients' values, even if some clients drop out.
 *
 *     keys     client u creates the key pairs c_u and s_u; the server passes the public keys on
 *     shares   u splits a random seed b_u and its private s_u, and encrypts one share for each client v with the key of (c_u, c_v)
 *     masked   u sends y_u = x_u + PRG(b_u) + Σ_{v>u} PRG(s_u, s_v) − Σ_{v<u} PRG(s_u, s_v)  mod 2³²
 *     reveal   clients send their share of b_u if u has sent y_u, and of s_u if not, but never both
 *
 * Nothing is signed, so the protocol protects against a curious server, not against one that forges keys or reports false dropouts.
 * @see Bonawitz et al., Practical secure aggregation for privacy-preserving machine learning, ACM CCS 2017
 */
import * as crypto from 'node:crypto'
import { ConfigError, PeerLostError } from '../../errors.ts'
import type { Site, Task } from './role.ts'
import { joinSecret, splitSecret } from './secret-shares.ts'
import { defineMessages, type Received } from './typed-messages.ts'

const shares = { shares: [{ client: 'int32', bytes: 'uint8[]' }] } as const
const kinds = {
  keys: { c: 'uint8[]', s: 'uint8[]' },
  allKeys: { threshold: 'int32', keys: [{ client: 'int32', c: 'uint8[]', s: 'uint8[]' }] },
  shares,
  masked: { takesPart: 'boolean', values: 'uint32[]' },
  present: { clients: 'int32[]' },
  revealed: shares,
} as const
const messages = defineMessages(kinds, 601)
const seedBytes = 32

/**
 * The server's side of a masked sum. Each of the `clients` calls {@link sendMasked}.
 * @param threshold - The least number of clients in a sum (default: a majority of `clients`)
 * @returns the sum modulo 2³² (read it as an Int32Array for negative values), and the clients that are part of it
 * @throws {PeerLostError} if fewer than `threshold` clients are left
 */
export function* receiveMaskedSum(
  site: Site,
  clients: readonly number[],
  threshold = Math.floor(clients.length / 2) + 1,
): Task<{ readonly sum: Uint32Array<ArrayBuffer>; readonly clients: readonly number[] }> {
  const { send, receive } = messages.on(site)

  /** Waits for one message from each of the clients that are not lost. */
  function* collect<K extends keyof typeof kinds>(kind: K, from: Iterable<number>): Task<Map<number, Received<typeof kinds, K>>> {
    const replies = new Map<number, Received<typeof kinds, K>>()
    const expected = [...from]
    while (expected.some((client) => !replies.has(client) && !site.lost.has(client))) {
      const reply = yield* receive([kind, 'lost'])
      if (reply.kind === kind && expected.includes(reply.from)) replies.set(reply.from, reply as never)
    }
    for (const [client, reply] of replies) if ('takesPart' in reply && !reply.takesPart) replies.delete(client)
    if (replies.size >= threshold) return replies
    const missing = clients.filter((client) => !replies.has(client)).map((client) => `rank ${client}`)
    throw new PeerLostError(
      `masked sum: too few clients are left — expected at least ${threshold}, got ${replies.size} (without ${missing.join(', ')})`,
    )
  }
  const sharesFor = (client: number, replies: Map<number, Received<typeof kinds, 'shares' | 'revealed'>>) =>
    new Map(Array.from(replies, ([from, reply]) => [from, reply.shares.find((share) => share.client === client)?.bytes as Uint8Array]))

  const keys = yield* collect('keys', clients)
  const list = Array.from(keys, ([client, { c, s }]) => ({ client, c, s }))
  for (const to of keys.keys()) yield* send(to, 'allKeys', { threshold, keys: list })
  const shared = yield* collect('shares', keys.keys())
  for (const to of shared.keys())
    yield* send(to, 'shares', { shares: Array.from(sharesFor(to, shared), ([client, bytes]) => ({ client, bytes })) })
  const masked = yield* collect('masked', shared.keys())
  const present = [...masked.keys()].sort((a, b) => a - b)
  for (const to of present) yield* send(to, 'present', { clients: Int32Array.from(present) })
  const revealed = yield* collect('revealed', present)

  const sum = new Uint32Array(masked.get(present[0] as number)?.values.length ?? 0)
  for (const { values } of masked.values()) add(sum, values, 1)
  for (const u of shared.keys()) {
    const secret = joinSecret(sharesFor(u, revealed))
    if (masked.has(u)) addMask(sum, secret, -1)
    else {
      // The masks that the others share with a client that dropped out have not cancelled.
      const s = crypto.createPrivateKey({ key: Buffer.from(secret), type: 'pkcs8', format: 'der' })
      for (const v of present) addMask(sum, commonKey(s, keys.get(v)?.s), u > v ? -1 : 1)
    }
  }
  return { sum, clients: present }
}

/**
 * A client's side of a masked sum, for the ranks 1 to 255. Round real numbers to integers first.
 * @param values - The same number of values on every client; undefined to drop out of this sum after the keys were shared
 */
export function* sendMasked(site: Site, values: Uint32Array | Int32Array | undefined): Task {
  if (!(values === undefined || values instanceof Uint32Array || values instanceof Int32Array))
    throw new ConfigError('sendMasked: the values are not integers — expected an Int32Array or Uint32Array (scale and round them)')
  const { send, receive } = messages.on(site)
  const [c, s, seed] = [crypto.generateKeyPairSync('x25519'), crypto.generateKeyPairSync('x25519'), crypto.randomBytes(seedBytes)]
  const spki = { type: 'spki', format: 'der' } as const
  yield* send(0, 'keys', { c: c.publicKey.export(spki), s: s.publicKey.export(spki) })

  const { threshold, keys } = yield* receive('allKeys', 0)
  const keysOf = new Map(keys.map((each) => [each.client, each]))
  const keyWith = (client: number): Buffer => commonKey(c.privateKey, keysOf.get(client)?.c)
  const secrets = splitSecret(Buffer.concat([seed, s.privateKey.export({ type: 'pkcs8', format: 'der' })]), [...keysOf.keys()], threshold)
  yield* send(0, 'shares', { shares: Array.from(secrets, ([client, share]) => ({ client, bytes: encrypt(keyWith(client), share) })) })

  const { shares } = yield* receive('shares', 0)
  if (values === undefined) return yield* send(0, 'masked', { takesPart: false, values: new Uint32Array(0) })
  const masked = Uint32Array.from(values)
  addMask(masked, seed, 1)
  for (const { client } of shares)
    if (client !== site.rank) addMask(masked, commonKey(s.privateKey, keysOf.get(client)?.s), client > site.rank ? 1 : -1)
  yield* send(0, 'masked', { takesPart: true, values: masked })

  const { clients } = yield* receive('present', 0)
  const revealed = shares.map(({ client, bytes }) => {
    const both = decrypt(keyWith(client), bytes)
    return { client, bytes: clients.includes(client) ? both.subarray(0, seedBytes) : both.subarray(seedBytes) }
  })
  yield* send(0, 'revealed', { shares: revealed })
}

function commonKey(privateKey: crypto.KeyObject, theirs: Uint8Array | undefined): Buffer {
  const publicKey = crypto.createPublicKey({ key: Buffer.from(theirs ?? []), type: 'spki', format: 'der' })
  return crypto.createHash('sha256').update(crypto.diffieHellman({ privateKey, publicKey })).digest()
}

function add(into: Uint32Array, values: Uint32Array, sign: 1 | -1): void {
  if (values.length !== into.length)
    throw new ConfigError(`masked sum: the clients' arrays differ in length — expected ${into.length} values, got ${values.length}`)
  for (let i = 0; i < into.length; i++) into[i] = (into[i] as number) + sign * (values[i] as number)
}

/** Adds sign · PRG(key), where the generator is AES in counter mode. */
function addMask(into: Uint32Array, key: Uint8Array, sign: 1 | -1): void {
  const mask = crypto.createCipheriv('aes-256-ctr', key, new Uint8Array(16)).update(new Uint8Array(into.byteLength))
  add(into, new Uint32Array(new Uint8Array(mask).buffer), sign)
}

/** Returns a nonce of 12 bytes, an authentication tag of 16 bytes, and the ciphertext. */
function encrypt(key: Uint8Array, plain: Uint8Array): Uint8Array {
  const nonce = crypto.randomBytes(12)
  const cipher = crypto.createCipheriv('aes-256-gcm', key, nonce)
  const hidden = Buffer.concat([cipher.update(plain), cipher.final()])
  return Buffer.concat([nonce, cipher.getAuthTag(), hidden])
}

function decrypt(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  const decipher = crypto.createDecipheriv('aes-256-gcm', key, bytes.subarray(0, 12)).setAuthTag(bytes.subarray(12, 28))
  return Buffer.concat([decipher.update(bytes.subarray(28)), decipher.final()])
}
