/** Checks the operations in which each worker has one block of an array. */
import { blockRange } from '../../src/fabric/communicator.ts'
import type { RankEnvironment, RankTask } from '../../src/fabric/launch.ts'
import {
  type ChecksJob,
  dtypes,
  element,
  expect,
  type Failures,
  fill,
  folded,
  lengths,
  type Movable,
  movable,
  ops,
  pooled,
  rotation,
  someOf,
} from './check-tools.ts'

export function* blocks(env: RankEnvironment<ChecksJob>, failures: Failures): RankTask {
  const { comm } = env
  const kindOf = rotation(movable)
  for (const [turn, op] of ops.entries()) {
    for (const [index, length] of lengths.entries()) {
      const { start, end } = blockRange(length, comm.size, comm.rank)
      const reduced = dtypes[(turn + index) % dtypes.length] as Movable
      const data = pooled(env, reduced, length)
      const into = pooled(env, reduced, end - start, 'block')
      fill(data, comm.rank)
      yield comm.start({ kind: 'reduceScatter', data, into, op }, { waitsAtOnce: index % 2 === 0 })
      expect(failures, `reduceScatter ${op} ${reduced} ${length}`, into, (i) => folded(op, comm.size, start + i))
      const dtype = kindOf()
      const block = pooled(env, dtype, end - start, 'block')
      fill(block, 5, start)
      const whole = pooled(env, dtype, length, 'whole')
      yield comm.start({ kind: 'allGather', data: block, into: whole }, { waitsAtOnce: index % 2 === 1 })
      expect(failures, `allGather ${dtype} ${length}`, whole, (i) => element(5, i, whole))
    }
  }
}

/** Checks blocks of unequal lengths, including 0, with all types and operations. */
export function* unevenBlocks(env: RankEnvironment<ChecksJob>, failures: Failures): RankTask {
  const { comm } = env
  const { rank, size } = comm
  const cuts = [
    // Everything on the last worker; every second worker empty; growing lengths.
    Array.from({ length: size }, (_, each) => (each === size - 1 ? 1009 : 0)),
    Array.from({ length: size }, (_, each) => (each % 2 === 0 ? 31 : 0)),
    Array.from({ length: size }, (_, each) => 1 + 7 * each * each),
  ]
  let turn = 0
  const [opsOf, movableOf] = [someOf(env, ops), someOf(env, movable)]
  for (const lengths of cuts) {
    const length = lengths.reduce((sum, each) => sum + each)
    const start = lengths.slice(0, rank).reduce((sum, each) => sum + each, 0)
    const own = lengths[rank] as number
    for (const dtype of dtypes) {
      for (const op of opsOf()) {
        const [data, into] = [pooled(env, dtype, length), pooled(env, dtype, own, 'block')]
        fill(data, rank)
        yield comm.start({ kind: 'reduceScatter', data, into, op, lengths }, { waitsAtOnce: turn++ % 2 === 0 })
        expect(failures, `reduceScatter ${op} ${dtype} into ${String(lengths)}`, into, (i) => folded(op, size, start + i))
      }
    }
    for (const dtype of movableOf()) {
      const [data, into] = [pooled(env, dtype, own, 'block'), pooled(env, dtype, length, 'whole')]
      fill(data, 5, start)
      yield comm.start({ kind: 'allGather', data, into, lengths }, { waitsAtOnce: turn++ % 2 === 0 })
      expect(failures, `allGather ${dtype} of ${String(lengths)}`, into, (i) => element(5, i, into))
    }
  }
}

export function* allToAlls(env: RankEnvironment<ChecksJob>, failures: Failures): RankTask {
  const { comm } = env
  for (const [turn, block] of [0, 1, 13, 257, 2, 14, 200, 1].entries()) {
    const dtype = movable[Math.floor((3 * turn) / 2) % movable.length] as Movable
    const data = pooled(env, dtype, block * comm.size, 'b')
    const into = pooled(env, dtype, block * comm.size, 'c')
    fill(data, comm.rank)
    yield comm.start({ kind: 'allToAll', data, into }, { waitsAtOnce: turn % 2 === 0 })
    const wanted = (i: number) => element(Math.floor(i / block), comm.rank * block + (i % block), into)
    expect(failures, `allToAll ${dtype} ${block}`, into, wanted)
  }
}
