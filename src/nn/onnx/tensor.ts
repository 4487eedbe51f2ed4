import type { ReadExternal } from './options.ts'
import { DataError } from '../../base/errors.ts'
import { elementCount } from '../graph/graph.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { type messages, onnx } from '../../base/files/onnx-proto.ts'
import { floatTypes, type Static } from './operand.ts'
import { sixteenBitValues } from './small-floats.ts'
import { derivedFrom } from '../../base/memory/mapped.ts'

type TensorProto = messages.ITensorProto

const kinds = onnx.TensorProto.DataType

/** The size and the reader of a raw element, by element type. */
const raw: Readonly<Record<number, { readonly bytes: number; readonly read: (view: DataView, at: number) => number }>> = {
  [kinds.FLOAT]: { bytes: 4, read: (view, at) => view.getFloat32(at, true) },
  [kinds.DOUBLE]: { bytes: 8, read: (view, at) => view.getFloat64(at, true) },
  [kinds.FLOAT16]: { bytes: 2, read: (view, at) => halfToNumber(view.getUint16(at, true)) },
  [kinds.BFLOAT16]: { bytes: 2, read: (view, at) => bfloatToNumber(view.getUint16(at, true)) },
  [kinds.INT64]: { bytes: 8, read: (view, at) => Number(view.getBigInt64(at, true)) },
  [kinds.INT32]: { bytes: 4, read: (view, at) => view.getInt32(at, true) },
  [kinds.INT16]: { bytes: 2, read: (view, at) => view.getInt16(at, true) },
  [kinds.INT8]: { bytes: 1, read: (view, at) => view.getInt8(at) },
  [kinds.UINT8]: { bytes: 1, read: (view, at) => view.getUint8(at) },
  [kinds.BOOL]: { bytes: 1, read: (view, at) => view.getUint8(at) },
}

/**
 * Reads a stored tensor. All float types become float32, and all integer types int64.
 * @throws {DataError} DATA if its type is unsupported, or its data is incomplete
 */
export function readTensor(tensor: TensorProto, external?: ReadExternal): Static {
  const name = tensor.name ?? ''
  const type = Number(tensor.dataType ?? 0)
  const shape = (tensor.dims ?? []).map(Number)
  const count = elementCount(shape)
  const form = raw[type]
  if (form === undefined) {
    const got = kindNames.get(type) ?? `type ${type}`
    throw new DataError(`import: the tensor ${name} has an unsupported element type — expected floats, integers or bool, got ${got}`)
  }
  const bytes = bytesOf(tensor, external)
  const given = bytes === undefined ? lists(tensor, type) : undefined
  const got = bytes === undefined ? (given?.length ?? 0) : bytes.byteLength / form.bytes
  if (got !== count) {
    throw new DataError(`import: the tensor ${name} is damaged — expected ${count} elements for [${shape.join(', ')}], got ${got}`)
  }
  if (type === kinds.FLOAT && bytes !== undefined) return { kind: 'static', dtype: 'float32', shape, data: floatsIn(bytes) }
  const isFloat = floatTypes.has(type)
  const data = isFloat ? new Float32Array(count) : new Float64Array(count)
  if (bytes !== undefined) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    for (let i = 0; i < count; i++) data[i] = form.read(view, i * form.bytes)
  } else {
    for (let i = 0; i < count; i++) data[i] = given?.[i] as number
  }
  if (data instanceof Float32Array) return { kind: 'static', dtype: 'float32', shape, data: derivedFrom(bytes, data) }
  return { kind: 'static', dtype: type === kinds.BOOL ? 'bool' : 'int64', shape, data }
}

/** Raw float32 data as an array. A part of a larger buffer is copied, because it can start at any byte and would keep that buffer alive. */
export function floatsIn(bytes: Uint8Array): F32 {
  return new Float32Array((bytes.byteLength === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes)).buffer as ArrayBuffer)
}

const kindNames = new Map(Object.entries(kinds).map(([name, number]) => [Number(number), name.toLowerCase()]))

/** The raw bytes of a tensor, from the file or from external data. Undefined if its elements are stored as a list. */
export function bytesOf(tensor: TensorProto, external?: ReadExternal): Uint8Array | undefined {
  if (tensor.dataLocation !== onnx.TensorProto.DataLocation.EXTERNAL) {
    const bytes = tensor.rawData
    return bytes === null || bytes === undefined || bytes.byteLength === 0 ? undefined : bytes
  }
  const entry = (key: string): string | undefined => tensor.externalData?.find((each) => each.key === key)?.value ?? undefined
  const location = entry('location') ?? ''
  if (external === undefined) {
    throw new DataError(
      `import: the weights of ${tensor.name} are in another file, ${location} — expected it beside the model (load the model by its path)`,
    )
  }
  const length = entry('length')
  return external(location, Number(entry('offset') ?? 0), length === undefined ? undefined : Number(length))
}

/** Reads elements that are stored as a list. 16-bit floats are stored as their bit patterns. */
function lists(tensor: TensorProto, type: number): readonly number[] {
  if (type === kinds.FLOAT) return tensor.floatData ?? []
  if (type === kinds.DOUBLE) return tensor.doubleData ?? []
  if (type === kinds.INT64) return (tensor.int64Data ?? []).map(Number)
  const numbers = (tensor.int32Data ?? []).map(Number)
  if (type === kinds.FLOAT16) return numbers.map(halfToNumber)
  return type === kinds.BFLOAT16 ? numbers.map(bfloatToNumber) : numbers
}

const halfToNumber = (bits: number): number => sixteenBitValues(10)[bits & 0xffff]!
const bfloatToNumber = (bits: number): number => sixteenBitValues(7)[bits & 0xffff]!
