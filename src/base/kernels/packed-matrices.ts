import { release } from '../memory/mapped.ts'
import { withHugePages } from '../memory/pages.ts'
import { ReservedMemory } from './kernel-memory.ts'

/** The weight of a dense layer, `[units, features]`. */
export interface Matrix {
  readonly values: Float32Array
  readonly units: number
  readonly features: number
}

/** The layout of a matrix for assembly/panels.ts. */
interface Panels extends Matrix {
  readonly panels: number
  readonly chunks: number
  readonly isNarrow: boolean
  readonly bytes: number
}

/** The most rows that are copied to the kernels at once. */
const rowsAtOnce = 16
/** A WebAssembly memory has 4 GiB, of which the rows need a little. */
const mostBytes = 3.75 * 2 ** 30

/**
 * Copies of matrices whose values came from bfloat16. A product with few rows waits for memory, so half the bytes take about half the time.
 * No value is rounded: other matrices, such as adapters, stay float32.
 */
export class PackedMatrices {
  readonly #memory: ReservedMemory
  readonly #input: Float32Array
  readonly #output: Float32Array
  readonly #packed = new Map<string, Panels & { readonly address: number }>()

  private constructor(all: readonly Panels[], bytes: number) {
    const inputs = rowsAtOnce * 8 * Math.max(...all.map(({ chunks }) => chunks))
    const outputs = rowsAtOnce * 4 * Math.max(...all.map(({ panels }) => panels))
    this.#memory = new ReservedMemory(bytes + 4 * (inputs + outputs), false)
    withHugePages(new Uint8Array(this.#memory.buffer))
    this.#input = this.#memory.allocate('float32', inputs, 'rows')
    this.#output = this.#memory.allocate('float32', outputs, 'products')
  }

  /** Undefined if the copies would save less than a quarter of the bytes, or are too large. */
  static of(matrices: ReadonlyMap<string, Matrix>): PackedMatrices | undefined {
    const all = [...matrices.values()].map(panelsOf)
    const bytes = all.reduce((sum, each) => sum + each.bytes, 0)
    if (bytes > mostBytes || bytes > all.reduce((sum, { values }) => sum + 0.75 * values.byteLength, 0)) return undefined
    const packed = new PackedMatrices(all, bytes)
    if ([...matrices.keys()].every((name, at) => packed.#add(name, all[at]))) return packed
    packed.release()
    return undefined
  }

  /** result = x·Wᵀ. The result of a row does not depend on the other rows. */
  multiply(name: string, x: Float32Array, result: Float32Array): void {
    const matrix = this.#packed.get(name)!
    const { address, panels, chunks, isNarrow, units, features } = matrix
    for (let first = 0; first < x.length / features; first += rowsAtOnce) {
      const rows = this.#copyRows(x, first, matrix)
      this.#memory.exports.multiplyPanels(address, panels, chunks, isNarrow, this.#input.byteOffset, rows, this.#output.byteOffset)
      for (let row = 0; row < rows; row++)
        result.set(this.#output.subarray(4 * panels * row, 4 * panels * row + units), (first + row) * units)
    }
  }

  /** Call this once, after the last product. */
  release(): void {
    this.#memory.release()
  }

  /** @returns false if a value does not fit into bfloat16, although the sample did */
  #add(name: string, matrix: Panels): boolean {
    const { values, units, panels, chunks, isNarrow, bytes } = matrix
    const address = this.#memory.allocate('uint8', bytes, name).byteOffset
    this.#packed.set(name, { ...matrix, address })
    for (let first = 0; first < units; first += rowsAtOnce) {
      const rows = this.#copyRows(values, first, matrix)
      this.#input.fill(0, rows * 8 * chunks, rowsAtOnce * 8 * chunks)
      const to = address + (first / 4) * (bytes / 4 / panels)
      if (!this.#memory.exports.packPanels(this.#input.byteOffset, to, bytes / 4, 4 * Math.ceil(rows / 4), chunks, isNarrow)) return false
    }
    release(values)
    return true
  }

  /** Copies the rows from `first` on to the input, and fills their last chunks with zeros. @returns their number */
  #copyRows(from: Float32Array, first: number, { features, chunks }: Panels): number {
    const [rows, width] = [Math.min(rowsAtOnce, from.length / features - first), 8 * chunks]
    this.#input.set(from.subarray(first * features, (first + rows) * features))
    for (let row = rows - 1; row >= 0 && features < width; row--)
      this.#input.copyWithin(row * width, row * features, (row + 1) * features).fill(0, row * width + features, (row + 1) * width)
    return rows
  }
}

/** The first values decide on the format. Packing checks the others. */
function panelsOf(matrix: Matrix): Panels {
  const [panels, chunks] = [Math.ceil(matrix.units / 4), Math.ceil(matrix.features / 8)]
  const isNarrow = new Uint32Array(matrix.values.slice(0, 256).buffer).every((bits) => (bits & 0xffff) === 0)
  return { ...matrix, panels, chunks, isNarrow, bytes: panels * chunks * (isNarrow ? 64 : 128) }
}
