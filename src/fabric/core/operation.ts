import { DTypeError, ShapeError } from '../../base/errors.ts'
import { dtypeOf, type NumericArray } from '../../base/memory/dtype.ts'
import { blockOf } from '../collectives/blocks.ts'
import type { BlockLengths, Operation } from '../communicator.ts'

/** User tags are `[0, tagLimit)`; the schedules use the tags above. */
export const tagLimit = 2 ** 20

/**
 * Rejects an operation that is invalid regardless of what the other ranks do.
 * @throws {ShapeError} for a wrong length, rank or tag; {@link DTypeError} for elements that cannot be reduced or differ between the two
 * arrays.
 */
export function validateOperation(operation: Operation, rank: number, size: number): void {
  switch (operation.kind) {
    case 'barrier':
    case 'broadcast':
      break
    case 'send':
      validatePeer(operation.to, operation.tag, size, 'send: no such receiver')
      return
    case 'recv':
      validatePeer(operation.from, operation.tag, size, 'recv: no such sender')
      return
    case 'reduce':
    case 'allReduce':
      validateReducible(operation.kind, operation.data)
      break
    case 'reduceScatter':
      validateReducible(operation.kind, operation.data)
      validateBlock(operation.kind, operation.into, operation.data, rank, size, operation.lengths)
      break
    case 'allGather':
      validateBlock(operation.kind, operation.data, operation.into, rank, size, operation.lengths)
      break
    case 'gather':
      if (rank === operation.root) validateBlock(operation.kind, operation.data, needed(operation.into, 'gather', 'into'), rank, size)
      break
    case 'scatter':
      if (rank === operation.root) validateBlock(operation.kind, operation.into, needed(operation.data, 'scatter', 'data'), rank, size)
      break
    case 'allToAll':
      validateAllToAll(operation.data, operation.into, size)
      break
  }
  if ('root' in operation && !(Number.isInteger(operation.root) && operation.root >= 0 && operation.root < size)) {
    throw new ShapeError(`${operation.kind}: no such root — expected a rank from 0 to ${size - 1}, got ${operation.root}`)
  }
}

function validatePeer(peer: number, tag: number, size: number, what: string): void {
  if (!(Number.isInteger(peer) && peer >= 0 && peer < size))
    throw new ShapeError(`${what} — expected a rank from 0 to ${size - 1}, got ${peer}`)
  if (!(Number.isInteger(tag) && tag >= 0 && tag < tagLimit))
    throw new ShapeError(`tag: out of range — expected 0 to ${tagLimit - 1}, got ${tag}`)
}

function validateReducible(kind: string, data: NumericArray): void {
  if (data.BYTES_PER_ELEMENT === 1) throw new DTypeError(`${kind}: bytes cannot be reduced — expected float32, float64 or int32, got uint8`)
}

function needed(array: NumericArray | undefined, kind: string, name: string): NumericArray {
  if (array === undefined) throw new ShapeError(`${kind}: the root has no array — expected \`${name}\` on the root, got nothing`)
  return array
}

function validateBlock(kind: string, block: NumericArray, whole: NumericArray, rank: number, size: number, lengths?: BlockLengths): void {
  if (dtypeOf(block) !== dtypeOf(whole)) throw mixed(kind, block, whole)
  if (lengths !== undefined) validateLengths(kind, lengths, whole.length, size)
  const { start, end } = blockOf(whole.length, size, rank, lengths)
  if (block.length !== end - start) {
    throw new ShapeError(
      `${kind}: wrong block length on rank ${rank} — expected ${end - start} of ${whole.length} elements over ${size} ranks, got ${block.length} (${lengths === undefined ? 'split the array with blockRange' : 'see `lengths`'})`,
    )
  }
}

/** Rejects block lengths that do not divide `length` elements among `size` ranks. */
export function validateLengths(kind: string, lengths: BlockLengths, length: number, size: number): void {
  const sum = lengths.reduce((total, each) => total + (Number.isInteger(each) && each >= 0 ? each : Number.NaN), 0)
  if (lengths.length === size && sum === length) return
  throw new ShapeError(
    `${kind}: invalid lengths — expected ${size} integers that sum to ${length}, got ${lengths.length} with the sum ${sum}`,
  )
}

function validateAllToAll(data: NumericArray, into: NumericArray, size: number): void {
  if (dtypeOf(data) !== dtypeOf(into)) throw mixed('allToAll', data, into)
  if (data.length !== into.length || data.length % size !== 0) {
    throw new ShapeError(`allToAll: invalid lengths — expected two equal multiples of ${size}, got ${data.length} and ${into.length}`)
  }
}

function mixed(kind: string, a: NumericArray, b: NumericArray): DTypeError {
  return new DTypeError(`${kind}: the arrays have different element types — expected one type, got ${dtypeOf(a)} and ${dtypeOf(b)}`)
}

/** Size in bytes of the array that determines the cost of an operation. */
export function operationBytes(operation: Operation): number {
  switch (operation.kind) {
    case 'barrier':
      return 0
    case 'recv':
    case 'allGather':
      return operation.into.byteLength
    case 'scatter':
      return operation.data?.byteLength ?? 0
    default:
      return operation.data.byteLength
  }
}
