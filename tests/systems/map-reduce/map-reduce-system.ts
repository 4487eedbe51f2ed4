import { ConfigError, defineRoleSystem, mapReduce, mapReduceJob, option } from 'tutti/systems'

export const splits = 6
export const keys = 5
export const rounds = 2

/**
 * Split s emits 10·s + round for every key, and the reducer lists what it gets. `repeats` counts the map tasks that found their split in
 * their worker's memory.
 */
export default defineRoleSystem({
  id: 'lists',
  module: import.meta.url,
  rows: 'none',
  mayLose: true,
  options: {
    pinned: option.boolean({ default: false, doc: 'splits stay on their workers' }),
    backups: option.boolean({ default: false, doc: 'idle workers repeat late tasks' }),
    padding: option.integer({ default: 0, min: 0, doc: 'further bytes in the broadcast' }),
    stuck: option.integer({ default: -1, min: -1, doc: 'the rank whose map tasks take a minute' }),
    fails: option.choice(['never', 'at first', 'always', 'finally'], { default: 'never', doc: 'when split 2 and key 3 throw' }),
  },
  metric: { name: 'rounds', better: 'higher' },
  roles: {
    *site(site) {
      const { pinned, fails, backups, padding, stuck } = site.options
      const seen = new Set<string>()
      const visit = (task: string, mayFail: boolean): boolean => {
        const isKnown = seen.has(task)
        seen.add(task)
        if (mayFail && fails === 'finally') throw new ConfigError('lists: the input is wrong')
        if (mayFail && (fails === 'always' || (fails === 'at first' && !isKnown))) throw new Error('it is broken\nsecond line')
        return isKnown
      }
      const list = mapReduceJob({
        name: 'list',
        broadcast: { round: 'int32', padding: 'uint8[]' },
        pair: { key: 'int32', value: 'int32', isKnown: 'boolean' },
        output: { values: 'int32[]', repeats: 'int32' },
        *map(split, { round }) {
          if (site.rank === stuck) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000)
          const isKnown = visit(`split ${split}`, split === 2)
          for (let key = 0; key < keys; key++) yield { key, value: 10 * split + round, isKnown }
        },
        reduce(key, pairs) {
          visit(`key ${key}`, key === 3)
          return { values: Int32Array.from(pairs, ({ value }) => value), repeats: pairs.filter(({ isKnown }) => isKnown).length }
        },
      })
      return yield* mapReduce(
        site,
        [list],
        function* (master) {
          const values: number[] = []
          let repeats = 0
          for (let round = 0; round < rounds; round++)
            for (const output of (yield* master.run(list, {
              splits,
              partitions: 4,
              broadcast: { round, padding: new Uint8Array(padding) },
              pinned,
              retries: 4,
            })).values()) {
              values.push(...output.values)
              repeats = output.repeats
            }
          const tensor = (of: number[]) => ({ shape: [of.length], values: Int32Array.from(of) })
          return {
            state: { values: tensor(values), repeats: tensor([repeats]), started: tensor([master.started.map, master.started.reduce]) },
          }
        },
        { backups },
      )
    },
  },
})
