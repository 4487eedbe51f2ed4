import { rng } from '../../dist/base/rng.js'
import { defineRoleSystem } from 'tutti/systems'

const rounds = 150

/**
 * Every worker sends messages of random lengths to random workers, while all of them sum repeatedly. The content of a message encodes its
 * sender and length. At the end, the workers exchange how many messages they sent to whom.
 */
export default defineRoleSystem({
  id: 'letters',
  module: import.meta.url,
  metric: { name: 'letters', better: 'higher' },
  outboxBytes: 65_536,
  roles: {
    *site({ rank, worldSize, seed, send, receive, poll, gather, sum }) {
      const random = rng(seed, rank)
      const sent = new Int32Array(worldSize)
      let [got, broken, wrongSums] = [0, 0, 0]
      const fill = (from: number, length: number): number => (7 * from + length) % 256
      const check = ({ from, bytes }: { from: number; bytes: Uint8Array }): void => {
        got++
        if (bytes.some((byte) => byte !== fill(from, bytes.length))) broken++
      }
      for (let n = 0; n < rounds; n++) {
        const to = random.integer(worldSize)
        // Some messages are longer than the outbox.
        const length = 1 + random.integer(n % 50 === 0 ? 200_000 : 3000)
        sent[to]!++
        yield* send(to, 5, new Uint8Array(length).fill(fill(rank, length)))
        const letter = yield* poll(5)
        if (letter) check(letter)
        if (n % 10 > 0) continue
        const total = Float64Array.of(rank + n)
        yield* sum(total)
        if (total[0] !== (worldSize * (worldSize - 1)) / 2 + n * worldSize) wrongSums++
      }
      const lists = yield* gather(new Uint8Array(sent.buffer))
      const due = lists.reduce((all, bytes) => all + (new Int32Array(bytes.slice().buffer)[rank] as number), 0)
      while (got < due) check(yield* receive(5))
      const totals = Float64Array.of(got, broken, wrongSums)
      yield* sum(totals)
      return { state: { totals: { shape: [3], values: totals } } }
    },
  },
})

/** The total number of messages of `worldSize` workers. */
export const lettersOf = (worldSize: number): number => rounds * worldSize
