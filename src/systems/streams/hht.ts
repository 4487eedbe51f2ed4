import { HoeffdingModel } from './parts/hoeffding-model.ts'
import { LeafChanges, mergeChanges } from './parts/leaf-changes.ts'
import { mergeAll } from '../../engine/roles/rank-tree.ts'
import { defineRecord } from '../../engine/roles/records.ts'
import type { Task } from '../../engine/roles/role.ts'
import { option } from '../define.ts'
import { defineStreamSystem } from './parts/define-stream.ts'
import { hoeffdingSystem, openModel, treeOptions } from './parts/hoeffding-parts.ts'

const message = defineRecord('changes', { values: 'float64[]' })

/**
 * Use this system to grow a Hoeffding tree with several workers, on a stream that has many rows and few columns.
 *
 *   every worker has the whole tree;  worker r takes the rows r, r + p, r + 2p, …
 *   for each of its rows:  predict;  add the row to its own changes of the leaf
 *   every s rows of the stream:
 *     merge the changes along a tree of the workers, and add the result to the leaves
 *     attempt to split each leaf that has had n_min new rows, as `st-vfdt` does;  all workers decide the same
 *
 * The paper summarises numbers in histograms that can be merged, and splits after each batch. This system is our combination of that
 * scheme with the statistics and the bound of the Hoeffding tree.
 */
export const stHht = defineStreamSystem({
  ...hoeffdingSystem,
  id: 'st-hht',
  title: 'Horizontal Hoeffding tree',
  module: import.meta.url,
  summary: 'Workers share the rows of a stream. They regularly merge what their leaves have seen, and all make the same splits.',
  reference: { authors: 'Ben-Haim, Tom-Tov', title: 'A streaming parallel decision tree algorithm', venue: 'JMLR', year: 2010 },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-9',
  maxStaleness: '`exchangeRows` rows',
  bytesPerStep:
    '(8 + 8(6 + 5d)·C)·2(p−1)/p per exchange, for d numeric columns and C pairs of leaf and class; rank 0 receives 8(p−1)/p per row for the scores (up to 16 with a live source or two workers)',
  workloads: ['hoeffding/sea', 'hoeffding/waveform', 'hoeffding/mnist'],
  deviations: [
    'Leaves keep a normal distribution per class instead of a histogram, and the Hoeffding bound decides when to split.',
    'Every worker gets the merged changes and searches the splits, instead of one master.',
  ],
  recovery: { fixedWorkers: 'each worker has statistics that it has not exchanged yet' },
  tuning:
    'Raise `exchangeRows` and `blockRows` if the workers mostly wait, or if the tree has many leaves. Lower `exchangeRows` if predictions must reflect recent rows. The other options are those of `st-vfdt`.',
  predictedBy: 'turns',
  options: {
    ...treeOptions,
    exchangeRows: option.integer({ default: 1000, min: 1, max: 1e7, doc: 's, number of rows of the stream between two exchanges' }),
  },
  open(site, saved) {
    const { rank, worldSize, width, options } = site
    const model = openModel(site, saved)
    const changes = new LeafChanges(model, saved?.['changes'].values as Float64Array | undefined)
    const merged = new LeafChanges(model)

    function merge(parts: readonly Uint8Array[]): Uint8Array {
      merged.clear()
      for (const bytes of parts) merged.merge(message.decode(bytes).values)
      return message.encode({ values: merged.values })
    }

    function* exchange(into: HoeffdingModel): Task {
      const all = yield* mergeAll(site, message.encode({ values: changes.values }), merge)
      for (const leaf of mergeChanges(into, message.decode(all).values)) into.attemptSplit(leaf)
      if (into === model) changes.clear()
    }

    return {
      *process(block) {
        let owner = block.first % worldSize
        let untilExchange = options.exchangeRows - (block.first % options.exchangeRows)
        for (let row = 0; row < block.rows; row++, owner = owner + 1 === worldSize ? 0 : owner + 1) {
          if (model.needsUpkeep(block, row)) {
            yield* exchange(model)
            model.upkeep(block, row)
          }
          if (owner === rank) {
            const leaf = model.predictRow(block, row)
            if (!Number.isNaN(block.targets[row])) changes.add(leaf, block.targets[row] | 0, block.features, row * width)
          }
          if (--untilExchange > 0) continue
          yield* exchange(model)
          untilExchange = options.exchangeRows
        }
        model.rows = block.first + block.rows
      },
      state: () => ({ ...model.state(), changes: { shape: [changes.values.length], values: changes.values.slice() } }),
      // The result includes the rows since the last exchange. They go into a copy, so that saving does not change what the run learns.
      *model() {
        const copy = HoeffdingModel.from(model.state())
        yield* exchange(copy)
        return copy.state()
      },
    }
  },
})
