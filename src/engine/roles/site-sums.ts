import type { Operation } from '../../fabric/communicator.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import type { NumericArray, U8 } from '../../base/memory/dtype.ts'
import type { RoleJob } from '../job/job.ts'
import { ownAllReduce } from '../program/parts.ts'
import type { Sums, Task } from './role.ts'
import type { RoleClock } from './role-clock.ts'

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

  function* sum(values: NumericArray): Task {
    if (worldSize === 1) return
    const size = stagingBytes / values.BYTES_PER_ELEMENT
    for (let start = 0; start < values.length; start += size) {
      const part = values.subarray(start, start + size)
      const data = stagedAs(staging, values, part.length)
      data.set(part as never)
      yield* together({ kind: 'allReduce', data, op: 'sum', algorithm }, 'sum')
      part.set(data as never)
    }
  }

  return {
    sum,
    *sumOf(value): Task<number> {
      const total = Float64Array.of(value)
      yield* sum(total)
      return total[0] as number
    },
    *sumBlocks(data, into): Task {
      // Only all-reduce has a fixed order of additions. Integers need none, because their sums are exact.
      if (reproducible && (data instanceof Float32Array || data instanceof Float64Array)) {
        yield* sum(data)
        into.set(data.subarray(rank * into.length, (rank + 1) * into.length) as never)
        return
      }
      const reduce = (data: NumericArray, into: NumericArray): Task => together({ kind: 'reduceScatter', data, into, op: 'sum' }, 'sum')
      if (data.byteLength + into.byteLength > stagingBytes) return yield* reduce(data, into)
      const staged = stagedAs(staging, data, data.length)
      const block = stagedAs(staging.subarray(data.byteLength), into, into.length)
      staged.set(data as never)
      yield* reduce(staged, block)
      into.set(block as never)
    },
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
      const lengths = new Int32Array(worldSize)
      yield* together({ kind: 'allGather', data: Int32Array.of(bytes.length), into: lengths }, 'gather')
      const longest = Math.max(...lengths)
      const own = new Uint8Array(longest)
      own.set(bytes)
      const all = new Uint8Array(longest * worldSize)
      yield* together({ kind: 'allGather', data: own, into: all }, 'gather')
      return Array.from(lengths, (length, each) => all.slice(each * longest, each * longest + length))
    },
  }
}

/** Views the staging bytes as an array of the same type as `like`. */
function stagedAs(staging: U8, like: NumericArray, length: number): NumericArray {
  const Constructor = like.constructor as new (buffer: ArrayBuffer, byteOffset: number, length: number) => NumericArray
  return new Constructor(staging.buffer, staging.byteOffset, length)
}
