/** Checks with many operations in flight at once. */
import { allReduceAlgorithms, blockRange, type Operation, type ReduceOp, type Request } from '../../src/fabric/communicator.ts'
import type { RankEnvironment, RankTask } from '../../src/fabric/launch.ts'
import type { NumericArray } from '../../src/base/memory/dtype.ts'
import { type ChecksJob, dtypes, element, expect, type Failures, fill, folded, type Movable, movable, ops, pooled } from './check-tools.ts'

/** Starts many operations of all kinds. Every second worker waits for them in reverse order. */
export function* inFlight(env: RankEnvironment<ChecksJob>, failures: Failures): RankTask {
  const { comm } = env
  const started = Array.from({ length: 28 }, (_, index) => startOne(env, index))
  const order = started.map((_, index) => (comm.rank % 2 === 0 ? index : started.length - 1 - index))
  for (const index of order) for (const request of started[index]?.requests ?? []) yield request
  for (const { what, array, wanted } of started) if (array !== undefined) expect(failures, `in flight: ${what}`, array, wanted)
}

/** The sums of a deep network: weights and biases alternate, and more small ones are in flight than a thread has places for copies. */
export function* manyLayers(env: RankEnvironment<ChecksJob>, failures: Failures): RankTask {
  const { comm } = env
  const layers = Array.from({ length: 24 }, (_, at) => pooled(env, 'float32', at % 2 === 0 ? 5000 : 8, `layer ${at}`))
  for (let step = 0; step < 20; step++) {
    const requests = layers.map((data) => {
      fill(data, comm.rank)
      return comm.start({ kind: 'allReduce', data, op: 'sum' })
    })
    for (const request of requests) yield request
  }
  for (const [at, data] of layers.entries()) expect(failures, `layer ${at}`, data, (i) => folded('sum', comm.size, i))
}

/** Sums of different groups may start in any order, so those of one group must not wait for those of another. */
export function* crossedGroups(env: RankEnvironment<ChecksJob>, failures: Failures): RankTask {
  const { comm } = env
  const groups = []
  for (let at = 0; at < 2; at++) {
    const request = comm.startSplit(0, comm.rank)
    yield request
    groups.push(request.communicator)
  }
  const sums = (comm.rank % 2 === 0 ? groups : groups.toReversed()).flatMap((group) =>
    Array.from({ length: 3 }, () => {
      const data = new Float32Array(8)
      fill(data, comm.rank)
      return { data, request: group.start({ kind: 'allReduce', data, op: 'sum' }) }
    }),
  )
  for (const { data, request } of sums) {
    yield request
    expect(failures, 'sums of crossed groups', data, (i) => folded('sum', comm.size, i))
  }
  for (const group of groups) group.close()
}

/** Messages with one tag arrive in the order in which they were started, however many are in flight. */
export function* inOrder(env: RankEnvironment<ChecksJob>, failures: Failures): RankTask {
  const { comm } = env
  if (comm.size === 1 || comm.rank > 1) return
  const to = 1 - comm.rank
  const [count, underWay] = [2000, 8]
  const out = Array.from({ length: underWay }, (_, n) => pooled(env, 'int32', 1, `out ${n}`))
  const sent: Request[] = []
  const into = pooled(env, 'int32', 1, 'in')
  let mixed = 0
  // A send finishes only when it is received, so receive one message before the next send waits for its slot.
  const behind = underWay - 1
  for (let n = 0; n < count + behind; n++) {
    if (n < count) {
      const slot = n % underWay
      if (sent[slot] !== undefined) yield sent[slot]
      const data = out[slot] as NumericArray
      data[0] = n
      sent[slot] = comm.start({ kind: 'send', data, to, tag: 3 })
    }
    if (n < behind) continue
    yield comm.start({ kind: 'recv', into, from: to, tag: 3 })
    if (into[0] !== n - behind) mixed++
  }
  for (const request of sent) yield request
  if (mixed > 0) failures.push(`order: ${mixed} of ${count} messages of one tag came out of order`)
}

interface Started {
  readonly requests: readonly Request[]
  readonly what: string
  /** The result to check, if this worker has one. */
  readonly array?: NumericArray | undefined
  readonly wanted: (i: number) => number
}

/** Starts operation number `index`. The operations cycle through all kinds, types and reductions. */
function startOne(env: RankEnvironment<ChecksJob>, index: number): Started {
  const { comm } = env
  const dtype = movable[index % movable.length] as Movable
  const [reducible, op] = [dtypes[index % dtypes.length] as Movable, ops[index % ops.length] as ReduceOp]
  const length = 50 + index * 37
  const root = index % comm.size
  const { start, end } = blockRange(length, comm.size, comm.rank)
  const take = (name: string, of: Movable, size: number) => pooled(env, of, size, `flight ${index} ${name}`)
  const filled = (name: string, of: Movable, size: number, from = comm.rank, first = 0) => {
    const array = take(name, of, size)
    fill(array, from, first)
    return array
  }
  const one = (operation: Operation, array: NumericArray | undefined, wanted: (i: number) => number): Started => ({
    requests: [comm.start(operation)],
    what: `${operation.kind} ${index}`,
    array,
    wanted,
  })
  switch (index % 9) {
    case 0: {
      const data = filled('data', dtype, length)
      return one({ kind: 'broadcast', data, root }, data, (i) => element(root, i, data))
    }
    case 1: {
      const data = filled('data', reducible, length)
      return one({ kind: 'reduce', data, op, root }, comm.rank === root ? data : undefined, (i) => folded(op, comm.size, i))
    }
    case 2: {
      const [data, into] = [filled('data', reducible, length), take('into', reducible, end - start)]
      return one({ kind: 'reduceScatter', data, into, op }, into, (i) => folded(op, comm.size, start + i))
    }
    case 3: {
      const [data, into] = [filled('data', dtype, end - start, 5, start), take('into', dtype, length)]
      return one({ kind: 'allGather', data, into }, into, (i) => element(5, i, into))
    }
    case 4: {
      const data = filled('data', dtype, end - start, 3, start)
      const into = comm.rank === root ? take('into', dtype, length) : undefined
      return one({ kind: 'gather', data, root, ...(into && { into }) }, into, (i) => element(3, i, into))
    }
    case 5: {
      const into = take('into', dtype, end - start)
      const data = comm.rank === root ? filled('data', dtype, length) : undefined
      return one({ kind: 'scatter', into, root, ...(data && { data }) }, into, (i) => element(root, start + i, into))
    }
    case 6: {
      const block = 10 + index
      const [data, into] = [filled('data', dtype, block * comm.size), take('into', dtype, block * comm.size)]
      return one({ kind: 'allToAll', data, into }, into, (i) => element(Math.floor(i / block), comm.rank * block + (i % block), into))
    }
    case 7: {
      const [next, previous] = [(comm.rank + 1) % comm.size, (comm.rank + comm.size - 1) % comm.size]
      const [data, into] = [filled('data', dtype, length), take('into', dtype, length)]
      const receiving = comm.start({ kind: 'recv', into, from: previous, tag: index })
      const sending = comm.start({ kind: 'send', data, to: next, tag: index })
      return { requests: [receiving, sending], what: `send/recv ${index}`, array: into, wanted: (i) => element(previous, i, into) }
    }
    default: {
      const algorithm = allReduceAlgorithms[index % allReduceAlgorithms.length] as (typeof allReduceAlgorithms)[number]
      const data = filled('data', reducible, length)
      return one({ kind: 'allReduce', data, op, algorithm }, data, (i) => folded(op, comm.size, i))
    }
  }
}
