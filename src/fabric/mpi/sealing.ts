/** Encrypts and authenticates what MPI carries between hosts, with AES-256-GCM. A packet is the nonce, the encrypted bytes, and the tag. */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { TransportError } from '../../base/errors.ts'
import type { U8 } from '../../base/memory/dtype.ts'
import { pieceBytes, piecesOf } from '../../base/memory/mapped.ts'
import { faultText } from '../../base/text/fault-text.ts'

const algorithm = 'aes-256-gcm'
const nonceBytes = 12
const tagBytes = 16

/** How much longer a packet is than its content. */
export const sealBytes = nonceBytes + tagBytes

export const newKey = (): Uint8Array => randomBytes(32)

/** Each thread counts from a random start, so no two packets of a run have the same nonce. */
const nonce = randomBytes(nonceBytes)

/** @param address - Says where the packet belongs. It is not sent, but the receiver must name the same one. */
export function seal(key: Uint8Array, address: string, content: Uint8Array): U8 {
  nonce.writeBigUInt64LE(BigInt.asUintN(64, nonce.readBigUInt64LE() + 1n))
  const cipher = createCipheriv(algorithm, key, nonce).setAAD(Buffer.from(address))
  const packet = Buffer.allocUnsafe(content.length + sealBytes)
  packet.set(nonce)
  convert(cipher, content, packet.subarray(nonceBytes))
  cipher.final()
  packet.set(cipher.getAuthTag(), nonceBytes + content.length)
  return packet
}

/** Reverses {@link seal}. @throws {TransportError} if the packet was changed, or has another key or address */
export function unseal(key: Uint8Array, address: string, packet: Uint8Array, into: Uint8Array): void {
  const decipher = createDecipheriv(algorithm, key, packet.subarray(0, nonceBytes)).setAAD(Buffer.from(address))
  convert(decipher.setAuthTag(packet.subarray(-tagBytes)), packet.subarray(nonceBytes, -tagBytes), into)
  try {
    decipher.final()
  } catch {
    throw new TransportError(faultText('mpi: a message was changed on its way', 'the bytes that were sent', 'others', 'check the network'))
  }
}

/** Shorter buffers may be parts of Node's pool, and cost the garbage collector little. */
const leastFreedBytes = 2 ** 14

/** Frees a buffer at once. Waiting for the garbage collector would take three times as long as the cipher. */
export function free({ buffer, byteLength }: Uint8Array): void {
  if (byteLength >= leastFreedBytes && buffer.byteLength === byteLength) (buffer as ArrayBuffer).transfer(0)
}

/** Small pieces stay in the processor's cache, and a large message needs no third copy. */
function convert(cipher: { update(piece: Uint8Array): Uint8Array }, from: Uint8Array, into: Uint8Array): void {
  let at = 0
  for (const piece of piecesOf(from, pieceBytes)) {
    const converted = cipher.update(piece)
    into.set(converted, at)
    free(converted)
    at += piece.length
  }
}
