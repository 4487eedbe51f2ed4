/**
 * Jobs and results on their way between threads and processes. The weights of a large model would be copied at every stage, so large arrays
 * of float32 travel next to the serialised rest. The encoded trees of a result do too, viewed as float32.
 */
import { DefaultDeserializer, DefaultSerializer } from 'node:v8'
import { movable } from '../../base/memory/movable.ts'

/** A serialised value. It can be posted to a thread, or serialised again. */
export interface Packed {
  readonly bytes: Uint8Array
  readonly arrays: readonly Float32Array[]
}

/** Smaller arrays stay inside the bytes. */
const largeBytes = 2 ** 14

/** Node documents these methods for subclasses, but its types lack them. */
const Writer = DefaultSerializer as unknown as abstract new () => DefaultSerializer & { _writeHostObject(view: ArrayBufferView): void }
const Reader = DefaultDeserializer as unknown as abstract new (bytes: Uint8Array) => DefaultDeserializer & { _readHostObject(): unknown }

class Packer extends Writer {
  readonly arrays: Float32Array[] = []
  takesBytes = false

  override _writeHostObject(view: ArrayBufferView): void {
    const { buffer, byteOffset, byteLength } = view
    const areBytes = this.takesBytes && view.constructor === Uint8Array && (byteOffset | byteLength) % 4 === 0
    const floats = areBytes ? new Float32Array(buffer, byteOffset, byteLength / 4) : view
    const isLarge = floats instanceof Float32Array && byteLength >= largeBytes
    this.writeUint32(isLarge ? this.arrays.push(floats) : 0)
    if (isLarge) this.writeUint32(Number(areBytes))
    else super._writeHostObject(view)
  }
}

class Unpacker extends Reader {
  readonly #arrays: Packed['arrays']

  constructor({ bytes, arrays }: Packed) {
    super(bytes)
    this.#arrays = arrays
  }

  override _readHostObject(): unknown {
    const number = this.readUint32()
    if (number === 0) return super._readHostObject()
    const floats = this.#arrays[number - 1] as Float32Array
    return this.readUint32() === 1 ? new Uint8Array(floats.buffer, floats.byteOffset, floats.byteLength) : floats
  }
}

/** Serialises a value. Its large arrays are not copied. */
export function pack(value: unknown, takesBytes = false): Packed {
  const packer = new Packer()
  packer.takesBytes = takesBytes
  packer.writeHeader()
  packer.writeValue(value)
  return { bytes: packer.releaseBuffer(), arrays: packer.arrays }
}

/** The value again. It has the very arrays of `packed`. */
export function unpack(packed: Packed): unknown {
  const unpacker = new Unpacker(packed)
  unpacker.readHeader()
  return unpacker.readValue()
}

/** The same value in shared memory, so that all threads read one copy. Arrays that are already there stay. */
export function inSharedMemory({ bytes, arrays }: Packed): Packed {
  const copy = new Uint8Array(new SharedArrayBuffer(bytes.length))
  copy.set(bytes)
  return { bytes: copy, arrays: arrays.map((array) => (array.buffer instanceof SharedArrayBuffer ? array : sharedCopy(array))) }
}

/** Packs the result of a rank for `transfer`. Arrays that are not `movable` are copied, because the next run may use their memory. */
export function packResult(result: unknown): Packed {
  const { bytes, arrays } = pack(result, true)
  return { bytes, arrays: arrays.map((array) => (movable.delete(array.buffer) ? array : array.slice())) }
}

function sharedCopy(array: Float32Array): Float32Array {
  const copy = new Float32Array(new SharedArrayBuffer(array.byteLength))
  copy.set(array)
  return copy
}
