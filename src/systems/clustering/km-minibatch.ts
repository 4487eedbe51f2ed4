import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { batchesAhead, layOutAhead } from './parts/batches-ahead.ts'
import { drawing, drawStream } from './parts/drawn-rows.ts'
import { startingCentres, startingSparseCentres } from './parts/starting-centres.ts'
import { layOutBatch, moveCentres, openBatches } from './parts/mini-batch.ts'
import { ownAllReduce } from '../../engine/program/parts.ts'
import type { State } from '../../engine/roles/role.ts'
import { partsOf, visibleRows } from '../../engine/rows/row-window.ts'
import { defineRoleSystem, option } from '../define.ts'
import { meansSystem } from './parts/clustering-system.ts'

/**
 * Use this system for k-means on very many rows, if approximate centres are enough.
 *
 *   M ← b rows sampled from all rows                        the same for any number of workers
 *   c(x) = argmin_c |x − m_c|²  for x in M                  each worker for its rows of M
 *   n_c += |M_c|,  m_c += Σ_{x in M_c} (x − m_c) / n_c      one all-reduce of k(d+1)+1 numbers
 */
export const kmMinibatch = defineRoleSystem({
  ...meansSystem,
  id: 'km-minibatch',
  title: 'Mini-batch k-means',
  module: import.meta.url,
  summary: 'Each step assigns a few random rows and moves the centres towards them, in smaller and smaller steps.',
  reference: { authors: 'Sculley', title: 'Web-scale k-means clustering', venue: 'WWW', year: 2010 },
  rung: '1e-9',
  evaluates: 'the inertia of all rows, estimated from the batch',
  bytesPerStep: '(k(d+1)+1)·8·2(p−1)/p',
  workloads: ['kmeans/mnist', 'kmeans/blobs-small'],
  deviations: ['Centres that get few rows are not reassigned.'],
  tuning:
    'Raise `batchRows` if the score jumps from step to step. If the last per cent of the inertia matters, take more steps or use `km-lloyd`.',
  replicated: true,
  takesWeights: true,
  takesSparse: true,
  takesPasses: 'ordered',
  epochsPerStep: ({ batchRows }, rows) => Math.min(1, batchRows / rows),
  options: {
    k: option.integer({ default: 8, min: 1, doc: 'k, number of clusters' }),
    batchRows: option.integer({ default: 1024, min: 1, doc: 'size of the global batch' }),
    patience: option.integer({
      default: 10,
      min: 0,
      doc: 'stop after this number of batches without a better mean score; 0: never stop early',
    }),
  },
  outboxBytes: 0,
  statisticLength: ({ width, options }) => options.k * (width + 1) + 1,
  layOut: (shape, allocate) => ({
    ...layOutBatch({ ...shape.options, ...shape }, allocate),
    words: allocate('int32', Math.min(shape.options.batchRows, shape.rows), 'random words'),
    ahead: layOutAhead(shape, shape.options.batchRows, allocate),
  }),
  roles: {
    *site(site) {
      const { data, range, memory, width: d, options, resumed, rows, statistic } = site
      const { k, batchRows, patience } = options
      const { labels } = memory
      const start = yield* (data.sparse ? startingSparseCentres : startingCentres)(site, k)
      const { origin, centres } = start
      const batches = openBatches({ ...memory, statistic }, start)
      const shift = (at: number): number => origin[at % d] + data.shift
      if (resumed) for (const [at, value] of (resumed['centers'].values as Float64Array).entries()) centres[at] = value - shift(at)
      const seen = new Float64Array(k + 3)
      if (resumed) seen.set(resumed['batch:seen'].values as Float64Array)
      const draw = drawing(site)
      const all = site.blocks.reduce((sum, { weight }) => sum + weight, 0)
      const state = (): State => ({
        centers: { shape: [k, d], values: centres.map((value, at) => value + shift(at)) },
        'batch:seen': { shape: [k + 3], values: seen },
      })

      const size = Math.min(batchRows, rows)
      let step = site.firstStep
      const drawNext = (): Int32Array => {
        site.kernels.philox(site.seed, drawStream, ++step, 0, memory.words)
        return draw(memory.words).rows
      }
      const ahead = data.window && batchesAhead(data.window, memory.ahead, () => drawNext().slice())
      const drawnRows = ahead ? { features: memory.ahead, scale: data.scale } : data
      for (let goesOn = step < site.maxSteps; goesOn;) {
        batches.begin()
        statistic[k * (d + 1)] = batches.add(drawnRows, ahead ? ahead.next().value : drawNext())
        yield* site.sumStatistic(ownAllReduce(site.reproducible))
        moveCentres(centres, seen.subarray(0, k), statistic)
        const inertia = statistic[k * (d + 1)] / size
        const isDone = hasSettled(seen.subarray(k), inertia, Math.min(1, (2 * size) / (rows + 1)), patience)
        site.endIf(isDone)
        goesOn = yield* site.step(inertia * all, state)
      }

      batches.begin()
      const ofRows = new Int32Array(range.end - range.start)
      let inertia = 0
      for (const part of partsOf(data, range))
        for (const some of cutRange(part, batchRows)) {
          inertia += batches.add(visibleRows(data), some, visibleRows(data).weight?.subarray(some.start, some.end))
          ofRows.set(labels.subarray(0, some.end - some.start), part.offset + some.start - range.start)
        }
      const total = yield* site.sumOf(inertia)
      return { state: { ...state(), inertia: { shape: [1], values: Float64Array.of(total) } }, ofRows: { labels: ofRows } }
    },
  },
})

/** Whether the moving mean of the inertia has stopped falling. `means` is [moving mean, its minimum, batches since the minimum]. */
function hasSettled(means: Float64Array, inertia: number, share: number, patience: number): boolean {
  const mean = means[0] === 0 ? inertia : means[0] * (1 - share) + inertia * share
  means[0] = mean
  if (means[1] === 0 || mean < means[1]) means.set([mean, 0], 1)
  else means[2] += 1
  return patience > 0 && means[2] >= patience
}
