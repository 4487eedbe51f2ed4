/** The program of a site. It dials out to the broker, and carries out one request at a time. */
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { CheckpointError, ConfigError, DivergedError, errorToJSON, MemoryError, ProtocolError, type TuttiError } from '../../base/errors.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { joinWords } from '../../base/text/format.ts'
import { isLocked, lockFolder } from '../../engine/records/folder-lock.ts'
import { CountedNotes } from '../link/counted-notes.ts'
import { calendarMs, dayMs } from '../link/calendar.ts'
import { asText, fingerprintOf, type Member, parseFingerprint } from '../link/identity.ts'
import type { FromCoordinator, FromSite, OfType } from '../link/messages.ts'
import { carryOut } from './carry-out.ts'
import { Line } from './line.ts'
import { overviewAtSite } from './overview-at-site.ts'
import { tooMuchMemory } from './own-model.ts'
import { OwnTable } from './own-table.ts'
import { receiveModel } from './received-models.ts'
import { requestText } from './request-text.ts'
import { readRules, Refusal, refuseUnless, type TableRules } from './rules.ts'
import { SiteAttempt, type Start, type Watcher } from './site-attempt.ts'
import { readSite, type SiteState, writeSite } from './site-folder.ts'
import { appendLog, type LogEntry, requestEntry } from './site-log.ts'
import { runsFolder } from './train-at-site.ts'

export interface ServeOptions {
  /** The fingerprint of the group. It is remembered, so it is needed only at first and after the group has changed. */
  readonly trust?: string | undefined
  readonly signal: AbortSignal
  /** Receives the lines for the owner. */
  note(text: string): void
  readonly watch?: Watcher
}

/** The checkpoints of an unfinished run are removed after this time, in ms. */
const keptRunMs = 30 * dayMs

/** Serves until `signal` is aborted. @throws if the site is not set up, or if the coordinator no longer accepts it */
export async function serveSite(dir: string, options: ServeOptions): Promise<void> {
  const before = readSite(dir)
  if (before.invitation !== undefined && before.trusted === undefined)
    throw new ConfigError('site run: the site has not been admitted yet (repeat tutti site join)')
  const trusted = options.trust === undefined ? before.trusted : parseFingerprint(options.trust)
  if (trusted === undefined)
    throw new ConfigError(
      'site run: no group is trusted yet — expected --trust FINGERPRINT (ask the coordinator, and compare it with the other owners)',
    )
  readRules(dir)
  if (isLocked(dir)) throw new ConfigError('site run: this site is running already (stop it with Ctrl-C in its terminal)')
  using _ = lockFolder(dir)
  const site = { ...before, trusted, firstTrusted: before.firstTrusted ?? trusted }
  writeSite(dir, site)
  for (const name of existsSync(runsFolder(dir)) ? readdirSync(runsFolder(dir)) : []) {
    const path = join(runsFolder(dir), name)
    if (calendarMs() - statSync(path).mtimeMs > keptRunMs) rmSync(path, { recursive: true, force: true })
  }
  await using server = new SiteServer(dir, site, options)
  await Promise.race([server.line.ended, aborted(options.signal)])
}

export const aborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => (signal.aborted ? resolve() : signal.addEventListener('abort', () => resolve())))

/** A note may quote the names in a request. */
const mostNoteLength = 4000

class SiteServer implements AsyncDisposable {
  readonly line: Line
  readonly #dir: string
  readonly #site: SiteState
  readonly #options: ServeOptions
  #attempt: SiteAttempt | undefined
  /** Resolves when the last attempt has ended its thread. */
  #idle: Promise<void> = Promise.resolve()
  #onFinished: (() => void) | undefined
  #table: OwnTable | undefined
  #lastProblem = ''
  readonly #refusals = new CountedNotes((text) => this.#note(text))

  constructor(dir: string, site: SiteState, options: ServeOptions) {
    this.#dir = dir
    this.#site = site
    this.#options = options
    this.line = new Line(dir, {
      onMessage: (message) => this.#receive(message),
      onReset: () => this.#attempt?.end(),
      onProblem: (error) => this.#problem(error),
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#attempt?.end()
    await Promise.all([this.#idle, this.line[Symbol.asyncDispose]()])
    this.#refusals[Symbol.dispose]()
  }

  #note(whole: string, more?: Partial<LogEntry>): void {
    const text = whole.slice(0, mostNoteLength)
    this.#options.note(shownText(text))
    appendLog(this.#dir, { text, ...more })
  }

  #problem(error: TuttiError): void {
    if (error.details['stage'] === 'login') throw error
    if (error instanceof ProtocolError) return this.#refusals.add(error.message)
    const usual = error.details['stage'] === 'address' ? 'this is normal between jobs, and ' : ''
    if (error.message !== this.#lastProblem) this.#options.note(`${error.message}; ${usual}the site keeps trying`)
    this.#lastProblem = error.message
  }

  #receive(message: FromCoordinator): void {
    if (message.type === 'refused') throw new ConfigError(`site: the coordinator refuses this site, because ${shownText(message.reason)}`)
    if (message.type === 'welcome') this.#welcome(message.members)
    else if (message.type === 'start') this.#begin(message)
    else if (message.attempt !== this.#attempt?.start.attempt) return
    else if (message.type !== 'end') this.#attempt.receive(message)
    else {
      this.#attempt.isRefused = message.isRefused === true
      this.#attempt.end()
      if (message.isFinished) this.#onFinished?.()
    }
  }

  #welcome(members: readonly Member[]): void {
    const { contact, trusted } = this.#site
    const fingerprint = fingerprintOf(contact.coordinator, members)
    const doubt = fingerprint === trusted ? '' : `. Their fingerprint is ${fingerprint}, not the trusted one. ${compareAdvice}`
    this.#lastProblem = ''
    this.#options.note(`connected to the group ${contact.group}, with the sites ${joinWords(members.map(({ name }) => name))}${doubt}`)
  }

  #begin(start: Start): void {
    this.#attempt?.end()
    this.#onFinished = undefined
    const attempt = new SiteAttempt(start, this.line, this.#options.watch)
    this.#attempt = attempt
    this.#idle = this.#idle
      .then(async () => attempt.send({ type: 'done', ...(await this.#carryOut(attempt)) }))
      .catch((error: unknown) => this.#refuse(attempt, error))
      .catch((error: unknown) => this.#options.note(errorToJSON(error).message))
  }

  async #carryOut(attempt: SiteAttempt): ReturnType<typeof carryOut> {
    attempt.signal.throwIfAborted()
    const { members, request, step } = attempt.start
    const { name, contact, trusted } = this.#site
    const rank = members.findIndex((each) => each.name === name && each.key === asText(this.line.keys.publicKey))
    const isTrusted = rank >= 0 && fingerprintOf(contact.coordinator, members) === trusted
    // Only a trusted group may add its whole request to the log.
    this.#note(`request: ${requestText(request)}${step > 0 ? `, from step ${step}` : ''}`, isTrusted ? requestEntry(attempt.start) : {})
    refuseUnless(isTrusted, 'it trusts another fingerprint (its owner must run tutti site run --trust with the one of tutti group show)')
    const rules = readRules(this.#dir)
    refuseUnless(members.length >= rules.leastSites, `it takes part only among at least ${rules.leastSites} sites`)
    if (request.task === 'overview') return { overview: overviewAtSite(this.#dir, rules) }
    if (request.task === 'deliver') {
      this.#note(`received the model ${request.name}, in ${receiveModel(this.#dir, request, rules)}`)
      return {}
    }
    const offered = Object.keys(rules.tables)
    refuseUnless(offered.includes(request.table), `it offers no table ${request.table} — expected ${offered.join(', ') || 'none'}`)
    const table = await this.#open(rules.tables[request.table]!, attempt.signal)
    const onFinished = (work: () => void): void => {
      this.#onFinished = work
    }
    return await carryOut(request, { attempt, name, dir: this.#dir, rules, table, rank, note: (text) => this.#note(text), onFinished })
  }

  async #open(rules: TableRules, signal: AbortSignal): Promise<OwnTable> {
    if (this.#table?.version !== OwnTable.versionOf(rules)) this.#table = await OwnTable.open(rules, signal)
    return this.#table
  }

  #refuse(attempt: SiteAttempt, error: unknown): void {
    if (attempt.signal.aborted) return this.#note('the request has ended early')
    this.#note(`${error instanceof Refusal ? 'refused, because' : 'failed:'} ${errorToJSON(error).message}`)
    attempt.send({ type: 'refused', ...publicCause(error) })
  }
}

const compareAdvice = 'Compare it with the other owners. If all have the same, start again with --trust and the new one.'

/** The text of most errors may quote a cell or a path, so it stays at the site. */
function publicCause(error: unknown): Pick<OfType<FromSite, 'refused'>, 'code' | 'reason'> {
  if (error instanceof Refusal) return { code: 'rules', reason: error.message.slice(0, 1000) }
  // These are the errors of the link and of the masks, which never see a row.
  if (error instanceof ProtocolError && error.message.startsWith('site'))
    return { code: 'failure', reason: error.message.replace('sites: ', '') }
  if (error instanceof MemoryError) return { code: 'rules', reason: tooMuchMemory }
  if (error instanceof CheckpointError) return { code: 'checkpoint', reason: 'it cannot use its checkpoint' }
  if (error instanceof DivergedError)
    return { code: 'diverged', reason: 'a number is NaN or too large (lower the learning rate, or scale the columns)' }
  return { code: 'failure', reason: 'its owner finds the cause with tutti site log' }
}
