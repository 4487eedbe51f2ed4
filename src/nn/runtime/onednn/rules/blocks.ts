/**
 * Building blocks for recurrent layers on oneDNN. A block holds the `batch · hidden` values of one gate or state at one step. oneDNN's own
 * RNN primitives are not used, because they hide the gates and cells, which other segments of a cut graph need.
 */
import type { Recorder } from '../../partition/recorder.ts'
import type { Operand, Slot } from '../../partition/step.ts'
import type { Activation } from '../operations.ts'
import type { Primitive, Resources } from '../resources.ts'
import { floats } from './rule.ts'

const bytesEach = Float32Array.BYTES_PER_ELEMENT

/** The work of one step takes microseconds. A second thread would have to be woken each time, and would be late on a busy core. */
const threadsOfStep = 1

/** The strides of the first three dimensions of `[steps, gates, batch, hidden]`. */
type Distances = readonly [step: number, gate: number, row: number]

/** Records arithmetic on blocks of `batch · hidden` values. Contiguous blocks are processed in one call. */
export class Blocks {
  readonly #record: Recorder
  readonly #resources: Resources
  readonly #batch: number
  readonly #hidden: number
  /** Number of values in a block. */
  readonly #size: number
  /** All steps do the same operations on different blocks, so they share their primitives. */
  readonly #primitives = new Map<string, Primitive>()

  constructor({ record, resources }: { readonly record: Recorder; readonly resources: Resources }, batch: number, hidden: number) {
    this.#record = record
    this.#resources = resources
    this.#batch = batch
    this.#hidden = hidden
    this.#size = batch * hidden
  }

  /** Allocates `count` blocks. */
  make(count: number): Slot {
    return this.#record.newSlot(count * this.#size)
  }

  /** A view of `count` blocks, starting at block `first`. */
  at(blocks: Slot, first: number, count = 1): Slot {
    const bytes = this.#size * bytesEach
    return { bytes: count * bytes, within: { slot: blocks, offset: first * bytes } }
  }

  /** Views of four consecutive gates, each with `count` blocks. */
  gatesIn(blocks: Slot, first = 0, count = 1): readonly [Slot, Slot, Slot, Slot] {
    const gate = (k: number): Slot => this.at(blocks, first + k * count, count)
    return [gate(0), gate(1), gate(2), gate(3)]
  }

  /** The blocks of the initial state, or zeros if there is none. */
  initial(state: string | undefined, count: number): Slot {
    if (state !== undefined) return this.#record.plainSlot(state)
    const zeros = this.make(count)
    this.#record.clear(zeros)
    return zeros
  }

  /** to = left ∘ right, or to += left ∘ right */
  combine(operator: 'add' | 'sub' | 'mul', [left, right]: readonly [Slot, Slot], to: Slot, adds = false): void {
    const data = this.#line(to)
    const primitive = this.#primitives.getOrInsertComputed(`${operator} ${adds} ${to.bytes}`, () =>
      this.#resources.primitive({ kind: 'binary', operator, data, right: data }, { adds }, this.#threadsFor(to)),
    )
    const operand = (slot: Slot) => ({ slot, descriptor: data })
    this.#record.run(primitive, { src: operand(left), src1: operand(right), dst: operand(to) })
  }

  /** to = activation(from); `alpha` and `beta` are those of `linear`, αx + β. */
  activate(activation: Activation, from: Slot, to: Slot, [alpha, beta]: readonly [number, number] = [0, 0]): void {
    const data = this.#line(to)
    const primitive = this.#activation(activation, to, alpha, beta)
    this.#record.run(primitive, { src: { slot: from, descriptor: data }, dst: { slot: to, descriptor: data } })
  }

  /** to = upstream · activation′, in terms of the activation's value. */
  activationGradient(activation: 'sigmoid' | 'tanh', value: Slot, upstream: Slot, to: Slot): void {
    const data = this.#line(to)
    const hint = this.#activation(activation, to, 0, 0).operation
    const primitive = this.#primitives.getOrInsertComputed(`${activation} gradient ${to.bytes}`, () =>
      this.#resources.primitive({ kind: 'eltwise-gradient', activation, alpha: 0, data, hint }, {}, this.#threadsFor(to)),
    )
    const operand = (slot: Slot) => ({ slot, descriptor: data })
    this.#record.run(primitive, { dst: operand(value), diffDst: operand(upstream), diffSrc: operand(to) })
  }

  /** Runs JavaScript on some blocks. */
  loop<Name extends string>(
    body: (arrays: Readonly<Record<Name, Float32Array>>) => void,
    slots: Readonly<Record<NoInfer<Name>, Slot>>,
  ): void {
    const operands = Object.fromEntries(Object.entries<Slot>(slots).map(([name, slot]) => [name, floats(slot)]))
    this.#record.loop(operands, (arrays) => () => body(arrays as Record<Name, Float32Array>))
  }

  copy(from: Slot, to: Slot): Slot {
    const data = this.#line(to)
    this.#record.reorder({ slot: from, descriptor: data }, { slot: to, descriptor: data })
    return to
  }

  /** Copies `[steps, gates]` blocks from one set of strides to another. */
  arrange(extents: readonly [steps: number, gates: number], from: Slot, apart: Distances, to: Slot, toApart: Distances): void {
    const shape = [...extents, this.#batch, this.#hidden]
    const [source, target] = [apart, toApart].map((distances) => this.#resources.strided(shape, [...distances, 1])) as [bigint, bigint]
    const primitive = this.#primitives.getOrInsertComputed(`${extents.join(' ')} from ${apart.join(' ')} to ${toApart.join(' ')}`, () =>
      this.#resources.reorder(source, target, this.#threadsFor(to)),
    )
    this.#record.run(primitive, { src: { slot: from, descriptor: source }, dst: { slot: to, descriptor: target } })
  }

  /** Strides for contiguous blocks, grouped by step. */
  byStep(gates: number): Distances {
    return [gates * this.#size, this.#size, this.#hidden]
  }

  /** Strides for contiguous blocks, grouped by gate. */
  byGate(steps: number): Distances {
    return [this.#size, steps * this.#size, this.#hidden]
  }

  /** A view of side-by-side gates that starts at `gate`. */
  fromGate(rows: Slot, gate: number): Slot {
    const offset = gate * this.#hidden * bytesEach
    return { bytes: rows.bytes - offset, within: { slot: rows, offset } }
  }

  /** Strides for gates that are side by side: each step is one `[batch, gates·hidden]` matrix. */
  sideBySide(gates: number): Distances {
    return [gates * this.#size, this.#hidden, gates * this.#hidden]
  }

  /**
   * Multiplies by the transposed weights of some gates: y_k += x·W_kᵀ, or y = x·Wᵀ + b.
   * @param recurrent - The value `[…, hidden]` that contains the weights
   * @param gates - The first gate and the number of gates
   */
  forward(recurrent: string, [first, count]: readonly [number, number], packs: boolean, bias?: string): (x: Slot, y: Slot) => void {
    const [batch, hidden] = [this.#batch, this.#hidden]
    const square = hidden * hidden
    const whole = this.#record.plainSlot(recurrent)
    const slot = { bytes: count * square * bytesEach, within: { slot: whole, offset: first * square * bytesEach } }
    const seen = { slot, descriptor: this.#resources.strided([count, hidden, hidden], [square, 1, hidden]) }
    const shapes = { x: [1, batch, hidden], weights: [count, hidden, hidden], y: [count, batch, hidden] }
    return this.#product(shapes, seen, packs, bias)
  }

  /** Like {@link forward}, as a single product for gates that are side by side: y += x·Wᵀ. */
  forwardSideBySide(recurrent: string, gates: number, packs: boolean): (x: Slot, y: Slot) => void {
    const [batch, hidden] = [this.#batch, this.#hidden]
    const shape = [1, hidden, gates * hidden]
    const seen = {
      slot: this.#record.plainSlot(recurrent),
      descriptor: this.#resources.strided(shape, [gates * hidden * hidden, 1, hidden]),
    }
    return this.#product({ x: [1, batch, hidden], weights: shape, y: [1, batch, gates * hidden] }, seen, packs)
  }

  /** Multiplies the side-by-side gradients of the gate pre-activations by the weights: dx += dy·W. */
  backward(recurrent: string, gates: number, packs: boolean): (dy: Slot, dx: Slot) => void {
    const [batch, hidden] = [this.#batch, this.#hidden]
    const shape = [1, gates * hidden, hidden]
    const seen = this.#record.readPlain(recurrent, shape)
    return this.#product({ x: [1, batch, gates * hidden], weights: shape, y: [1, batch, hidden] }, seen, packs)
  }

  #product(
    shapes: Readonly<Record<'x' | 'weights' | 'y', readonly number[]>>,
    weights: Operand,
    packs: boolean,
    bias?: string,
  ): (x: Slot, y: Slot) => void {
    const resources = this.#resources
    const { precision } = resources
    const [src, dst, row] = [resources.plain(shapes.x, precision), resources.plain(shapes.y), [1, 1, this.#hidden]]
    const layouts = { src, weights: resources.any(shapes.weights, precision), bias: bias === undefined ? null : resources.plain(row), dst }
    const primitive = resources.primitive({ kind: 'matmul', packs, ...layouts }, { adds: bias === undefined }, threadsOfStep)
    // The weights are converted to the kernel's layout once for all steps.
    const liked = this.#record.temporary(primitive.query('weights') ?? weights.descriptor)
    this.#record.reorder(weights, liked)
    const shift = bias === undefined ? undefined : this.#record.readPlain(bias, row)
    const read = this.#reader(resources.plain(shapes.x), src)
    return (x, y) => {
      this.#record.run(primitive, { src: read(x), weights: liked, bias: shift, dst: { slot: y, descriptor: dst } })
    }
  }

  /** Returns a function that reads a block as an operand. It rounds the block if the operand has another format. */
  #reader(stored: bigint, wanted: bigint): (slot: Slot) => Operand {
    if (stored === wanted) return (slot) => ({ slot, descriptor: stored })
    const rounding = this.#resources.reorder(stored, wanted, threadsOfStep)
    return (slot) => {
      const dst = this.#record.temporary(wanted)
      this.#record.run(rounding, { src: { slot, descriptor: stored }, dst })
      return dst
    }
  }

  #threadsFor({ bytes }: Slot): number {
    return bytes > 4 * this.#size * bytesEach ? this.#resources.threads : threadsOfStep
  }

  #line({ bytes }: Slot): bigint {
    return this.#resources.plain([bytes / bytesEach])
  }

  #activation(activation: Activation, to: Slot, alpha: number, beta: number): Primitive {
    return this.#primitives.getOrInsertComputed(`${activation} ${alpha} ${beta} ${to.bytes}`, () =>
      this.#resources.primitive({ kind: 'eltwise', activation, alpha, beta, data: this.#line(to) }, {}, this.#threadsFor(to)),
    )
  }
}
