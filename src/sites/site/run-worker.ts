/** Runs the job of a site on a thread. The thread has no way out but the sums that it posts here. */
import { deserialize } from 'node:v8'
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads'
import { errorFromJSON, errorToJSON, RankFailedError } from '../../base/errors.ts'
import { upTo } from '../../base/up-to.ts'
import type { Job } from '../../engine/job/job.ts'
import type { RankResult } from '../../engine/job/rank-result.ts'
import type { RankUsage, UpMessage } from '../../fabric/launchers/messages.ts'
import { pack, unpack } from '../../fabric/launchers/packed.ts'
import { ProcessHost } from '../../fabric/launchers/process-host.ts'
import type { RunEvent } from '../../run/options/events.ts'
import type { Summed } from '../shared/fixed-point.ts'
import type { Sum } from './site-attempt.ts'
import { warn } from '../../base/warn.ts'

export interface WorkerOptions {
  readonly job: Job
  readonly rank: number
  readonly sites: number
  readonly sum: Sum
  /** Ends the worker at once. */
  readonly signal: AbortSignal
  /** Asks the worker to save and stop. */
  readonly stop: AbortSignal
  onEvent(event: RunEvent): void
  /** The worker waits for this call before it sends a private round. */
  onRound(): void
}

/** Resolves or rejects only when the thread has ended. Its messages come from this process, so they need no validation. */
export async function runWorker({ job, rank, sites, sum, signal, stop, onEvent, onRound }: WorkerOptions) {
  const { port1, port2: port } = new MessageChannel()
  let outcome: { readonly result: RankResult; readonly usage: RankUsage } | undefined
  let failure: { readonly error: unknown } | undefined
  const fail = (error: unknown): void => {
    failure ??= { error }
    host.command({ type: 'fail', error: { ...errorToJSON(error), code: 'ABORT' } })
  }
  function receive(message: UpMessage): void {
    if (message.type === 'event') onEvent(deserialize(message.bytes) as RunEvent)
    else if (message.type === 'failed') fail(errorFromJSON(message.error))
    else if (message.type === 'lost') fail(new RankFailedError(message.reason))
    else if (message.type === 'warning') warn(message.text)
    else if (message.type === 'rankQuestion') {
      onRound()
      host.command({ type: 'rankAnswer', rank, answer: undefined })
    } else if (message.type === 'done') {
      outcome = { result: unpack(message.result) as RankResult, usage: message.usage }
      host.command({ type: 'finish' })
    }
  }
  const moduleUrl = new URL('../../run/launch/rank-module.js', import.meta.url).href
  const host = new ProcessHost({
    // The link notices a lost site, so the worker needs no timeout.
    run: { worldSize: sites, timeoutMs: 2 ** 31 - 1, job: pack(job), shape: undefined, faults: undefined },
    process: { transport: 'sites', moduleUrl, ranks: [rank], host: 'site', ranksOnHost: 1, hostOf: upTo(sites) },
    port,
    keepThreads: true,
    up: tryToReceive,
  })
  function tryToReceive(message: UpMessage): void {
    try {
      receive(message)
    } catch (error) {
      fail(error)
    }
  }
  port1.on('message', (term: Summed | UpMessage) => {
    if ('type' in term) return tryToReceive(term)
    sum(term).then((total) => {
      port1.postMessage(total, [total.buffer])
      host.ring()
    }, fail)
  })
  signal.throwIfAborted()
  signal.addEventListener('abort', () => fail(signal.reason))
  const askToStop = (): void => host.command({ type: 'stop' })
  if (stop.aborted) askToStop()
  stop.addEventListener('abort', askToStop)
  await Promise.all([host.start(), host.closed])
  for (let last = receiveMessageOnPort(port1); last; last = receiveMessageOnPort(port1)) tryToReceive(last.message)
  port1.close()
  if (failure || !outcome) throw failure?.error
  return outcome
}
