/**
 * The weights of a large model are ordinary typed arrays whose memory is mapped from a scratch file (`data/disk/disk-arrays.ts`). Only the
 * pages that a process has touched count as its memory. Code that passes over all weights uses these functions, so that it never holds more
 * than one tensor. They also accept arrays in ordinary memory.
 */

/** The place of a mapped buffer. */
export interface Mapping {
  readonly owner: {
    readonly file: { read(into: ArrayBufferView, position: number): void }
    keep(values: Float32Array): Float32Array
  }
  /** The position of the buffer in the file, in bytes. */
  readonly at: number
  release(): void
}

export const mappings = new WeakMap<ArrayBufferLike, Mapping>()

/** A piece of this size stays in the processor's cache. */
export const pieceBytes = 2 ** 18

export const isMapped = (array: unknown): boolean => ArrayBuffer.isView(array) && mappings.has(array.buffer)

/** Frees the memory of a mapped array. It keeps its values. */
export function release(array: unknown): void {
  if (ArrayBuffer.isView(array)) mappings.get(array.buffer)?.release()
}

/** Returns `result`, which was computed from `source`. If `source` is mapped, the result is mapped too, and neither takes memory. */
export function derivedFrom<Values extends Float32Array>(source: unknown, result: Values): Values {
  const mapping = ArrayBuffer.isView(source) ? mappings.get(source.buffer) : undefined
  mapping?.release()
  return (mapping?.owner.keep(result) ?? result) as Values
}

/** Yields the bytes in order, without touching mapped pages. Each piece may be overwritten by the next. */
export function* piecesOf(bytes: Uint8Array, mostBytes: number): Generator<Uint8Array> {
  const mapping = mappings.get(bytes.buffer)
  if (mapping === undefined) {
    for (let at = 0; at < bytes.length; at += mostBytes) yield bytes.subarray(at, at + mostBytes)
    return
  }
  const buffer = new Uint8Array(Math.min(bytes.length, mostBytes, pieceBytes))
  for (let at = 0; at < bytes.length; at += buffer.length) {
    const piece = buffer.subarray(0, bytes.length - at)
    mapping.owner.file.read(piece, mapping.at + bytes.byteOffset + at)
    yield piece
  }
}
