/**
 * A fixed-size description of a collective, which ranks compare before they send data. MPI does not detect a mismatch: with different
 * counts, one rank still succeeds, and with different operations, both get wrong numbers.
 *
 *   word   0      1      2   3          4     5       6
 *          kind   dtype  op  algorithm  root  length  block
 *
 * `length` is the total n, or −1 if the rank cannot know it (gather and scatter, except on the root). `block` is then the length of this
 * rank's block, and is compared with `blockRange(n, p, rank)`. If the operation has `lengths`, `block` is their hash.
 */
import { ProtocolError } from '../../base/errors.ts'
import { type DType, dtypeOf } from '../../base/memory/dtype.ts'
import { allReduceAlgorithms, blockRange, collectiveKinds, type Operation, type ReduceOp } from '../communicator.ts'
import { ranksText } from './progress.ts'

/** Every operation except send and recv. */
export type CollectiveOperation = Exclude<Operation, { kind: 'send' | 'recv' }>

/** Number of int32 words of a header. */
export const headerWords = 7

const kinds = [...collectiveKinds, 'agree', 'split'] as const
const dtypes = ['float32', 'float64', 'int32', 'uint8'] as const satisfies readonly DType[]
const ops = ['sum', 'max', 'min'] as const satisfies readonly ReduceOp[]

/** Writes the header of `operation` at `at`. */
export function writeHeader(operation: CollectiveOperation, into: Int32Array, at = 0): void {
  const array = arrayOf(operation)
  writeWord(into, at, kinds.indexOf(operation.kind))
  writeWord(into, at + 1, array === undefined ? -1 : (dtypes as readonly string[]).indexOf(dtypeOf(array)))
  writeWord(into, at + 2, 'op' in operation ? ops.indexOf(operation.op) : -1)
  writeWord(into, at + 3, operation.kind === 'allReduce' ? allReduceAlgorithms.indexOf(operation.algorithm ?? 'native') : -1)
  writeWord(into, at + 4, 'root' in operation ? operation.root : -1)
  writeWord(into, at + 5, lengthOf(operation))
  writeWord(into, at + 6, blockOf(operation))
}

/** Writes a word only if it changes. Other ranks poll these words, and every write invalidates their cache line. */
export function writeWord(into: Int32Array, at: number, value: number): void {
  if (into[at] !== value) into[at] = value
}

/** Writes the header of `agree`. The hash of the fingerprint replaces `length` and `block`. */
export function writeAgreeHeader(fingerprint: string, into: Int32Array, at = 0): void {
  into.fill(-1, at, at + headerWords)
  into[at] = kinds.indexOf('agree')
  into[at + 5] = hash(fingerprint, 0x811c9dc5)
  into[at + 6] = hash(fingerprint, 0x050c5d1f)
}

/** Header of `split`; colours and keys differ between ranks and are not compared. */
export function writeSplitHeader(into: Int32Array, at = 0): void {
  into.fill(-1, at, at + headerWords)
  into[at] = kinds.indexOf('split')
}

/** FNV-1a over UTF-16 code units, with `start` as the offset basis. */
function hash(text: string, start: number): number {
  let value = start
  for (let index = 0; index < text.length; index++) value = Math.imul(value ^ text.charCodeAt(index), 0x01000193)
  return value | 0
}

function arrayOf(operation: CollectiveOperation): ArrayBufferView | undefined {
  if (operation.kind === 'barrier') return undefined
  return operation.kind === 'scatter' ? operation.into : operation.data
}

function lengthOf(operation: CollectiveOperation): number {
  switch (operation.kind) {
    case 'barrier':
      return 0
    case 'allGather':
      return operation.into.length
    case 'gather':
      return operation.into?.length ?? -1
    case 'scatter':
      return operation.data?.length ?? -1
    default:
      return operation.data.length
  }
}

function blockOf(operation: CollectiveOperation): number {
  if (operation.kind === 'gather') return operation.data.length
  if (operation.kind === 'scatter') return operation.into.length
  const lengths = 'lengths' in operation ? operation.lengths : undefined
  return lengths === undefined ? -1 : hash(lengths.join(), 0x811c9dc5)
}

/**
 * Whether the headers at word offsets `a` and `b` are equal. {@link disagreement} checks the blocks of gather and scatter, which differ.
 */
export function sameHeader(words: Int32Array, a: number, b: number): boolean {
  for (let word = 0; word < headerWords; word++) if (words[a + word] !== words[b + word]) return false
  return true
}

/** Whether equal headers are not enough. In gather and scatter, only the root knows the length, and the others know their block. */
export function needsBlocks(words: Int32Array, at: number): boolean {
  const kind = kinds[words[at] as number]
  return kind === 'gather' || kind === 'scatter' || kind === 'agree'
}

/**
 * Compares the headers of all ranks, which are `stride` words apart. Returns an error if they do not match.
 * @param number - Sequence number of the collective on this communicator, for the message.
 */
export function disagreement(words: Int32Array, size: number, stride: number, number: number): ProtocolError | undefined {
  const kind = kinds[words[0] as number]
  if (kind === 'agree') return disagreementOnProgram(words, size, stride, number)
  const rooted = kind === 'gather' || kind === 'scatter'
  for (let rank = 1; rank < size; rank++)
    if (!(rooted ? sameButLength(words, rank * stride) : sameHeader(words, 0, rank * stride))) return unlike(words, size, stride, number)
  if (!rooted) return undefined
  const length = words[(words[4] as number) * stride + 5] as number
  for (let rank = 0; rank < size; rank++) {
    const { start, end } = blockRange(length, size, rank)
    if (words[rank * stride + 6] !== end - start) return unlike(words, size, stride, number)
  }
  return undefined
}

function unlike(words: Int32Array, size: number, stride: number, number: number): ProtocolError {
  const described = Array.from({ length: size }, (_, rank) => describeHeader(words, rank * stride))
  const listed = described.map((text, rank) => `rank ${rank}: ${text}`).join('; ')
  return new ProtocolError(
    `collective #${number}: ranks disagree — expected the same call on every rank, got ${listed} (start the same collectives in the same order)`,
    { ranks: minority(described), number, operations: described },
  )
}

function disagreementOnProgram(words: Int32Array, size: number, stride: number, number: number): ProtocolError | undefined {
  const prints = Array.from({ length: size }, (_, rank) => `${words[rank * stride + 5]}:${words[rank * stride + 6]}`)
  if (Array.from({ length: size }, (_, rank) => words[rank * stride]).some((kind) => kind !== words[0]))
    return unlike(words, size, stride, number)
  const ranks = minority(prints)
  if (ranks.length === 0) return undefined
  return new ProtocolError(
    `agree: ranks have different programs — expected one fingerprint on all ${size} ranks, got another on ${ranksText(ranks)} ` +
      '(start the same version with the same options everywhere)',
    { ranks },
  )
}

function sameButLength(words: Int32Array, at: number): boolean {
  for (let word = 0; word < 5; word++) if (words[word] !== words[at + word]) return false
  return true
}

/** Describes a header, such as `allReduce sum float32[1024] ring`. */
export function describeHeader(words: Int32Array, at = 0): string {
  const kind = kinds[words[at] as number] ?? 'unknown operation'
  const dtype = dtypes[words[at + 1] as number]
  const parts: string[] = [kind]
  const op = ops[words[at + 2] as number]
  if (op !== undefined) parts.push(op)
  const length = words[at + 5] as number
  if (dtype !== undefined) parts.push(`${dtype}[${length < 0 ? words[at + 6] : length}]`)
  const algorithm = allReduceAlgorithms[words[at + 3] as number]
  if (algorithm !== undefined && algorithm !== 'native') parts.push(algorithm)
  if ((words[at + 4] as number) >= 0) parts.push(`root ${words[at + 4]}`)
  else if (dtype !== undefined && words[at + 6] !== -1) parts.push(`lengths #${((words[at + 6] as number) >>> 0).toString(16)}`)
  return parts.join(' ')
}

/** The ranks whose value is not the most common one. On a tie, the value of the lowest rank counts as most common. */
export function minority(values: readonly string[]): number[] {
  const counts = new Map<string, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  let common = values[0]
  for (const [value, count] of counts) if (count > (counts.get(common as string) ?? 0)) common = value
  return values.flatMap((value, rank) => (value === common ? [] : [rank]))
}
