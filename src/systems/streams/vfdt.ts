import { ConfigError } from '../../base/errors.ts'
import type { HoeffdingModel } from './parts/hoeffding-model.ts'
import { defineStreamSystem } from './parts/define-stream.ts'
import { hoeffdingSystem, openModel, treeOptions } from './parts/hoeffding-parts.ts'
import type { StreamBlock } from './parts/stream-code.ts'

/**
 * Use this system for a decision tree that learns from each row of a stream once, in limited memory.
 *
 *   for each row (x, y):
 *     sort x into its leaf l, and predict;  then add (x, y) to the statistics of l
 *     every n_min rows of l:
 *       G_a, G_b = the two highest gains of the columns, where not splitting has the gain 0
 *       ε = √(R² ln(1/δ) / 2n)
 *       if G_a − G_b > ε, or ε < τ:  replace l by a node that splits on a
 *     if the memory is full:  the least promising leaves drop their statistics
 */
export const stVfdt = defineStreamSystem({
  ...hoeffdingSystem,
  id: 'st-vfdt',
  title: 'Hoeffding tree',
  module: import.meta.url,
  summary: 'One worker grows a decision tree on a stream. A leaf is split as soon as the Hoeffding bound shows which split is the best.',
  reference: { authors: 'Domingos, Hulten', title: 'Mining high-speed data streams', venue: 'KDD', year: 2000 },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: 'bit',
  maxStaleness: '0',
  bytesPerStep: '0',
  workloads: ['hoeffding/sea', 'hoeffding/waveform'],
  exampleWorkers: 1,
  deviations: [
    'The paper has only nominal columns and majority leaves. Numeric columns use one normal distribution per class (Pfahringer et al. 2008), and leaves can use naive Bayes (Holmes et al. 2005), as in MOA and river.',
    'Missing values go to the branch in which they gain most. A category that is new to a node goes the same way.',
    'Poor columns are not dropped from a leaf, because naive Bayes needs them.',
    'The nodes may take half of `maxSize`. The tree then stops growing, but its leaves still learn.',
  ],
  recovery: { fixedWorkers: 'it has only one worker' },
  tuning:
    'If the tree hardly grows, as with many classes or few rows, raise `tau` to 0.2 and `delta` to 0.001. Raise `gracePeriod` or use `leafPrediction=mc` for speed. If the data drifts, set `onDrift=reset`.',
  options: treeOptions,
  open(site, saved) {
    if (site.worldSize > 1) throw new ConfigError(`st-vfdt: too many workers — expected 1, got ${site.worldSize} (use st-vht or st-hht)`)
    const model = openModel(site, saved)
    return {
      *process(block) {
        learnInOrder(model, block)
      },
      state: () => model.state(),
    }
  },
})

/** Predicts each row of a block, and then learns from it. */
export function learnInOrder(model: HoeffdingModel, block: StreamBlock): void {
  const { tree, statistics, width } = model
  for (let row = 0; row < block.rows; row++) {
    if (model.needsUpkeep(block, row)) model.upkeep(block, row)
    const leaf = model.predictRow(block, row)
    if (Number.isNaN(block.targets[row])) continue
    const y = block.targets[row] | 0
    tree.count(leaf, y)
    if (!tree.collects(leaf)) continue
    statistics.add(statistics.of(leaf), y * statistics.stride, block.features, row * width)
    if (tree.isDue(leaf)) model.attemptSplit(leaf)
  }
  model.rows = block.first + block.rows
}
