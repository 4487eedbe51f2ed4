/** Worker code that times exchanges of growing sizes. It uses the fabric of the run, so the times include MPI's protocols and algorithms. */
import type { F32 } from '../../base/memory/dtype.ts'
import { median } from '../../base/statistics.ts'
import { upTo } from '../../base/up-to.ts'
import type { Communicator } from '../../fabric/communicator.ts'
import type { RankTask } from '../../fabric/launch.ts'
import type { Curve, Curves } from './exchange-times.ts'

/** The lengths of the timed arrays. The protocol of MPI changes at 512 KiB, so there is one on each side. */
const lengths = [1, 2 ** 11, 2 ** 14, 120_000, 2 ** 18, 2 ** 20]

/** A wait for a core hardly changes a longer time. */
const longSeconds = 0.04

export const atOnce = { waitsAtOnce: true } as const

/** @param data - Zeros, at least as many as the longest length. `spare` has the same size. */
export function* probeLinks(comm: Communicator, data: F32, spare: F32): RankTask<Curves> {
  const { rank, size, hostOf } = comm
  const firsts = upTo(size).filter((each) => hostOf.indexOf(hostOf[each]!) === each)
  const ring = firsts.length > 1 ? firsts : [0, 1]
  const at = ring.indexOf(rank)
  function* allReduce(length: number): RankTask {
    yield comm.start({ kind: 'allReduce', data: data.subarray(0, length), op: 'sum' }, atOnce)
  }
  function* allGather(length: number): RankTask {
    yield comm.start({ kind: 'allGather', data: spare.subarray(0, length / size), into: data.subarray(0, length) }, atOnce)
  }
  function* reduceScatter(length: number): RankTask {
    yield comm.start({ kind: 'reduceScatter', data: data.subarray(0, length), into: spare.subarray(0, length / size), op: 'sum' }, atOnce)
  }
  function* send(length: number): RankTask {
    const received = comm.start({ kind: 'recv', into: spare.subarray(0, length), from: ring.at(at - 1)!, tag: 1 })
    yield comm.start({ kind: 'send', data: data.subarray(0, length), to: ring[(at + 1) % ring.length]!, tag: 1 })
    yield received
  }
  function* curves(before?: Curves): RankTask<Curves> {
    return {
      allReduce: yield* curveOf(comm, allReduce, before?.allReduce),
      allGather: yield* curveOf(comm, allGather, before?.allGather),
      reduceScatter: yield* curveOf(comm, reduceScatter, before?.reduceScatter),
      send: yield* curveOf(comm, at < 0 ? undefined : send, before?.send),
    }
  }
  // A compiler thread may take the core for a while. That would make one kind of exchange seem slower than the others.
  return yield* curves(yield* curves())
}

/**
 * The curve ends as soon as the bandwidth decides the time, so that slow links are measured quickly, too.
 * @param before - An earlier measurement. Its short times are measured again, and the lower one counts.
 */
function* curveOf(comm: Communicator, exchange: ((length: number) => RankTask) | undefined, before: Curve = []): RankTask<Curve> {
  const curve: Curve[number][] = []
  for (const length of new Set(lengths.map((each) => comm.size * Math.max(1, Math.floor(each / comm.size))))) {
    let seconds = before[curve.length]?.seconds ?? Number.POSITIVE_INFINITY
    if (curve.length >= before.length || seconds < longSeconds)
      seconds = Math.min(seconds, yield* commonSeconds(comm, exchange && (() => exchange(length))))
    curve.push({ bytes: 4 * length, seconds })
    const latencies = seconds / curve[0]!.seconds
    if ((seconds > longSeconds && latencies > 10) || (seconds > 0.5 && latencies > 2)) break
  }
  return curve
}

/** The median time of some work of all workers, which all get the same result. Workers without `work` do not count. */
export function* commonSeconds(comm: Communicator, work: (() => RankTask) | undefined): RankTask<number> {
  function* repeated(count: number): RankTask<number> {
    // The last element counts the workers.
    const sums = new Float64Array(count + 1).fill(work ? 1 : 0)
    for (let n = 0; work && n < count; n++) {
      const from = performance.now()
      yield* work()
      sums[n] = (performance.now() - from) / 1000
    }
    yield comm.start({ kind: 'allReduce', data: sums, op: 'sum' }, atOnce)
    return median([...sums.subarray(0, count)]) / sums[count]!
  }
  const first = yield* repeated(3)
  return first > 0.004 ? first : yield* repeated(11)
}
