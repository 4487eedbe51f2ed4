/** Runs secure aggregation between workers. The server is rank 0, and a worker may run several clients. `masking.ts` has the protocol. */
import { ConfigError, PeerLostError } from '../../base/errors.ts'
import type { Site, Task } from '../roles/role.ts'
import { defineMessages } from '../roles/typed-messages.ts'
import { type MaskingClient, maskingClient } from './masking-client.ts'
import { type MaskedSum, serveMaskedSum } from './masking-server.ts'
import { type ByClient, byClient, maskingStages, mostMaskingClients } from './masking.ts'
import { meetSigners } from './signers.ts'

const messages = defineMessages(
  { start: { ranks: 'int32[]' }, requests: { bytes: 'uint8[]' }, replies: { bytes: 'uint8[]' }, end: {} },
  601,
)

const majorityOf = (count: number): number => Math.floor(count / 2) + 1

/**
 * The server's side of a masked sum, with one client per worker. Each of the `clients` calls {@link sendMasked}.
 * @param threshold - The least number of clients in a sum (default: a majority of `clients`)
 * @returns the sum modulo 2³² (read it as an Int32Array for negative values), and the clients that are part of it
 * @throws {PeerLostError} if fewer than `threshold` clients are left
 */
export function* receiveMaskedSum(
  site: Site,
  clients: readonly number[],
  threshold = majorityOf(clients.length),
): Task<{ readonly sum: Uint32Array<ArrayBuffer>; readonly clients: readonly number[] }> {
  if (clients.length > mostMaskingClients)
    throw new ConfigError(`masked sum: too many clients — expected at most ${mostMaskingClients}, got ${clients.length}`)
  const ranks = Int32Array.from(clients).sort()
  for (const to of ranks) yield* messages.on(site).send(to, 'start', { ranks })
  const { sum, clients: left } = yield* collectMaskedSum(site, new Map(Array.from(ranks, (rank) => [rank, rank])), threshold)
  if (sum) return { sum: new Uint32Array(sum.buffer), clients: left }
  const missing = clients.filter((client) => !left.includes(client)).map((client) => `rank ${client}`)
  throw new PeerLostError(
    `masked sum: too few clients are left — expected at least ${threshold}, got ${left.length} (without ${missing.join(', ')})`,
  )
}

/**
 * A client's side of {@link receiveMaskedSum}. Round real numbers to integers first.
 * @param values - The same number of values on every client; undefined to drop out of this sum after the keys were shared
 * @param threshold - The lowest threshold that the server may use (default: a majority of the clients)
 * @throws {ProtocolError} if the server deviates from the protocol
 */
export function* sendMasked(site: Site, values: Uint32Array | Int32Array | undefined, threshold?: number): Task {
  if (!(values === undefined || values instanceof Uint32Array || values instanceof Int32Array))
    throw new ConfigError('sendMasked: the values are not integers — expected an Int32Array or Uint32Array (scale and round them)')
  const { ranks } = yield* messages.on(site).receive('start', 0)
  const signers = yield* meetSigners(site, [...ranks])
  const trust = { signers, signerOf: (client: number) => client, leastThreshold: () => threshold ?? majorityOf(ranks.length) }
  const stages = values ? maskingStages.length : maskingStages.indexOf('masked')
  yield* answerMaskedSum(site, new Map([[site.rank, maskingClient(site.rank, Int32Array.from(values ?? []), trust, stages)]]))
}

/**
 * The server's side of a masked sum in which a worker runs any number of clients. These workers call {@link answerMaskedSum}. If a worker
 * is lost, its clients drop out.
 * @param workers - The rank that runs each client
 * @param own - The clients that rank 0 runs itself
 */
export function* collectMaskedSum(
  site: Site,
  workers: ReadonlyMap<number, number>,
  threshold: number,
  own: ReadonlyMap<number, MaskingClient> = new Map(),
): Task<MaskedSum> {
  const { send, receive, poll } = messages.on(site)
  const others = new Set([...workers.values()].filter((rank) => rank !== 0))

  function* ask(requests: ByClient): Task<ByClient> {
    for (const to of others) {
      const its = new Map([...requests].filter(([client]) => workers.get(client) === to))
      yield* send(to, 'requests', { bytes: byClient.encode(its) })
    }
    const replies = repliesOf(own, requests)
    for (const missing = new Set(others); ;) {
      // A lost worker may have replied before. That reply must not be left for the next stage.
      const message = [...missing].some((rank) => !site.lost.has(rank)) ? yield* receive(['replies', 'lost']) : yield* poll('replies')
      if (message === undefined) return replies
      if (message.kind === 'replies' && missing.delete(message.from))
        for (const [client, reply] of byClient.decode(message.bytes)) if (workers.get(client) === message.from) replies.set(client, reply)
    }
  }

  const result = yield* serveMaskedSum(ask, [...workers.keys()], threshold)
  for (const to of others) yield* send(to, 'end')
  return result
}

/** Answers the requests of {@link collectMaskedSum} for the clients of this worker, until the sum has ended. */
export function* answerMaskedSum(site: Site, clients: ReadonlyMap<number, MaskingClient>): Task {
  const { send, receive } = messages.on(site)
  for (;;) {
    const message = yield* receive(['requests', 'end'], 0)
    if (message.kind === 'end') return
    yield* send(0, 'replies', { bytes: byClient.encode(repliesOf(clients, byClient.decode(message.bytes))) })
  }
}

function repliesOf(clients: ReadonlyMap<number, MaskingClient>, requests: ByClient): Map<number, Uint8Array> {
  const replies = new Map<number, Uint8Array>()
  for (const [client, request] of requests) {
    const reply = clients.get(client)?.(request)
    if (reply) replies.set(client, reply)
  }
  return replies
}
