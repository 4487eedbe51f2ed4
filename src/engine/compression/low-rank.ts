import type { AllReduceAlgorithm, Communicator, Operation } from '../../fabric/communicator.ts'
import type { RankTask } from '../../fabric/launch.ts'
import type { Kernels } from '../../base/kernels/kernels.ts'
import type { F32, U8 } from '../../base/memory/dtype.ts'
import { tailLength } from '../parameters/layout.ts'
import type { Layer } from './codec.ts'
import type { LowRankSpec } from './table.ts'

/** A matrix M as the product of two thin ones, P·Qᵀ. */
export interface LowRank {
  /** The number of columns of P and Q. */
  readonly rank: number
  /** The declared array that keeps the Q of every matrix. The next step starts from it. */
  readonly basis: string
}

/** The offsets of a layer: its matrix in the flat buffer, P in the first sum, and Q in the second. */
interface Matrix {
  readonly start: number
  readonly rows: number
  readonly columns: number
  readonly p: number
  readonly q: number
}

/** Views of a {@link Matrix}. They are created once, so that a step allocates nothing. */
interface Factors {
  readonly whole: F32
  /** Rows of M. */
  readonly m: readonly F32[]
  /** Columns of P, of Q, and of the previous step's Q. */
  readonly p: readonly F32[]
  readonly q: readonly F32[]
  readonly basis: readonly F32[]
  readonly lost: F32 | undefined
}

/** The array that a rank sums, and the state that it keeps between steps. */
interface Summed {
  readonly data: F32
  /** Initially zero. */
  readonly basis: F32
  /** Receives the approximation error of this rank's matrices. */
  readonly lost: F32 | undefined
}

interface Plain {
  readonly start: number
  readonly length: number
  readonly at: number
}

/**
 * Sums matrices as products of two thin factors. The factors are linear in the matrix, so an all-reduce can sum them, and the traffic does
 * not grow with the number of ranks.
 *
 *   P ← Σᵢ Mᵢ·Q;   orthonormalise the columns of P
 *   Q ← Σᵢ Mᵢᵀ·P;   Σᵢ Mᵢ ≈ P·Qᵀ
 *
 * @see Vogels, Karimireddy, Jaggi, PowerSGD, NeurIPS 2019, algorithm 1
 */
export class LowRankSum {
  readonly #matrices: Matrix[] = []
  readonly #plain: Plain[] = []
  readonly spec: LowRankSpec
  readonly #length: number
  /** The lengths of the two sums, in floats. */
  readonly #sizes: readonly [number, number]
  #factors: readonly Factors[] = []
  /** The byte offset of the flat buffer that `#factors` refer to. */
  #boundAt = -1

  constructor(spec: LowRankSpec, layers: readonly Layer[], length: number) {
    const { rank } = spec
    this.spec = spec
    this.#length = length
    let [first, second] = [0, 0]
    for (const { offset: start, length, shape, isCoded } of layers) {
      const rows = shape[0] ?? 1
      const columns = length / rows
      // A small matrix is sent unchanged, because its factors would save little.
      if (isCoded && 2 * rank * (rows + columns) < length) {
        this.#matrices.push({ start, rows, columns, p: first, q: second })
        first += rank * rows
        second += rank * columns
      } else {
        this.#plain.push({ start, length, at: first })
        first += length
      }
    }
    this.#sizes = [first + tailLength, second]
  }

  /** Bytes of both sums. */
  get roomBytes(): number {
    return 4 * (this.#sizes[0] + this.#sizes[1])
  }

  #sumsIn({ buffer, byteOffset }: U8): readonly [F32, F32] {
    const [first, second] = this.#sizes
    return [new Float32Array(buffer, byteOffset, first), new Float32Array(buffer, byteOffset + 4 * first, second)]
  }

  /** The collectives of one sum, in order. */
  exchanges(room: U8, _rank: number, algorithm: AllReduceAlgorithm): readonly Operation[] {
    return this.#sumsIn(room).map((data) => ({ kind: 'allReduce', data, op: 'sum', algorithm }))
  }

  #bind({ data, basis, lost }: Summed, first: F32, second: F32): readonly Factors[] {
    if (this.#boundAt === data.byteOffset) return this.#factors
    this.#boundAt = data.byteOffset
    const cut = (flat: F32, start: number, count: number, length: number): F32[] =>
      Array.from({ length: count }, (_, i) => flat.subarray(start + i * length, start + (i + 1) * length))
    const k = this.spec.rank
    this.#factors = this.#matrices.map(({ start, rows, columns, p, q }) => ({
      whole: data.subarray(start, start + rows * columns),
      m: cut(data, start, rows, columns),
      p: cut(first, p, k, rows),
      q: cut(second, q, k, columns),
      basis: cut(basis, start, k, columns),
      lost: lost?.subarray(start, start + rows * columns),
    }))
    return this.#factors
  }

  /**
   * Replaces `data` by an approximation of its sum over all ranks.
   * @param draw - Must give the same numbers on every rank
   */
  *sum(
    comm: Communicator,
    algorithm: AllReduceAlgorithm,
    room: U8,
    summed: Summed,
    kernels: Kernels,
    draw: (into: F32, first: number) => void,
  ): RankTask {
    const { data } = summed
    const [first, second] = this.#sumsIn(room)
    const [sumFirst, sumSecond] = this.exchanges(room, comm.rank, algorithm) as [Operation, Operation]
    const factors = this.#bind(summed, first, second)
    const tail = first.length - tailLength

    for (const { start, length, at } of this.#plain) first.set(data.subarray(start, start + length), at)
    first.set(data.subarray(this.#length, this.#length + tailLength), tail)
    for (const { m, p, basis } of factors) {
      for (const [c, column] of basis.entries()) {
        // A column is zero in the first step, and if the rank of the gradient was lower than the number of columns.
        if (kernels.dot(column, column) === 0) draw(column, c * column.length)
        for (let i = 0; i < m.length; i++) p[c][i] = kernels.dot(m[i], column)
      }
    }
    yield comm.start(sumFirst, { waitsAtOnce: true, phase: 'gradients' })

    second.fill(0)
    for (const { whole, m, p, q, lost } of factors) {
      for (let c = 0; c < p.length; c++) {
        straighten(kernels, p, c)
        for (let i = 0; i < m.length; i++) kernels.axpy(p[c][i], m[i], q[c])
      }
      if (!lost) continue
      addProduct(kernels, -1, p, q, m)
      kernels.copy(whole, lost)
    }
    yield comm.start(sumSecond, { waitsAtOnce: true, phase: 'gradients' })

    for (const { start, length, at } of this.#plain) data.set(first.subarray(at, at + length), start)
    data.set(first.subarray(tail), this.#length)
    for (const { whole, m, p, q, basis } of factors) {
      whole.fill(0)
      addProduct(kernels, 1, p, q, m)
      for (const [c, column] of basis.entries()) {
        kernels.copy(q[c], column)
        toUnit(kernels, column)
      }
    }
  }
}

/** M += factor·P·Qᵀ */
function addProduct(kernels: Kernels, factor: 1 | -1, p: readonly F32[], q: readonly F32[], m: readonly F32[]): void {
  for (let c = 0; c < p.length; c++) for (let i = 0; i < m.length; i++) kernels.axpy(factor * p[c][i], q[c], m[i])
}

/** Gram–Schmidt: makes column `c` orthogonal to the earlier columns and normalises it. A second pass removes rounding errors. */
function straighten(kernels: Kernels, columns: readonly F32[], c: number): void {
  const own = columns[c]
  for (let round = 0; round < 2; round++) {
    for (let other = 0; other < c; other++) kernels.axpy(-kernels.dot(columns[other], own), columns[other], own)
    toUnit(kernels, own)
  }
}

function toUnit(kernels: Kernels, vector: F32): void {
  const length = Math.sqrt(kernels.dot(vector, vector))
  if (length > 0) kernels.scale(1 / length, vector)
}
