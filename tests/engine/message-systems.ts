/** Small systems that use typed messages, and the parts that are built on them. */
import * as systems from 'tutti/systems'

const { defineMessages, defineRecord, defineRoleSystem, option } = systems
const common = { module: import.meta.url, rows: 'none', metric: { name: 'done', better: 'higher' } } as const

/** A state with one value, which {@link resultOf} reads. */
export const stateOf = (value: unknown): systems.Outcome => {
  const values = new TextEncoder().encode(JSON.stringify(value))
  return { state: { json: { shape: [values.length], values } } }
}
export const resultOf = ({ state }: { state: systems.State }): unknown => JSON.parse(new TextDecoder().decode(state['json']!.values))

const json = defineRecord('json', { text: 'text' })
/** The values of all workers, by rank. */
export function* gathered(site: systems.Site, value: unknown): systems.Task<systems.Outcome> {
  const all = yield* site.gather(json.encode({ text: JSON.stringify(value) }))
  return stateOf(all.map((bytes) => JSON.parse(json.decode(bytes).text) as unknown))
}

const messages = defineMessages({
  greeting: { name: 'text', isLast: 'boolean', weights: 'float64[]', votes: [{ label: 'text', count: 'int32' }] },
  number: { n: 'int32' },
  end: {},
})

/** Rank 1 sends a greeting, 100 numbers and the end; rank 0 lists what arrives. */
export const typed = defineRoleSystem({
  ...common,
  id: 'typed',
  roles: {
    *site(site) {
      const { send, receive, poll, receiveWithin } = messages.on(site)
      if (site.rank === 1) {
        const votes = [
          { label: 'yes', count: 2 },
          { label: '', count: -1 },
        ]
        yield* send(0, 'greeting', { name: 'Zoë', isLast: true, weights: Float64Array.of(0.1, -2), votes })
        for (let n = 0; n < 100; n++) yield* send(0, 'number', { n })
        yield* send(0, 'end')
        return undefined
      }
      const greeting = yield* receive('greeting', 1)
      const numbers: number[] = []
      for (let message = yield* receive(); message.kind === 'number'; message = yield* receive()) numbers.push(message.n)
      const rest = [yield* poll(), yield* receiveWithin(0.01)].filter(Boolean)
      return stateOf({ greeting: { ...greeting, weights: [...greeting.weights] }, numbers, rest })
    },
  },
})

export const leaves = defineRecord('leaves', { step: 'int32', name: 'text', counts: 'float32[]' })

/** Adds one record per step to a table in its state. */
export const tabled = defineRoleSystem({
  ...common,
  id: 'tabled',
  roles: {
    *site(site) {
      const table = leaves.fromState(site.resumed)
      for (let step = site.firstStep; step < site.maxSteps; step++) {
        table.push({ step, name: `leaf ${step}`, counts: new Float32Array(step).fill(site.firstStep) })
        if (!(yield* site.step(step, () => leaves.toState(table)))) break
      }
      return { state: leaves.toState(table) }
    },
  },
})

export const sentences = ['to be or not to be', 'be quick', 'not now']

/** Each worker emits the words of one sentence with its rank. */
export const wordCount = defineRoleSystem({
  ...common,
  id: 'word-count',
  roles: {
    *site(site) {
      const words = sentences[site.rank]!.split(' ').map((key) => ({ key, rank: site.rank }))
      const byWord = yield* systems.shuffleByKey(site, { key: 'text', rank: 'int32' }, words)
      const lengths = Array.from(byWord.keys(), (word) => ({ key: word.length, word }))
      const byLength = yield* systems.shuffleByKey(site, { key: 'int32', word: 'text' }, lengths)
      return yield* gathered(site, {
        ranks: Array.from(byWord, ([word, records]) => [word, records.map(({ rank }) => rank)]),
        lengths: Array.from(byLength, ([length, records]) => [length, records.length]),
      })
    },
  },
})

/** Returns the site with a `send` that also keeps a copy of every message. */
function recording(site: systems.Site, sent: Uint8Array[]): systems.Site {
  return {
    ...site,
    send(to, tag, bytes) {
      sent.push(bytes.slice())
      return site.send(to, tag, bytes)
    },
  }
}

/** Whether any message contains a run of zero bytes, as unmasked zeros would. */
const showsZeros = (sent: readonly Uint8Array[]): boolean => sent.some((bytes) => Buffer.from(bytes).includes(Buffer.alloc(8)))

export const secret = defineRoleSystem({
  ...common,
  id: 'secret',
  options: { value: option.number({ default: 0.25, doc: 'the last value of every worker' }) },
  roles: {
    *site(site) {
      const sent: Uint8Array[] = []
      const values = Float64Array.of(site.rank + 1, -1.5, 0, site.options.value)
      yield* systems.secretSum(recording(site, sent), values)
      return yield* gathered(site, { sum: [...values], showsZeros: showsZeros(sent) })
    },
  },
})

/** Two masked sums. In the first one, the clients up to rank `leave` drop out. */
export const masked = defineRoleSystem({
  ...common,
  id: 'masked',
  mayLose: true,
  faultOutcome: 'majority',
  options: { leave: option.integer({ default: 0, doc: 'clients that drop out of the first sum' }) },
  roleOf: (rank) => (rank === 0 ? 'server' : 'client'),
  roles: {
    *server(site) {
      const sums = []
      for (let round = 0; round < 2; round++) {
        const { sum, clients } = yield* systems.receiveMaskedSum(site, site.ranksOf('client'))
        sums.push({ sum: [...new Int32Array(sum.buffer)], clients })
      }
      return stateOf(sums)
    },
    *client(site) {
      const sent: Uint8Array[] = []
      const values = Int32Array.of(10 ** site.rank, -1, 0, 0)
      yield* systems.sendMasked(recording(site, sent), site.rank <= site.options.leave ? undefined : values)
      yield* systems.sendMasked(recording(site, sent), values)
      if (showsZeros(sent)) throw new Error('a client sent its values without a mask')
    },
  },
})
