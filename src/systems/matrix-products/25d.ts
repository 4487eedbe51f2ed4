import { blockRange } from '../../base/block-range.ts'
import type { Block } from './parts/block-product.ts'
import type { Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { GridWorker, layOutBlocks, productSystem } from './parts/grid-worker.ts'
import { squares } from './parts/grid.ts'
import { leftRows } from './parts/operands.ts'
import { addTo } from '../shared/vectors.ts'

/**
 * Use this system to multiply matrices on hundreds of workers that have memory for several copies of them. For your own matrices,
 * call `matmul`.
 *
 * The workers form c layers of q × q. Each layer takes q/c of the q steps of Cannon's algorithm. With c = 1 this is `mm-cannon`, and with
 * c = q it is the 3D algorithm.
 *
 *   layer 0 broadcasts A(i, j) and B(i, j) to the other layers
 *   layer l shifts row i of A left by i + l·q/c, and column j of B up by j + l·q/c
 *   q/c times:  C(i, j) += A·B
 *               shift A left by one, and B up by one      except after the last product
 *   layer 0 sums C(i, j) over the layers
 */
export const twoAndAHalfD = defineRoleSystem({
  ...productSystem,
  id: 'mm-25d',
  title: '2.5D matrix product',
  module: import.meta.url,
  summary: 'Several grids of workers each get a copy of the matrices, and compute a part of the sum. More memory saves communication.',
  reference: {
    authors: 'Solomonik, Demmel',
    title: 'Communication-optimal parallel 2.5D matrix multiplication and LU factorization algorithms',
    venue: 'Euro-Par',
    year: 2011,
    place: 'algorithm 2',
  },
  bytesPerStep:
    '4c(|A| + |B|)/p, where |A| is the number of elements of A; the last step sends 4c|C|/p instead, and the first also 4(|A| + |B|)(c − 1 + c(q − 1)/q)/p for the copies and the alignment; float64 doubles all',
  exampleWorkers: 8,
  deviations: [
    'The number of layers need not divide q; some layers then take one step more. Rank 0 collects the product.',
    'Layer 0 exchanges blocks with each other layer directly, not along a tree. This takes the same number of bytes.',
  ],
  tuning:
    'More `layers` need fewer steps, but more memory. On fewer than about 200 workers, the copies cost more bytes than they save, so use `mm-summa` there.',
  options: {
    leftRows,
    layers: option.integer({
      default: 0,
      min: 0,
      max: 40,
      doc: 'c, number of layers, for c·q² workers with c ≤ q; 0: as many as possible',
    }),
  },
  layOut: (shape, allocate) => layOutBlocks(shape, squares('mm-25d', shape.worldSize, shape.options.layers), allocate),
  roles: {
    *worker(site) {
      const grid = squares('mm-25d', site.worldSize, site.options.layers)
      const { rows: q, layers: c } = grid
      using worker = new GridWorker(site, grid)
      const { i, j, layer } = worker
      const own = blockRange(q, c, layer)
      const steps = Math.ceil(q / c)

      let [a, b]: (Block | undefined)[] = layer === 0 || site.firstStep > 0 ? worker.startingBlocks() : []
      a ??= yield* worker.receive('a', i, j, 0)
      b ??= yield* worker.receive('b', i, j, 0)
      if (site.firstStep === 0) {
        for (let other = 1; layer === 0 && other < c; other++) {
          yield* worker.send('a', a, i, j, other)
          yield* worker.send('b', b, i, j, other)
        }
        a = yield* worker.shift('a', a, i + own.start)
        b = yield* worker.shift('b', b, j + own.start)
      }
      for (let step = site.firstStep; step < Math.min(steps, site.maxSteps); step++) {
        if (own.start + step < own.end) worker.multiply(a, b)
        if (own.start + step + 1 < own.end) {
          a = yield* worker.shift('a', a, 1)
          b = yield* worker.shift('b', b, 1)
        }
        if (step === steps - 1) {
          yield* sumLayers(worker, c)
          yield* worker.collect()
        } else if (!(yield* worker.step({ a, b }))) break
      }
      return worker.outcome
    },
  },
})

/** Adds the blocks of C of all layers to the one in layer 0. */
function* sumLayers(worker: GridWorker, layers: number): Task {
  const { i, j, layer, c } = worker
  if (layer > 0) return yield* worker.send('c', c, i, j, 0)
  for (let other = 1; other < layers; other++) addTo(c, yield* worker.receive('c', i, j, other))
}
