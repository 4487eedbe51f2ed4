/**
 * Divides the batches of `mlp-adam`, which do not depend on the number of workers. If every process has all rows, the workers take equal
 * parts. Otherwise each takes the rows of a batch that it owns, whose number varies.
 */
import { blockRange } from '../../../base/block-range.ts'
import { drawnOrder } from '../../../data/rows/order.ts'
import { countOf } from '../../../data/rows/row-numbers.ts'
import type { RoleShape, Site, Task } from '../../../engine/roles/role.ts'

type Options = { readonly shuffle: boolean; readonly batchSize: number }

/** The random stream of the order of the rows. */
const orderStream = 41

/** Every process stores a table of up to this many values, because equal parts are faster. */
const mostCopiedValues = 2 ** 22

/** Without `shuffle`, one worker would own all rows of a batch. */
export function rowsFor({ shuffle }: Options, { rows, width }: Pick<RoleShape, 'rows' | 'width'> = { rows: 0, width: 0 }): 'own' | 'all' {
  return shuffle && rows * width > mostCopiedValues ? 'own' : 'all'
}

/** The sizes to which a worker pads its part, in ascending order: the mean, and for own rows up to three standard deviations more. */
export function partSizes(shape: RoleShape<Options>): number[] {
  const { rows, worldSize, options } = shape
  const size = Math.min(options.batchSize, rows)
  const mean = Math.ceil(size / worldSize)
  const deviation = rowsFor(options, shape) === 'all' ? 0 : Math.sqrt(mean * (1 - 1 / worldSize))
  return [...new Set([0, 1, 2, 3].map((times) => Math.min(size, mean + Math.ceil(times * deviation))))]
}

/**
 * Returns a function that gives the order of `rows` in one epoch after another. Shuffling can take longer than one worker's share of an
 * epoch. So p workers draw the next p orders at the same time, and each broadcasts its own when that epoch begins.
 */
export function ordersOf(site: Site<unknown, Options>, rows: Int32Array): (epoch: number) => Task<Int32Array> {
  const { rank, worldSize, firstStep, maxSteps, options } = site
  const drawn = rows.slice()
  const received = worldSize > 1 ? rows.slice() : drawn
  return function* (epoch) {
    if (!options.shuffle) return rows
    const owner = (epoch - firstStep) % worldSize
    if (owner === 0 && epoch + rank < maxSteps) drawnOrder(site.seed, orderStream, epoch + rank, rows, drawn)
    const order = owner === rank ? drawn : received
    yield* site.broadcast(order, owner)
    return order
  }
}

/** Returns a function that selects this worker's part of a batch with at most `size` rows. Its next call overwrites the result. */
export function partOfBatch(site: Site<unknown, Options>, size: number): (batch: Int32Array) => Int32Array {
  const { rank, worldSize, options } = site
  // Threads share all rows anyway, but a reproducible run must round as processes do.
  if (worldSize === 1 || rowsFor(options, site) === 'all' || (site.inPlace && !site.reproducible)) {
    const { start, end } = blockRange(size, worldSize, rank)
    return (batch) => batch.subarray(start, end)
  }
  const { start, end } = site.blocks[rank]
  const own = new Int32Array(size)
  return (batch) => {
    let count = 0
    for (let at = 0; at < batch.length; at++) if (batch[at] >= start && batch[at] < end) own[count++] = batch[at]
    return own.subarray(0, count)
  }
}

/** The targets or weights of all rows, from those that this process has. */
export function* ofAllRows(site: Site<unknown, Options>, values: Int32Array | Float32Array | Float64Array): Task<ArrayLike<number>> {
  const { rank, worldSize, blocks, range, options } = site
  if (worldSize === 1 || rowsFor(options, site) === 'all') return values
  const all = new (values.constructor as Float64ArrayConstructor)(site.rows)
  all.set(values.subarray(range.start, range.end), blocks[rank].start)
  yield* site.gatherBlocks(all, blocks.map(countOf))
  return all
}
