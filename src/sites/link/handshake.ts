/**
 * The handshake Noise IK, in which the first side knows the key of the second. Its keys are new each time, so a stolen private key does
 * not open earlier traffic. Both sides must pass the same `context`.
 */
import Noise from 'noise-handshake'
import type { KeyPair } from '../../engine/privacy/ciphers.ts'

/** The result of a handshake. The sending key of one side is the receiving key of the other. */
export interface AgreedKeys {
  readonly sending: Uint8Array
  readonly receiving: Uint8Array
  readonly hash: Uint8Array
  /** The public key of the other side. */
  readonly other: Uint8Array
}

/** The first side of a handshake. */
export interface Offer {
  readonly message: Uint8Array
  /** Undefined if the answer is not from the expected key, or has another context. Call it only once. */
  finish(answer: Uint8Array): AgreedKeys | undefined
}

export function offerKeys(own: KeyPair, other: Uint8Array, context: Uint8Array): Offer {
  const noise = begin(own, context, other)
  return { message: noise.send(), finish: (answer) => (accepts(noise, answer) ? keysOf(noise) : undefined) }
}

/** Undefined if the offer is for another key, or has another context. The caller must check `keys.other`. */
export function answerOffer(own: KeyPair, offer: Uint8Array, context: Uint8Array): { message: Uint8Array; keys: AgreedKeys } | undefined {
  const noise = begin(own, context)
  return accepts(noise, offer) ? { message: noise.send(), keys: keysOf(noise) } : undefined
}

function begin({ publicKey, secret }: KeyPair, context: Uint8Array, other?: Uint8Array): Noise {
  const noise = new Noise('IK', other !== undefined, { publicKey, secretKey: secret })
  noise.initialise(context, other)
  return noise
}

function accepts(noise: Noise, message: Uint8Array): boolean {
  try {
    // The library overwrites a part of the message, so it gets a copy.
    noise.recv(Buffer.from(message))
    return true
  } catch {
    return false
  }
}

const keysOf = ({ tx, rx, hash, rs }: Noise): AgreedKeys => ({ sending: tx, receiving: rx, hash, other: rs })
