import { blockRange } from '../../base/block-range.ts'
import { ConfigError } from '../../base/errors.ts'
import { HalfSpaceForest } from './parts/half-space-forest.ts'
import { defineRecord } from '../../engine/roles/records.ts'
import type { State } from '../../engine/roles/role.ts'
import { defineInput, option } from '../define.ts'
import { defineStreamSystem } from './parts/define-stream.ts'

export const forestOptions = {
  nTrees: option.integer({ default: 25, min: 1, max: 1000, doc: 't, number of trees' }),
  height: option.integer({ default: 15, min: 1, max: 20, doc: 'h, depth of a tree; a tree takes 2^(h+5) bytes' }),
  windowSize: option.integer({ default: 250, min: 1, max: 1e9, doc: 'ψ, number of rows in a window' }),
  variant: option.choice(['paper', 'river'], {
    default: 'paper',
    doc: 'river: cut at a random place instead of the middle, and sum over the whole path',
  }),
}

const message = defineRecord('masses', { values: 'int32[]' })

/** Restoring a forest builds its trees, so each state is restored only once. */
const restored = new WeakMap<State, HalfSpaceForest>()

/**
 * Use this system to find anomalies in a stream without labels, even if the normal rows change over time.
 *
 *   build t complete trees of depth h without data;  each node halves the range of a random feature
 *   for each row:
 *     score = Σ over the trees of r·2^depth, at the first node of its path with a small mass r;  anomalies score low
 *     l ← l + 1 in every node of its path
 *     every ψ rows:  r ← l,  l ← 0
 *
 * The paper has one worker. Here each worker has some of the trees, and their scores are summed.
 */
export const adHst = defineStreamSystem({
  id: 'ad-hst',
  title: 'Half-space trees',
  module: import.meta.url,
  learns: 'half-space-trees',
  summary: 'Detects anomalies in a stream: rows that fall into regions that had few rows in the last window. Workers share the trees.',
  reference: { authors: 'Tan, Ting, Liu', title: 'Fast anomaly detection for streaming data', venue: 'IJCAI', year: 2011 },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '`windowSize` rows',
  evaluates: 'the AUC of the anomaly scores, if the rows have labels',
  bytesPerStep: '8·2(p−1)/p per row',
  recovery: { fixedWorkers: 'each worker has its own trees' },
  faultOutcome: 2,
  workloads: ['anomalies/blobs'],
  deviations: [
    'The sum is reported as an anomaly score from 0 to 1, on a logarithmic scale, so anomalies score high. The first window gets no scores.',
    'The paper expects features from 0 to 1. They are scaled by their minimum and maximum so far, unless `prepare` is false.',
  ],
  tuning:
    'Raise `windowSize` if the scores are noisy, or if anomalies come in bursts. Lower it if the data drifts quickly. Lower `height` or `nTrees` for speed.',
  input: defineInput<{ readonly limits?: readonly number[] }>(),
  tasks: ['anomalies'],
  takes: 'shares',
  options: forestOptions,
  open(site, saved) {
    const { rank, worldSize, width, seed, options } = site
    const { nTrees, height, windowSize, variant } = options
    if (worldSize > nTrees)
      throw new ConfigError(`ad-hst: too many workers — expected at most one per tree, got ${worldSize} (raise nTrees)`)
    const { limits = unitLimits(width) } = site.input
    const trees = blockRange(nTrees, worldSize, rank)
    const forest = saved
      ? HalfSpaceForest.from(saved, trees)
      : new HalfSpaceForest({ nTrees, height, windowSize, variant, seed, limits }, trees)
    return {
      *process({ features, rows, predictions }) {
        forest.walk(features, rows, predictions, true)
      },
      finish: ({ predictions, rows }) => forest.finishScores(predictions, rows),
      state: () => forest.state(),
      *model() {
        const all = yield* site.gather(message.encode({ values: forest.masses }))
        return forest.state(message.decode(Buffer.concat(all)).values.slice())
      },
    }
  },
  predict(state, { rows, features, predictions }) {
    const forest = restored.get(state) ?? HalfSpaceForest.from(state)
    restored.set(state, forest)
    forest.score(features, rows, predictions)
  },
})

/** The limits of features from 0 to 1. */
export const unitLimits = (width: number): number[] => Array.from({ length: 2 * width }, (_, at) => at % 2)
