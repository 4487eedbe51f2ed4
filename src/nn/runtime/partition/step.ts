import type { Graph, TensorType } from '../../graph/graph.ts'
import type { NumericArray } from '../../../base/memory/dtype.ts'
import type { ArgumentName, Descriptor } from '../onednn/operations.ts'
import type { Primitive } from '../onednn/resources.ts'

/** A region of memory: an array that the caller binds, or a part of the executable's block. Slots are compared by identity. */
export interface Slot {
  readonly bytes: number
  /** The name of the bound array; absent for slots in the block. */
  readonly bound?: string
  /** For a view, the slot that contains it and the offset in bytes. */
  readonly within?: { readonly slot: Slot; readonly offset: number }
}

/** Resolves a view to its outermost slot and the offset in it. */
export function wholeOf(slot: Slot): { readonly slot: Slot; readonly offset: number } {
  if (slot.within === undefined) return { slot, offset: 0 }
  const whole = wholeOf(slot.within.slot)
  return { slot: whole.slot, offset: whole.offset + slot.within.offset }
}

/** A slot, and the layout of the tensor in it. */
export interface Operand {
  readonly slot: Slot
  readonly descriptor: Descriptor
}

/** One primitive of oneDNN. */
export interface PrimitiveStep {
  readonly kind: 'primitive'
  readonly primitive: Primitive
  readonly operands: readonly (readonly [ArgumentName, Operand])[]
  /** `to` may overwrite `from`, if no later step reads `from`. */
  readonly inPlace?: readonly [from: Slot, to: Slot]
}

/** One session of ONNX Runtime. */
export interface SessionStep {
  readonly kind: 'session'
  readonly graph: Graph
  /** Slots by the names of the graph's inputs and outputs. */
  readonly slots: ReadonlyMap<string, Slot>
}

/** One copy of bytes. */
export interface CopyStep {
  readonly kind: 'copy'
  readonly from: Slot
  readonly to: Slot
  /** As for a primitive. The copy then costs nothing. */
  readonly inPlace?: readonly [from: Slot, to: Slot]
}

/** Fills a slot with one float32 value. */
export interface FillStep {
  readonly kind: 'fill'
  readonly slot: Slot
  readonly value: number
}

/** A slot, and the shape and dtype with which a loop reads it. */
export type LoopOperand = TensorType & { readonly slot: Slot }

/** A JavaScript loop, for work on a few elements that no primitive supports. */
export interface LoopStep {
  readonly kind: 'loop'
  readonly operands: Readonly<Record<string, LoopOperand>>
  /** Binds the arrays of the operands. @returns The loop, which must not allocate */
  bind(arrays: Readonly<Record<string, NumericArray>>): () => void
}

/** A slot that is processed in equal parts, and the slot for the current part. */
export type Parts = Readonly<Record<'whole' | 'part', Slot>>

/** Runs `steps` once for each part of the inputs, and collects the parts of the output. */
export interface RepeatStep {
  readonly kind: 'repeat'
  readonly inputs: readonly Parts[]
  readonly output: Parts
  readonly steps: readonly Step[]
}

/** One instruction of a partitioned executable. */
export type Step = PrimitiveStep | SessionStep | CopyStep | FillStep | LoopStep | RepeatStep

/** The slots that a step reads or writes, with views resolved to their outermost slots. */
export function slotsOf(step: Step): readonly Slot[] {
  return partsOf(step).map((slot) => wholeOf(slot).slot)
}

function partsOf(step: Step): readonly Slot[] {
  switch (step.kind) {
    case 'primitive':
      return step.operands.map(([, { slot }]) => slot)
    case 'loop':
      return Object.values(step.operands).map(({ slot }) => slot)
    case 'repeat':
      return [...[...step.inputs, step.output].flatMap(({ whole, part }) => [whole, part]), ...step.steps.flatMap(partsOf)]
    case 'session':
      return [...step.slots.values()]
    case 'copy':
      return [step.from, step.to]
    case 'fill':
      return [step.slot]
  }
}
