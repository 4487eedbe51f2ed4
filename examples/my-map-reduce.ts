/**
 * Your own map and reduce functions: the mean of one column for each value of another. docs/how-to/map-reduce.md shows how to run it.
 *
 * A mean of means would be wrong, so the pairs carry a sum and a count.
 */
import { blockRange, defineRecord, defineRoleSystem, mapReduce, mapReduceJob, option } from 'tutti/systems'

/** The result: one record for each group. */
export const groupMeans = defineRecord('means', { group: 'int32', mean: 'float64' })

const splits = 8

function add(key: number, pairs: readonly { readonly sum: number; readonly count: number }[]) {
  return { key, sum: pairs.reduce((total, { sum }) => total + sum, 0), count: pairs.reduce((total, { count }) => total + count, 0) }
}

export default defineRoleSystem({
  id: 'group-means',
  module: import.meta.url,
  options: {
    by: option.integer({ default: 0, min: 0, doc: 'the column with the groups' }),
    of: option.integer({ default: 1, min: 0, doc: 'the column to average' }),
  },
  metric: { name: 'groups', better: 'higher' },
  takesCodes: true,
  takesMissing: true,
  rows: 'splits', // a task reads only its own rows
  mayLose: true, // the run continues if a worker is lost
  hasCompanion: () => true, // worker 0 runs tasks beside the master
  roles: {
    *site(site) {
      const { rows, width, options } = site
      const means = mapReduceJob({
        name: 'means',
        pair: { key: 'int32', sum: 'float64', count: 'int32' },
        output: { mean: 'float64' },
        *map(split) {
          const data = site.readSplit(blockRange(rows, splits, split))
          for (let row = 0; row < data.rows; row++) {
            const [key, value] = [data.features[row * width + options.by]!, data.features[row * width + options.of]!]
            if (!Number.isNaN(key + value)) yield { key, sum: value, count: 1 }
          }
        },
        combine: add,
        reduce(key, pairs) {
          const { sum, count } = add(key, pairs)
          return { mean: sum / count }
        },
      })
      return yield* mapReduce(site, [means], function* (master) {
        const outputs = yield* master.run(means, { splits })
        return { state: groupMeans.toState(Array.from(outputs, ([group, { mean }]) => ({ group, mean }))) }
      })
    },
  },
})
