import { koffi } from '../../../base/memory/koffi.ts'
import { elementCount, type TensorType } from '../../graph/graph.ts'
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { arrayConstructor, type NumericArray } from '../../../base/memory/dtype.ts'
import { DnnError } from '../onednn/library.ts'
import { args, type ArgumentName, type Pointer } from '../onednn/operations.ts'
import type { Resources } from '../onednn/resources.ts'
import { withoutSignals } from '../onednn/without-signals.ts'
import type { OrtSession, OrtTensor } from '../ort.ts'
import type { Block } from './block.ts'
import type { LoopStep, Operand, Parts, PrimitiveStep, RepeatStep, SessionStep, Slot, Step } from './step.ts'
import { wholeOf } from './step.ts'

/** The resources and memory that steps are bound to. */
export interface Binding {
  readonly resources: Resources
  readonly sessions: ReadonlyMap<Step, OrtSession>
  readonly block: Block
  /** The caller's arrays, by the name of the slot. */
  readonly arrays: ReadonlyMap<string, NumericArray>
}

/** Resolves all addresses. @returns A function that runs the steps in order, without allocating */
export function bindSteps(steps: readonly Step[], binding: Binding): () => void {
  return inOrder(steps.map((step) => bindStep(step, binding)))
}

function inOrder(calls: readonly (() => void)[]): () => void {
  return () => {
    for (const call of calls) call()
  }
}

function bindStep(step: Step, binding: Binding): () => void {
  if (step.kind === 'primitive') return bindPrimitive(step, binding)
  if (step.kind === 'session') return bindSession(step, binding)
  if (step.kind === 'loop') return bindLoop(step, binding)
  if (step.kind === 'repeat') return bindRepeat(step, binding)
  const bytesAt = (slot: Slot): Uint8Array => bytesOf(arrayOf(slot, { shape: [slot.bytes], dtype: 'uint8' }, binding))
  if (step.kind === 'fill') {
    const { value } = step
    const filled = arrayOf(step.slot, { shape: [step.slot.bytes / Float32Array.BYTES_PER_ELEMENT], dtype: 'float32' }, binding)
    return () => filled.fill(value)
  }
  const [source, target] = [bytesAt(step.from), bytesAt(step.to)]
  const isThere = source.buffer === target.buffer && source.byteOffset === target.byteOffset
  return isThere ? () => {} : () => target.set(source)
}

function bindRepeat({ inputs, output, steps }: RepeatStep, binding: Binding): () => void {
  const body = bindSteps(steps, binding)
  const calls = Array.from({ length: output.whole.bytes / output.part.bytes }, (_, n) => {
    const inWhole = ({ whole, part: { bytes } }: Parts): Slot => ({ bytes, within: { slot: whole, offset: n * bytes } })
    const copy = (from: Slot, to: Slot) => bindStep({ kind: 'copy', from, to }, binding)
    return [...inputs.map((input) => copy(inWhole(input), input.part)), body, copy(output.part, inWhole(output))]
  })
  return inOrder(calls.flat())
}

function bindLoop({ operands, bind }: LoopStep, binding: Binding): () => void {
  return bind(Object.fromEntries(Object.entries(operands).map(([name, { slot, ...type }]) => [name, arrayOf(slot, type, binding)])))
}

function bindSession(step: SessionStep, binding: Binding): () => void {
  const tensors = (values: readonly (TensorType & { readonly name: string })[]): Map<string, OrtTensor> =>
    new Map(
      values.map(({ name, shape, dtype }) => {
        const data = arrayOf(step.slots.get(name) as Slot, { shape, dtype }, binding)
        return [name, { shape: shape.map(Number), type: dtype, data }]
      }),
    )
  const session = binding.sessions.get(step) as OrtSession
  return session.bind(tensors(step.graph.inputs), tensors(step.graph.outputs))
}

/** Size of `dnnl_exec_arg_t`: a number, padding, an address. */
const argumentBytes = 16

function bindPrimitive({ primitive, operands }: PrimitiveStep, binding: Binding): () => void {
  const { functions, stream, setThreads } = binding.resources.library
  const list = new DataView(new ArrayBuffer(Math.max(argumentBytes * operands.length, 128)))
  operands.forEach(([name, operand], i) => {
    list.setInt32(argumentBytes * i, args[name satisfies ArgumentName], true)
    list.setBigUint64(argumentBytes * i + 8, memoryOf(operand, binding), true)
  })
  const bytes = new Uint8Array(list.buffer)
  const { pointer, kernel, threads } = primitive
  const count = operands.length
  return withoutSignals(kernel, () => {
    setThreads(threads)
    const status = functions.execute(pointer, stream, count, bytes) as number
    if (status !== 0) throw new DnnError('dnnl_primitive_execute', status)
  })
}

function memoryOf({ slot: part, descriptor }: Operand, { resources, block, arrays }: Binding): Pointer {
  const { slot, offset } = wholeOf(part)
  const start = slot.bound === undefined ? block.addressOf(slot) : (koffi.address(arrays.get(slot.bound) as NumericArray) as Pointer)
  return resources.memory(descriptor, start + BigInt(offset))
}

function arrayOf(part: Slot, { shape, dtype }: TensorType, { block, arrays }: Binding): NumericArray {
  const { slot, offset } = wholeOf(part)
  const { buffer, byteOffset } = slot.bound === undefined ? block.bytesOf(slot) : (arrays.get(slot.bound) as NumericArray)
  const Constructor = arrayConstructor(dtype) as unknown as new (buffer: ArrayBufferLike, offset: number, length: number) => NumericArray
  return new Constructor(buffer, byteOffset + offset, elementCount(shape.map(Number)))
}
