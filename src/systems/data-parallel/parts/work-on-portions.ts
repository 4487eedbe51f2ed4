import { blockRange } from '../../../base/block-range.ts'
import type { F32, F64 } from '../../../base/memory/dtype.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import type { Received } from '../../../engine/roles/typed-messages.ts'
import { add, type kinds, messages } from './portion-messages.ts'

/** How a worker computes a portion. */
export interface PortionWork {
  /** The input of the computation, such as the parameters. Rank 0 sends it to all workers. */
  readonly point: F32
  /** The array that {@link compute} writes, such as a gradient. It is summed over all portions. */
  readonly result: F32
  /** @returns a number, such as the loss, that is also summed */
  compute(portion: number): Task<number>
}

type Order = Received<typeof kinds, 'order'>

/** A worker's state in one round. */
interface Round {
  readonly number: number
  /** The number of elements of the point that have not arrived. */
  missing: number
  /** As a server: its shard, the number of sums in it, and the number for which rank 0 waits. */
  shard?: { readonly start: number; readonly values: F64 }
  sums: number
  expectedSums?: number | undefined
}

/**
 * The workers' side of `Portions`: computes the portions that rank 0 assigns, until rank 0 calls `close`. It never waits for a particular
 * worker, because that one may be lost.
 */
export function* workOnPortions(site: Site, { point, result, compute }: PortionWork): Task {
  const sum = new Float64Array(result.length)
  const { send, receive } = messages.on(site)
  let round: Round = { number: 0, missing: 0, sums: 0 }
  /** An order may arrive before the last shard of its point. */
  let order: Order | undefined
  yield* send(0, 'ready')
  for (;;) {
    const message = yield* receive(['point', 'order', 'sum', 'collect', 'end'])
    if (message.kind === 'end') return
    if (message.round > round.number) {
      round = { number: message.round, missing: point.length, sums: 0 }
      sum.fill(0)
    }
    if (message.kind === 'order') order = message
    else if (message.round < round.number) continue
    else if (message.kind === 'point') yield* takePoint(message)
    else if (message.kind === 'sum') addToShard(message.start, message.values)
    else round.expectedSums = message.sums
    if (order && (order.round < round.number || round.missing === 0)) {
      yield* obey(order)
      order = undefined
    }
    if (round.sums === round.expectedSums) {
      round.expectedSums = undefined
      yield* send(0, 'sum', { round: round.number, ...round.shard! })
    }
  }

  function* takePoint({ start, values, others }: Received<typeof kinds, 'point'>): Task {
    point.set(values, start)
    round.missing -= values.length
    for (const to of others) yield* send(to, 'point', { round: round.number, start, values, others: others.subarray(0, 0) })
  }

  function addToShard(start: number, values: ArrayLike<number>): void {
    round.shard ??= { start, values: new Float64Array(values.length) }
    add(values, round.shard.values)
    round.sums++
  }

  function* obey({ round: ordered, keeps, servers, portion }: Order): Task {
    const isCurrent = ordered === round.number
    if (isCurrent && keeps) add(result, sum)
    if (isCurrent && servers.length > 0) yield* sendSum(servers)
    if (portion < 0) return
    // An outdated order gets a reply, too, so that rank 0 knows that the worker is idle.
    if (!isCurrent) return yield* send(0, 'done', { value: 0, seconds: -1 })
    const started = site.now()
    const value = yield* compute(portion)
    yield* send(0, 'done', { value, seconds: site.now() - started })
  }

  function* sendSum(servers: Int32Array): Task {
    for (let n = 0; n < servers.length; n++) {
      // Each worker starts at another server, so that all links are busy.
      const shard = (n + site.rank) % servers.length
      const { start, end } = blockRange(sum.length, servers.length, shard)
      const values = sum.subarray(start, end)
      if (servers[shard] === site.rank) addToShard(start, values)
      else yield* send(servers[shard]!, 'sum', { round: round.number, start, values })
    }
    sum.fill(0)
  }
}
