/** One attempt at the coordinator. It passes the keys of the sites on, and adds their masked terms. It can read only the totals. */
import { randomBytes } from 'node:crypto'
import {
  AbortError,
  CheckpointError,
  ConfigError,
  DivergedError,
  PeerLostError,
  ProtocolError,
  RankFailedError,
} from '../../base/errors.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { formatSeconds, joinWords } from '../../base/text/format.ts'
import type { Done, FromSite, OfType } from '../link/messages.ts'
import { addWords, fromWords, type Summed, wordsPer } from '../shared/fixed-point.ts'
import type { Request } from '../shared/request.ts'
import type { Hub } from './hub.ts'

/** How the coordinator waits for its sites. */
export interface Patience {
  readonly signal?: AbortSignal | undefined
  /** The longest wait for a site that is not connected, in ms. */
  readonly timeoutMs: number
  /** Receives a line if a site is missing, or if its owner must approve. */
  onNote(text: string): void
}

export interface GatherOptions extends Patience {
  /** Only for a request without sums: the sites that get it (default: all). */
  readonly sites?: readonly string[]
  readonly run?: string
  readonly step?: number
  onProgress?(progress: OfType<FromSite, 'progress'>['progress']): void
  /** All sites have saved this step. */
  onSaved?(step: number): void
  /** @param bytes - The size of the message of each site */
  onTotal?(total: Summed, bytes: readonly number[]): void
}

/** A wait shorter than this is not reported, in ms. A site that runs needs this long to notice the coordinator. */
const quietMs = 3000

export const siteNames = (hub: Hub): string[] => hub.group.members.map(({ name }) => name)

/** Resolves when all sites are connected. @throws {ConfigError} if they must be `fit`, but one has another version or a wrong clock */
export async function awaitSites(
  hub: Hub,
  { signal, timeoutMs, onNote, sites = siteNames(hub) }: GatherOptions,
  need: 'connected' | 'fit' = 'fit',
): Promise<void> {
  const missing = (): string[] => sites.filter((name) => !hub.stateOf(name).isThere)
  const timers: NodeJS.Timeout[] = []
  const ended = new AbortController()
  await new Promise<void>((resolve, reject) => {
    const check = (): void => {
      const unfit = sites.find((name) => hub.stateOf(name).problem)
      if (signal?.aborted) reject(new AbortError('interrupted while waiting for the sites'))
      else if (hub.isClosed) reject(closed())
      else if (unfit && need === 'fit') reject(new ConfigError(`site ${unfit} ${hub.stateOf(unfit).problem}`, { site: unfit }))
      else if (missing().length === 0) resolve()
    }
    const giveUp = (): void =>
      reject(
        new PeerLostError(
          `sites: ${joinWords(missing())} did not connect within ${formatSeconds(timeoutMs / 1000)} (an owner starts a site with tutti site run)`,
        ),
      )
    timers.push(
      setTimeout(() => onNote(`waiting for ${joinWords(missing())} to connect`), quietMs),
      setTimeout(giveUp, Math.min(timeoutMs, 2 ** 31 - 1)),
    )
    hub.listener = { onChange: check }
    signal?.addEventListener('abort', check, { signal: ended.signal })
    check()
  }).finally(() => {
    for (const timer of timers) clearTimeout(timer)
    ended.abort()
    hub.listener = {}
  })
}

type Turn = OfType<FromSite, 'keys' | 'term' | 'done'>

/**
 * Waits for earlier requests and for all sites, and lets them carry out a request.
 * @returns the last message of each site, by rank
 * @throws {PeerLostError} with `lostSites` in its details, if another attempt may succeed
 */
export function gather(hub: Hub, request: Request, options: GatherOptions): Promise<Done[]> {
  return hub.inTurn(async () => {
    await awaitSites(hub, options)
    return await runAttempt(hub, request, options)
  })
}

const closed = (): Error => new AbortError('sites: the group is closed')

async function runAttempt(hub: Hub, request: Request, options: GatherOptions): Promise<Done[]> {
  const { signal, run, step = 0 } = options
  const [names, attempt, ended] = [options.sites ?? siteNames(hub), randomBytes(8).toString('hex'), new AbortController()]
  /** The sites take their turns together, so each has at most one message here. */
  const turns = new Map<string, { readonly message: Turn; readonly bytes: number }>()
  const saved = new Map<number, Set<string>>()
  let [hasProgress, isFinished, isRefused] = [false, false, false]

  /** @returns the results, after the last turn */
  function takeTurn(): Done[] | undefined {
    const all = names.map((name) => turns.get(name)!.message)
    const bytes = names.map((name) => turns.get(name)!.bytes)
    turns.clear()
    if (all.every((each) => each.type === 'done')) return all as Done[]
    if (all.every((each) => each.type === 'keys'))
      for (const [rank, name] of names.entries())
        hub.send([name], { type: 'keys', attempt, messages: all.map(({ messages }) => messages[rank] ?? new Uint8Array(0)) })
    else {
      const values = totalOf(all, names)
      hub.send(names, { type: 'total', attempt, values })
      options.onTotal?.(values, bytes)
    }
    return undefined
  }

  function receive(name: string, message: Exclude<FromSite, { type: 'hello' }>, bytes: number): Done[] | undefined {
    if ((message.attempt ?? attempt) !== attempt) return undefined
    if (message.type === 'refused') throw errorOf(name, message)
    if (message.type === 'waiting') options.onNote(shownText(`waiting for ${name}: ${message.reason}`))
    else if (message.type === 'progress') {
      hasProgress = true
      if (name === names[0]) options.onProgress?.(message.progress)
    } else if (message.type === 'saved') {
      saved.set(message.step, (saved.get(message.step) ?? new Set<string>()).add(name))
      if (saved.get(message.step)!.size < names.length) return undefined
      saved.clear()
      options.onSaved?.(message.step)
      hub.send(names, { type: 'commit', attempt, step: message.step })
    } else {
      if (turns.has(name)) throw new ProtocolError(`sites: ${name} has sent a message out of turn`)
      if (turns.set(name, { message, bytes }).size === names.length) return takeTurn()
    }
    return undefined
  }

  try {
    const results = await new Promise<Done[]>((resolve, reject) => {
      hub.listener = {
        onMessage(...received) {
          try {
            const done = receive(...received)
            if (done) resolve(done)
          } catch (error) {
            reject(error)
          }
        },
        onChange(name) {
          if (hub.isClosed) reject(closed())
          else if (names.includes(name)) reject(new PeerLostError(`site ${name} was lost`, { lostSites: [name] }))
        },
      }
      for (const name of names) if (!hub.stateOf(name).isThere) hub.listener.onChange?.(name)
      // Before the first step, there is nothing to save.
      const stop = (): void => (hasProgress ? hub.send(names, { type: 'stop', attempt }) : reject(new AbortError('interrupted')))
      signal?.addEventListener('abort', stop, { signal: ended.signal })
      hub.send(names, { type: 'start', attempt, members: hub.members, request, run, runName: hub.runName, step })
    })
    isFinished = !results.some(({ usage }) => usage?.interrupted)
    return results
  } catch (error) {
    isRefused = isRefusal(error)
    throw error
  } finally {
    ended.abort()
    hub.listener = {}
    hub.send(names, { type: 'end', attempt, isFinished, isRefused })
  }
}

function totalOf(all: readonly Turn[], names: readonly string[]): Summed {
  const [first, ...others] = all as [OfType<Turn, 'term'>, ...OfType<Turn, 'term'>[]]
  const odd = all.findIndex((each) => each.type !== 'term' || each.dtype !== first.dtype || each.words.length !== first.words?.length)
  if (odd >= 0 || first.words.length % wordsPer(first.dtype) !== 0)
    throw new ProtocolError(
      `sites: ${names[Math.max(odd, 1)]} and ${names[0]} have sent terms of different sums (install the same versions of tutti and Node)`,
    )
  for (const { words } of others) addWords(first.words, words, first.dtype, 1)
  return fromWords(first.words, first.dtype)
}

function errorOf(site: string, { code, reason }: OfType<FromSite, 'refused'>): Error {
  const [text, details] = [shownText(reason), { site }]
  if (code === 'rules') return new ConfigError(`site ${site} refuses: ${text}`, details)
  const Kind = { failure: RankFailedError, diverged: DivergedError, checkpoint: CheckpointError }[code]
  return new Kind(`site ${site} has failed: ${text}`, details)
}

/** Whether the rules or the owner of a site have refused a request. */
export const isRefusal = (error: unknown): error is ConfigError => error instanceof ConfigError && 'site' in error.details

/** A request that is not a training has no checkpoints, so it is repeated from its start at most this often. */
const mostAttempts = 5

/** Carries out a short request, also if sites are lost meanwhile. @returns the results by rank, and all totals in their order */
export async function askSites(hub: Hub, request: Request, patience: Patience): Promise<{ results: Done[]; totals: Summed[] }> {
  for (let attempt = 1; ; attempt++) {
    const totals: Summed[] = []
    try {
      return { results: await gather(hub, request, { ...patience, onTotal: (total) => totals.push(total) }), totals }
    } catch (error) {
      if (!(error instanceof PeerLostError && error.details['lostSites']) || attempt === mostAttempts) throw error
    }
  }
}
