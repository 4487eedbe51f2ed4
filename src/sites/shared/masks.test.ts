import { describe, expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { KeyPair } from '../../engine/privacy/ciphers.ts'
import { asText } from '../link/identity.ts'
import { addWords, fromWords, summedTypeOf, toWords } from './fixed-point.ts'
import { agreeOnMasks, type Masking } from './masks.ts'

const keys = [new KeyPair(), new KeyPair(), new KeyPair()]
const members = keys.map(({ publicKey }, rank) => ({ name: `site-${rank}`, key: asText(publicKey) }))

/** Lets all sites agree through a coordinator that passes their messages on. */
function maskings(own = keys, contexts = ['a', 'a', 'a'], lists = keys.map(() => members)) {
  let waiting: { rank: number; messages: readonly Uint8Array[]; resolve(messages: Uint8Array[]): void }[] = []
  const exchangeOf = (rank: number) => (messages: readonly Uint8Array[]) =>
    new Promise<Uint8Array[]>((resolve) => {
      if (waiting.push({ rank, messages, resolve }) < keys.length) return
      const all = waiting.sort((a, b) => a.rank - b.rank)
      waiting = []
      for (const to of all) to.resolve(all.map((from) => from.messages[to.rank]!))
    })
  const agreed = Promise.all(own.map((pair, rank) => agreeOnMasks(pair, lists[rank]!, Buffer.from(contexts[rank]!), exchangeOf(rank))))
  return agreed as Promise<[Masking, Masking, Masking]>
}

function totalOf([first, ...others]: Uint32Array[], like: Parameters<typeof toWords>[0]) {
  for (const words of others) addWords(first!, words, summedTypeOf(like), 1)
  return fromWords(first!, summedTypeOf(like))
}

describe('masked sums', () => {
  it.each([
    [Int32Array, 1e8, 0, 0],
    [Float32Array, 1e7, 2 ** -35, 2 ** -23],
    [Float64Array, 1e30, 2 ** -79, 2 ** -50],
  ])('give the total of terms (%#)', async (Type, most, step, share) => {
    const masks = await maskings()
    const values = fc.array(fc.double({ min: -most, max: most, noNaN: true }), { minLength: 3, maxLength: 3 })
    await fc.assert(
      fc.property(values, (given) => {
        const terms = given.map((value) => Type.of(value, -value))
        const [total = 0, opposite = 0] = totalOf(
          terms.map((term, rank) => masks[rank]!.mask(term)),
          terms[0]!,
        )
        const [sum = 0, size = 0] = [Number, Math.abs].map((of) => terms.reduce((all, [value = 0]) => all + of(value), 0))
        expect(Math.abs(total - sum)).toBeLessThanOrEqual(step + share * size)
        expect(total + opposite).toBe(0)
      }),
      { seed: 1 },
    )
  })

  it('look random unless all terms are added, and never repeat', async () => {
    const zeros = new Int32Array(4096)
    const [masks, later] = [await maskings(), await maskings()]
    const sent = [masks[0].mask(zeros), masks[1].mask(zeros), masks[0].mask(zeros), later[0].mask(zeros)] as const
    const ofTwo = new Uint32Array(totalOf([sent[0].slice(), sent[1]], zeros))
    const words = [...sent, ofTwo].flatMap((each) => [...each])
    expect(new Set(words).size).toBeGreaterThan(0.999 * words.length)
    for (let bit = 0; bit < 32; bit++) expect(words.filter((word) => (word >>> bit) & 1).length / words.length).toBeCloseTo(0.5, 1)
  })

  it.each([
    [[7, 7, 7], true],
    [[7, 0, 0], false],
  ])('after the totals %j, cancel: %s', async (totals, cancel) => {
    const zeros = new Int32Array(8)
    const masks = await maskings()
    for (const [rank, each] of masks.entries()) each.accept(Int32Array.of(totals[rank]!))
    const terms = masks.map((each) => each.mask(zeros))
    expect(totalOf(terms, zeros).every((value) => value === 0)).toBe(cancel)
  })

  it('are not agreed on with another request', async () => {
    await expect(maskings(keys, ['a', 'b', 'a'])).rejects.toThrow(/has another key, or has got another request/)
  })

  it('are not agreed on with a coordinator that poses as a site', async () => {
    const posing = { publicKey: keys[1]!.publicKey, secret: new KeyPair().secret } as KeyPair
    await expect(maskings(keys.with(1, posing))).rejects.toThrow(/has another key/)
  })

  it('are not agreed on with a stranger who offers another key', async () => {
    const stranger = new KeyPair()
    const lists = [members.with(0, { name: 'site-0', key: asText(stranger.publicKey) }), members, members]
    await expect(maskings(keys.with(0, stranger), undefined, lists)).rejects.toThrow(/site-0 has another key/)
  })

  it.each([Number.NaN, Infinity, 1e8])('refuse the term %d', (value) => {
    expect(() => toWords(Float32Array.of(value), 3)).toThrow(/NaN or too large/)
  })
})
