/** The parts that all matrix products share: the blocks of one worker, their messages, their checkpoints, and the result. */
import { blockRange } from '../../../base/block-range.ts'
import type { RowRange } from '../../../data/rows/row-numbers.ts'
import { type Block, BlockProduct } from './block-product.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { Outcome, RoleShape, Site, State, Task } from '../../../engine/roles/role.ts'
import { defineMessages } from '../../../engine/roles/typed-messages.ts'
import { type Grid, positionOf, rankAt } from './grid.ts'
import { agreement, readBlock, sizesOf } from './operands.ts'

/** The fields that all systems of this family have in common. */
export const productSystem = {
  family: 'matrix-products',
  learns: 'product',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: '1 minus the relative error of 16 random elements of the product; before the last step, they are from the block of rank 0',
  recovery: { fixedWorkers: 'the blocks depend on the grid of workers' },
  faultOutcome: 2,
  workloads: ['matmul/normal'],
  metric: { name: 'agreement', better: 'higher' },
  rows: 'all',
  takesPasses: 'ordered',
  takesCodes: true,
  outboxBytes: 2 ** 22,
} as const

/** Room for one block each of A, Bᵀ and C. */
export type Blocks = Readonly<Record<'a' | 'b' | 'c', Block>>

export function layOutBlocks(shape: RoleShape, { rows, columns }: Grid, allocate: Allocate): Blocks {
  const { m, k, n, dtype } = sizesOf(shape)
  const [height, width] = [Math.ceil(m / rows), Math.ceil(n / columns)]
  return {
    a: allocate(dtype, height * Math.ceil(k / columns), 'block of A'),
    b: allocate(dtype, width * Math.ceil(k / rows), 'block of B'),
    c: allocate(dtype, height * width, 'block of C'),
  }
}

const messagesOf = (values: 'float32[]' | 'float64[]') => defineMessages({ a: { values }, b: { values }, c: { values } })

/** The worker at (i, j) of a grid. It computes the block C(i, j) from blocks of A(i, ·) and B(·, j). */
export class GridWorker implements Disposable {
  readonly i: number
  readonly j: number
  readonly layer: number
  readonly c: Block
  readonly #site: Site<Blocks>
  readonly #grid: Grid
  readonly #messages: ReturnType<ReturnType<typeof messagesOf>['on']>
  readonly #product: BlockProduct
  /** The whole product, on rank 0 after the last step. */
  #result: State | undefined

  constructor(site: Site<Blocks>, grid: Grid) {
    this.#site = site
    this.#grid = grid
    ;({ i: this.i, j: this.j, layer: this.layer } = positionOf(grid, site.rank))
    this.#messages = messagesOf(`${sizesOf(site).dtype}[]`).on(site)
    const [height, width] = this.#rangesOf(this.i, this.j).map(({ start, end }) => end - start)
    this.c = site.memory.c.subarray(0, height * width).fill(0)
    this.#product = new BlockProduct(this.c, height, width)
    const { c, product } = site.resumed ?? {}
    if (c) this.c.set(c.values)
    if (product) this.#result = { product }
  }

  /** Reads this worker's rows of A, or its columns of B, in a range of the inner dimension. The next call overwrites the result. */
  read(matrix: 'a' | 'b', inner: RowRange): Block {
    const outer = this.#rangesOf(this.i, this.j)[matrix === 'a' ? 0 : 1]
    return readBlock(this.#site, matrix, outer, inner, this.#site.memory[matrix])
  }

  /** The blocks of A and B with which the worker starts: A(i, j) and B(i, j), or those of the checkpoint. */
  startingBlocks(): [Block, Block] {
    const { resumed, width: k } = this.#site
    if (resumed?.['a']) return [resumed['a'].values as Block, resumed['b'].values as Block]
    return [this.read('a', blockRange(k, this.#grid.columns, this.j)), this.read('b', blockRange(k, this.#grid.rows, this.i))]
  }

  /** C(i, j) += a·b */
  multiply(a: Block, b: Block): void {
    this.#product.add(a, b)
  }

  /** Sends a block to the worker at (i, j), by default in the same layer. */
  send(matrix: keyof Blocks, values: Block, i: number, j: number, layer = this.layer): Task {
    return this.#messages.send(rankAt(this.#grid, i, j, layer), matrix, { values })
  }

  *receive(matrix: keyof Blocks, i: number, j: number, layer = this.layer): Task<Block> {
    return (yield* this.#messages.receive(matrix, rankAt(this.#grid, i, j, layer))).values as Block
  }

  /** Moves the blocks of A to the left, or those of B up, with wraparound. @returns the block that arrives */
  *shift(matrix: 'a' | 'b', block: Block, places: number): Task<Block> {
    const { i, j, layer } = this
    const [up, left] = matrix === 'a' ? [0, places] : [places, 0]
    if (rankAt(this.#grid, i - up, j - left, layer) === this.#site.rank) return block
    yield* this.send(matrix, block, i - up, j - left)
    return yield* this.receive(matrix, i + up, j + left)
  }

  /** Ends a step that is not the last one. @param held - The blocks that a checkpoint needs besides C @returns whether the run continues */
  step(held: Partial<Blocks> = {}): Task<boolean> {
    const site = this.#site
    const state = () =>
      Object.fromEntries(Object.entries({ ...held, c: this.c }).map(([name, values]) => [name, { shape: [values.length], values }]))
    return site.step(site.rank === 0 ? agreement(site, this.c, ...this.#rangesOf(0, 0)) : 0, state)
  }

  /** Ends the last step, in which rank 0 collects the blocks of C from layer 0. */
  *collect(): Task {
    const site = this.#site
    if (site.rank > 0) {
      if (this.layer === 0) yield* this.send('c', this.c, 0, 0)
      return void (yield* site.step(0, {}))
    }
    const { m, n, dtype } = sizesOf(site)
    const values = dtype === 'float32' ? new Float32Array(m * n) : new Float64Array(m * n)
    for (let i = 0; i < this.#grid.rows; i++)
      for (let j = 0; j < this.#grid.columns; j++) {
        const block = i + j === 0 ? this.c : yield* this.receive('c', i, j)
        const [rows, { start, end }] = this.#rangesOf(i, j)
        for (let row = rows.start, at = 0; row < rows.end; row++, at += end - start)
          values.set(block.subarray(at, at + end - start), row * n + start)
      }
    this.#result = { product: { shape: [m, n], values } }
    yield* site.step(agreement(site, values, { start: 0, end: m }, { start: 0, end: n }), this.#result)
  }

  /** The result of the role. It has no `product` if the run was stopped before the last step. */
  get outcome(): Outcome {
    return { state: this.#result ?? {} }
  }

  close(): void {
    this.#product.close()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  /** The rows and the columns of C(i, j). */
  #rangesOf(i: number, j: number): [RowRange, RowRange] {
    const { m, n } = sizesOf(this.#site)
    return [blockRange(m, this.#grid.rows, i), blockRange(n, this.#grid.columns, j)]
  }
}
