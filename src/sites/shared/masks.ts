/**
 * Each pair of sites agrees on a key that the coordinator cannot know, and expands it to a stream of masks. One adds them to its terms and
 * the other subtracts them, so they cancel only in the total of all sites. Keys are new in each attempt, and a stream never repeats.
 * A mask also depends on all earlier totals. Otherwise the coordinator could send the other sites a total that makes their next terms 0.
 * @see Bonawitz et al., Practical secure aggregation for privacy-preserving machine learning, ACM CCS 2017, section 4.0.1
 */
import { createCipheriv } from 'node:crypto'
import { ProtocolError } from '../../base/errors.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { areEqual, hashOf, type KeyPair } from '../../engine/privacy/ciphers.ts'
import { answerOffer, offerKeys } from '../link/handshake.ts'
import { asBytes, type Member } from '../link/identity.ts'
import { addWords, type Summed, summedTypeOf, toWords } from './fixed-point.ts'

/** Call both in turn, for each sum. */
export interface Masking {
  mask(term: Summed): Uint32Array<ArrayBuffer>
  accept(total: Summed): void
  /** The hash of the request and of all totals so far. */
  history(): Uint8Array
}

/** Sends one message to each site, and returns the message of each site, by rank. */
export type Exchange = (messages: readonly Uint8Array[]) => Promise<readonly Uint8Array[]>

const none = new Uint8Array(0)

/**
 * @param context - The hash of the request. The keys agree only if all sites have the same.
 * @throws {ProtocolError} if a site has another key or another request
 */
export async function agreeOnMasks(own: KeyPair, members: readonly Member[], context: Uint8Array, exchange: Exchange): Promise<Masking> {
  const rank = members.findIndex(({ key }) => areEqual(asBytes(key), own.publicKey))
  const offers = members.map(({ key }, at) => (at > rank ? offerKeys(own, asBytes(key), context) : undefined))
  const offered = await exchange(offers.map((offer) => offer?.message ?? none))
  const answers = members.map((_, at) => (at < rank ? answerOffer(own, offered[at] ?? none, context) : undefined))
  const answered = await exchange(answers.map((answer) => answer?.message ?? none))
  const pairs = members.flatMap(({ name, key }, at) => {
    if (at === rank) return []
    const keys = at > rank ? offers[at]?.finish(answered[at] ?? none) : answers[at]?.keys
    if (!keys || !areEqual(keys.other, asBytes(key))) throw new ProtocolError(`site ${name} has another key, or has got another request`)
    return [{ key: at > rank ? keys.sending : keys.receiving, sign: at > rank ? 1 : -1 } as const]
  })
  let history = context
  return {
    mask(term) {
      const words = toWords(term, members.length)
      const zeros = new Uint8Array(words.byteLength)
      history = hashOf(history)
      for (const { key, sign } of pairs) {
        const { buffer, byteOffset } = createCipheriv('aes-256-ctr', key, history.subarray(0, 16)).update(zeros)
        addWords(words, new Uint32Array(buffer, byteOffset, words.length), summedTypeOf(term), sign)
      }
      return words
    },
    accept(total) {
      history = hashOf(history, bytesOf(total))
    },
    history: () => history,
  }
}
