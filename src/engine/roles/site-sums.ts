import { blockRange } from '../../base/block-range.ts'
import { sumOf } from '../../base/sums.ts'
import { validateLengths } from '../../fabric/core/operation.ts'
import { blockOf } from '../../fabric/collectives/blocks.ts'
import type { BlockLengths, Operation } from '../../fabric/communicator.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import type { NumericArray, U8 } from '../../base/memory/dtype.ts'
import type { RoleJob } from '../job/job.ts'
import { ownAllReduce } from '../program/parts.ts'
import type { Sums, Task } from './role.ts'
import type { RoleClock } from './role-clock.ts'
import { siteShift } from './site-shift.ts'

/** The size of the staging buffer of {@link siteSums}. */
export const stagingBytes = 2 ** 20

/**
 * Implements the collectives of a role.
 * @param staging - A buffer in the communicator's segment. An all-reduce of 57 kB takes 10 µs there and 70 µs elsewhere; copying takes 3
 * µs.
 */
export function siteSums({ comm, rank, worldSize, job }: RankEnvironment<RoleJob>, staging: U8, clock: RoleClock): Sums {
  const { reproducible = false } = job
  const algorithm = ownAllReduce(reproducible)
  const together = (operation: Operation, phase: string): Task =>
    clock.collective(phase, () => comm.start(operation, { waitsAtOnce: true, phase }))

  /** Only all-reduce has a fixed order of additions, and masks for sites. Integers need no order, because their sums are exact. */
  const needsAllReduce = (values: NumericArray): boolean =>
    job.rows.owners !== undefined || (reproducible && (values instanceof Float32Array || values instanceof Float64Array))

  /** Runs an operation in place, on one part of `values` after the other. */
  function* inParts(values: NumericArray, phase: string, operationOn: (data: NumericArray) => Operation): Task {
    if (worldSize === 1) return
    const size = stagingBytes / values.BYTES_PER_ELEMENT
    for (let start = 0; start < values.length; start += size) {
      const part = values.subarray(start, start + size)
      const data = stagedAs(staging, values, part.length)
      data.set(part as never)
      yield* together(operationOn(data), phase)
      part.set(data as never)
    }
  }

  const summing = (data: NumericArray): Operation => ({ kind: 'allReduce', data, op: 'sum', algorithm })
  const sum = (values: NumericArray): Task => inParts(values, 'sum', summing)

  function* gatherBlocks(values: NumericArray, lengths?: BlockLengths): Task {
    if (lengths) validateLengths('gatherBlocks', lengths, values.length, worldSize)
    if (worldSize === 1) return
    // An all-gather would make the owner of the only block send it log p times.
    const root = lengths?.indexOf(values.length) ?? -1
    if (root >= 0) return yield* inParts(values, 'gather', (data) => ({ kind: 'broadcast', data, root }))
    // Each round takes a part of every block, so that all workers send at the same time. Each part may be rounded up by one element.
    const rounds = Math.ceil(values.length / (stagingBytes / values.BYTES_PER_ELEMENT - worldSize))
    if (rounds === 1) return yield* gatherAtOnce(values, lengths)
    for (let round = 0; round < rounds; round++) {
      const parts = Array.from({ length: worldSize }, (_, each) => {
        const block = blockIn(values, each, lengths)
        const { start, end } = blockRange(block.length, rounds, round)
        return block.subarray(start, end)
      })
      yield* gatherParts(parts)
    }
  }

  function* gatherAtOnce(values: NumericArray, lengths?: BlockLengths): Task {
    const into = stagedAs(staging, values, values.length)
    const data = blockIn(into, rank, lengths)
    data.set(blockIn(values, rank, lengths) as never)
    yield* together({ kind: 'allGather', data, into, ...keptLengths(lengths) }, 'gather')
    values.set(into as never)
  }

  /** @param parts - By rank */
  function* gatherParts(parts: readonly NumericArray[]): Task {
    const own = parts[rank] as NumericArray
    const lengths = parts.map((part) => part.length)
    const into = stagedAs(staging, own, sumOf(lengths))
    const data = blockIn(into, rank, lengths)
    data.set(own as never)
    yield* together({ kind: 'allGather', data, into, lengths }, 'gather')
    for (const [each, part] of parts.entries()) if (each !== rank) part.set(blockIn(into, each, lengths) as never)
  }

  /** The communicator caches its counts by the identity of the lengths, so it gets a copy that the role cannot change. */
  let kept: { readonly lengths: BlockLengths } | undefined
  function keptLengths(lengths?: BlockLengths): typeof kept {
    if (lengths === undefined) return undefined
    if (!kept?.lengths.every((length, each) => length === lengths[each])) kept = { lengths: [...lengths] }
    return kept
  }

  function blockIn(values: NumericArray, owner: number, lengths?: BlockLengths): NumericArray {
    const { start, end } = blockOf(values.length, worldSize, owner, lengths)
    return values.subarray(start, end)
  }

  return {
    sum,
    gatherBlocks,
    sumTo: (values, root = 0) =>
      needsAllReduce(values) ? sum(values) : inParts(values, 'sum', (data) => ({ kind: 'reduce', data, op: 'sum', root })),
    broadcast: (values, root = 0) => inParts(values, 'broadcast', (data) => ({ kind: 'broadcast', data, root })),
    min: (values) => inParts(values, 'min', (data) => ({ kind: 'allReduce', data, op: 'min' })),
    *gatherTo(values, root = 0): Task {
      if (worldSize === 1 || values.length === 0) return
      const into = values.byteLength > stagingBytes ? values : stagedAs(staging, values, values.length)
      const data = blockIn(into, rank)
      data.set(blockIn(values, rank) as never)
      yield* together({ kind: 'gather', data, into, root }, 'gather')
      if (rank === root && into !== values) values.set(into as never)
    },
    *sumOf(value): Task<number> {
      const total = Float64Array.of(value)
      yield* sum(total)
      return total[0] as number
    },
    *sumBlocks(data, into, lengths): Task {
      if (lengths) validateLengths('sumBlocks', lengths, data.length, worldSize)
      if (data.length === 0) return
      if (needsAllReduce(data)) {
        yield* sum(data)
        into.set(blockIn(data, rank, lengths) as never)
        return
      }
      const reduce = (data: NumericArray, into: NumericArray): Task =>
        together({ kind: 'reduceScatter', data, into, op: 'sum', ...keptLengths(lengths) }, 'sum')
      if (data.byteLength + into.byteLength > stagingBytes) return yield* reduce(data, into)
      const staged = stagedAs(staging, data, data.length)
      const block = stagedAs(staging.subarray(data.byteLength), into, into.length)
      staged.set(data as never)
      yield* reduce(staged, block)
      into.set(block as never)
    },
    shift: siteShift(comm, staging, clock),
    *swap(sent, received, length): Task {
      for (let start = 0; start < length; start += stagingBytes / 2) {
        // V8 copies shared memory quickly only between multiples of 8 bytes.
        const count = Math.min(stagingBytes / 2, length - start)
        const size = 8 * Math.ceil(count / 8)
        const data = staging.subarray(rank * size, (rank + 1) * size)
        data.set(sent.subarray(start, start + count))
        yield* together({ kind: 'allGather', data, into: staging.subarray(0, 2 * size) }, 'sum')
        const part = received.subarray(start, start + count)
        part.set(staging.subarray((1 - rank) * size, (1 - rank) * size + part.length))
      }
    },
    *gather(bytes): Task<readonly U8[]> {
      const counts = new Int32Array(worldSize).fill(bytes.length)
      yield* gatherBlocks(counts)
      const lengths = Array.from(counts)
      const all = new Uint8Array(sumOf(lengths))
      blockIn(all, rank, lengths).set(bytes)
      yield* gatherBlocks(all, lengths)
      return lengths.map((_, each) => blockIn(all, each, lengths).slice() as U8)
    },
  }
}

/** Views the staging bytes as an array of the same type as `like`. */
function stagedAs(staging: U8, like: NumericArray, length: number): NumericArray {
  const Constructor = like.constructor as new (buffer: ArrayBuffer, byteOffset: number, length: number) => NumericArray
  return new Constructor(staging.buffer, staging.byteOffset, length)
}
