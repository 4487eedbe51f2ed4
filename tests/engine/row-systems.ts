/** Small systems that report which rows they are given. */
import { gathered } from './message-systems.ts'
import { defineRoleSystem, option, waitFor } from 'tutti/systems'

const common = { module: import.meta.url, metric: { name: 'done', better: 'higher' } } as const

const reporting = (rows: 'single' | 'columns') =>
  defineRoleSystem({
    ...common,
    id: rows,
    rows,
    roles: {
      *site(site) {
        const { data, range, columns } = site
        const features = [...data.features.subarray(range.start * data.width, range.end * data.width)]
        return yield* gathered(site, { columns, features, targets: [...data.targets.subarray(range.start, range.end)] })
      },
    },
  })

export const single = reporting('single')
export const byColumns = reporting('columns')

/** Each worker reads its own 3 rows of the stream. */
export const streaming = defineRoleSystem({
  ...common,
  id: 'streaming',
  rows: 'stream',
  takesPasses: 'ordered',
  options: { from: option.integer({ default: 0, doc: 'the first row of rank 0' }) },
  roles: {
    *site(site) {
      const start = site.options.from + 3 * site.rank
      const earlier = yield* site.readRows(0, 3)
      const { features, targets } = yield* site.readRows(start, 3)
      const isReused = earlier.features.buffer === features.buffer
      return yield* gathered(site, { features: [...features], targets: [...targets], stored: site.data.features.length, isReused })
    },
  },
})

async function* counter(): AsyncGenerator<number, never> {
  for (let n = 0; ; n++) yield await Promise.resolve(n)
}

/** Reads from an endless source of its own, and draws random numbers. */
export const ownSource = defineRoleSystem({
  ...common,
  id: 'own-source',
  rows: 'none',
  options: { misuse: option.boolean({ default: false, doc: 'calls readRows without a stream' }) },
  roles: {
    *site(site) {
      if (site.options.misuse) yield* site.readRows(0, 1)
      const source = counter()
      const read: number[] = []
      while (read.length < 3) read.push((yield* waitFor(source.next())).value)
      return yield* gathered(site, { read, own: site.rng(1, 5).uniform(), shared: [5, 6].map((step) => site.sharedRng(1, step).uniform()) })
    },
  },
})
