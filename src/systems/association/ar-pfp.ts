import { type Block, basketsOfSplit, countItems } from './parts/baskets.ts'
import { byFrequency, FpGrowth, pathsByGroup } from './parts/fp-growth.ts'
import { countSets, frequentItems, leastCount, levelsFrom, levelsState, mergeAllLevels, requireFewSets } from './parts/levels.ts'
import { blockRange } from '../../base/block-range.ts'
import { mapReduce, type MapReduceMaster } from '../../engine/map-reduce/map-reduce.ts'
import { mapReduceJob } from '../../engine/map-reduce/job.ts'
import { backups } from '../shared/backups-option.ts'
import { defineRoleSystem, option } from '../define.ts'
import { mining, miningOptions } from './parts/mining.ts'

/**
 * Use this system first for association rules. It needs no candidates, so it also suits a low minimum support.
 *
 * Every itemset has one least frequent item. Each item belongs to one group, and the group finds the sets in which its items are the least
 * frequent. For that, it needs each basket only up to the last of its items.
 *
 *   job 1:  map     baskets → (block of items, counts)                    reduce  sum;  F-list ← frequent items by descending count
 *   job 2:  map     sort the basket by the F-list;  for each group g with an item in it: (g, the basket up to g's last item)
 *           reduce  build the FP-tree of g's baskets;  FP-growth from each of g's items
 */
export const arPfp = defineRoleSystem({
  ...mining,
  id: 'ar-pfp',
  title: 'Parallel FP-growth',
  module: import.meta.url,
  summary: 'FP-growth on MapReduce. Each reducer mines one group of items, from only the parts of the baskets that it needs.',
  reference: {
    authors: 'Li, Wang, Zhang, Zhang, Chang',
    title: 'PFP: parallel FP-growth for query recommendation',
    venue: 'RecSys',
    year: 2008,
  },
  bytesPerStep:
    'a p-th of two jobs as in `fab-mapreduce`: 4 per item and split; then 4 per frequent item to each worker, 1 + m per prefix of m items (up to 1 + 3m with many frequent items), and 4(1 + m) per itemset of m items',
  faultOutcome: 3,
  deviations: [
    'It finds all frequent itemsets. The paper keeps the K most frequent ones for each item, and joins those lists in a third job.',
    'The master also runs tasks.',
    'If baskets share few prefixes, most become separate branches of the FP-tree, or stay outside it if they are short. That is faster.',
    'Items are assigned to the groups in turn, which balances them better than blocks of the F-list.',
  ],
  tuning: 'More workers help most at a low `minSupport`. More `groups` make each FP-tree smaller, but increase the traffic.',
  rows: 'splits',
  mayLose: true,
  // Otherwise each worker has one split, so the master has nothing to assign while it runs its own.
  hasCompanion: (options) => options.backups,
  options: {
    ...miningOptions,
    groups: option.integer({ default: 0, min: 0, max: 4096, doc: 'Q, number of groups of items; 0: one per worker' }),
    backups,
  },
  roles: {
    *site(site) {
      const { options, rows, width } = site
      const splits = site.worldSize - Number(options.backups)
      const groups = options.groups || splits
      const least = leastCount(options, rows)
      const shards: Block[][] = []
      const shard = (split: number) => (shards[split] ??= basketsOfSplit(site, blockRange(rows, splits, split)))
      const itemsOf = (block: number) => blockRange(width, splits, block)
      const growth = new FpGrowth(options, least)

      const counting = mapReduceJob({
        name: 'ar-pfp: counting',
        pair: { key: 'int32', counts: 'int32[]' },
        output: { counts: 'int32[]' },
        *map(split) {
          const counts = countItems(shard(split), width)
          for (let key = 0; key < splits; key++) yield { key, counts: counts.subarray(itemsOf(key).start, itemsOf(key).end) }
        },
        reduce: (_block, pairs) => ({ counts: pairs.map(({ counts }) => counts).reduce((a, b) => a.map((count, at) => count + b[at])) }),
      })
      const growing = mapReduceJob({
        name: 'ar-pfp: growing',
        broadcast: { order: 'int32[]' },
        pair: { key: 'int32', paths: 'uint8[]' },
        output: { levels: [{ items: 'int32[]', counts: 'int32[]' }] },
        map: (split, { order }) => pathsByGroup(shard(split), order, width, groups).map((paths, key) => ({ key, paths })),
        reduce(group, pairs, { order }) {
          const paths = pairs.map((pair) => pair.paths)
          return { levels: growth.search(paths, order, group, groups) }
        },
      })

      return yield* mapReduce(site, [counting, growing], lead, { masterWorks: true, backups: options.backups })

      function* lead(master: MapReduceMaster) {
        const levels = levelsFrom(site.resumed)
        const state = () => levelsState(levels, rows)
        const endStep = (step: number) => {
          requireFewSets(countSets(levels), options)
          site.report(step, countSets(levels))
          return site.save(state)
        }
        let continues = site.firstStep < Math.min(2, site.maxSteps)
        if (site.firstStep === 0) {
          const counts = new Int32Array(width)
          for (const [block, output] of yield* master.run(counting, { splits })) counts.set(output.counts, itemsOf(block).start)
          levels.push(frequentItems(counts, least))
          continues = yield* endStep(1)
        }
        if (continues && countSets(levels) > 1 && options.maxLength !== 1) {
          const found = yield* master.run(growing, { splits, partitions: groups, broadcast: { order: byFrequency(levels[0]) } })
          const ofGroups = Array.from(found.values(), (output) => output.levels)
          levels.push(...mergeAllLevels(2, ofGroups))
          yield* endStep(2)
        }
        return { state: state() }
      }
    },
  },
})
