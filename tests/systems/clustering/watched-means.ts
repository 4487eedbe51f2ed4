/** The code of km-private, with workers that keep a copy of all their messages, or that cheat. */
import { clusterOver, kmPrivate } from '../../../dist/systems/clustering/km-private.js'
import { defineRecord, defineRoleSystem, type Links, option, provenLinks, type Site } from 'tutti/systems'

/** A message as the fabric carries it, or, with `isPlain`, as its receiver reads it after decryption. */
export const copies = defineRecord('copies', { isPlain: 'boolean', from: 'int32', to: 'int32', tag: 'int32', bytes: 'uint8[]' })
export type Copy = Parameters<typeof copies.encode>[0]
const list = defineRecord('list', { all: [{ copy: 'uint8[]' }] })

/** Tags of `secretSum` and `provenLinks`. */
export const tags = { share: 501, total: 502, responses: 514 } as const

/** Returns a `send` that passes each message through `change` first. */
function through(links: Pick<Links, 'send'>, change: (to: number, tag: number, bytes: Uint8Array) => Uint8Array): Links['send'] {
  return (to, tag, bytes) => links.send(to, tag, change(to, tag, bytes))
}

const flipped = (wanted: number) => (_: number, tag: number, bytes: Uint8Array) =>
  tag === wanted ? Uint8Array.from(bytes, (byte, at) => (at === 0 ? byte ^ 1 : byte)) : bytes

export const watched = defineRoleSystem({
  id: 'watched-means',
  module: import.meta.url,
  metric: kmPrivate.code.metric,
  options: {
    ...kmPrivate.options,
    cheat: option.choice(['no', 'identity', 'message', 'total'], { default: 'no', doc: 'what rank 1 forges' }),
  },
  layOut: (shape, allocate) => kmPrivate.code.layOut?.(shape, allocate),
  roles: {
    *party(site) {
      const cheat = site.rank === 1 ? site.options.cheat : 'no'
      const kept: Copy[] = []
      const keep = (isPlain: boolean) => (to: number, tag: number, bytes: Uint8Array) => {
        kept.push({ isPlain, from: site.rank, to, tag, bytes: Uint8Array.from(bytes) })
        return bytes
      }
      const wire: Site = {
        ...site,
        send: through(site, cheat === 'message' ? flipped(tags.share) : keep(false)),
        // An impostor proves its identity for a public key whose secret it does not know.
        gather: (bytes) => site.gather(cheat === 'identity' ? bytes.map((byte) => ~byte) : keep(false)(-1, -1, bytes)),
      }
      const links = yield* provenLinks(wire, site.options.proofRounds)
      const send = through(links, cheat === 'total' ? flipped(tags.total) : keep(true))
      const { state } = yield* clusterOver({ ...links, send }, wire as never)
      const all = yield* site.gather(list.encode({ all: kept.map((copy) => ({ copy: copies.encode(copy) })) }))
      return {
        state: { ...state, ...copies.toState(all.flatMap((bytes) => list.decode(bytes).all.map(({ copy }) => copies.decode(copy)))) },
      }
    },
  },
})
