/** The primitives of the protocols in this folder, all from `node:crypto`: SHA-256, X25519, AES-GCM, and AES in counter mode. */
import * as crypto from 'node:crypto'
import { pieceBytes, piecesOf } from '../../base/memory/mapped.ts'

/** The length of hashes, seeds and keys, in bytes. */
export const keyBytes = 32
const tagBytes = 16

/** The bytes that precede a raw X25519 key in PKCS #8 (RFC 8410). */
const privateKeyHead = Buffer.from('302e020100300506032b656e04220420', 'hex')
/** The base point of X25519 (RFC 7748). */
const basePoint = Uint8Array.from({ length: keyBytes }, (_, at) => (at === 0 ? 9 : 0))

/** SHA-256 of the parts. Each is preceded by its length, so that different lists never have the same bytes. */
export function hashOf(...parts: readonly (Uint8Array | string)[]): Uint8Array {
  const hash = crypto.createHash('sha256')
  for (const part of parts) {
    hash.update(`${part.length}:`)
    for (const piece of typeof part === 'string' ? [part] : piecesOf(part, pieceBytes)) hash.update(piece)
  }
  return hash.digest()
}

/** Whether two arrays have the same bytes. */
export const areEqual = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0

/** A pair of keys for Diffie–Hellman. */
export class KeyPair {
  /** The private key. */
  readonly secret: Uint8Array
  readonly publicKey: Uint8Array
  readonly #privateKey: crypto.KeyObject

  constructor(secret: Uint8Array = crypto.randomBytes(keyBytes)) {
    this.secret = secret
    this.#privateKey = crypto.createPrivateKey({ key: Buffer.concat([privateKeyHead, secret]), type: 'pkcs8', format: 'der' })
    this.publicKey = this.#multiply(basePoint)
  }

  /** The key that this pair shares with the owner of `publicKey`. Both must pass the same `context`. */
  agree(publicKey: Uint8Array, context: Uint8Array | string): Uint8Array {
    return hashOf(context, this.#multiply(publicKey))
  }

  #multiply(point: Uint8Array): Uint8Array {
    // Node reads a JWK many times faster than DER.
    const key = { kty: 'OKP', crv: 'X25519', x: Buffer.from(point).toString('base64url') }
    return crypto.diffieHellman({ privateKey: this.#privateKey, publicKey: crypto.createPublicKey({ key, format: 'jwk' }) })
  }
}

/** Encrypts and authenticates a message. Never use the same `key`, `sender` and `number` twice. */
export function encrypt(key: Uint8Array, sender: number, number: number, plain: Uint8Array): Uint8Array {
  const cipher = crypto.createCipheriv('aes-256-gcm', key, nonceOf(sender, number))
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()])
}

/** Reverses {@link encrypt}. @returns undefined if the message was changed, or was encrypted with other arguments */
export function decrypt(key: Uint8Array, sender: number, number: number, bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length < tagBytes) return undefined
  const decipher = crypto.createDecipheriv('aes-256-gcm', key, nonceOf(sender, number)).setAuthTag(bytes.subarray(-tagBytes))
  const plain = decipher.update(bytes.subarray(0, -tagBytes))
  try {
    decipher.final()
    return plain
  } catch {
    return undefined
  }
}

function nonceOf(sender: number, number: number): Uint8Array {
  const nonce = Buffer.alloc(12)
  nonce.writeUInt32LE(sender, 0)
  nonce.writeDoubleLE(number, 4)
  return nonce
}

/** The pseudorandom generator: expands a seed of {@link keyBytes} bytes to `length` words. */
export function expand(seed: Uint8Array, length: number): Int32Array {
  const bytes = crypto.createCipheriv('aes-256-ctr', seed, new Uint8Array(16)).update(new Uint8Array(4 * length))
  return new Int32Array(bytes.buffer, bytes.byteOffset, length)
}
