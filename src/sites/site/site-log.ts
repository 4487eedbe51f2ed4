/** The log of a site, with one line of JSON for each request and each message. A line is written before its message leaves. */
import { appendFileSync, createReadStream, existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { objectIn } from '../../base/files/object-in.ts'
import { writeError } from '../../base/files/replace-file.ts'
import { counted, formatBytes } from '../../base/text/format.ts'
import { upgraded } from '../../stored/format.ts'
import { logEntryFormat } from '../../stored/site.ts'
import type { FromCoordinator, FromSite, OfType } from '../link/messages.ts'
import type { Request } from '../shared/request.ts'
import { requestDetails } from './request-text.ts'

/** `sent` names the type of a message that has left. The other entries describe what has happened at the site. */
export interface LogEntry {
  readonly time: string
  readonly text: string
  readonly sent?: FromSite['type']
  readonly bytes?: number
  /** The content of a message that is neither masked nor a model. */
  readonly content?: object
  /** A whole request, in which each long list of numbers is replaced by its length. At least its `epsilon` is known. */
  readonly request?: Request | { readonly epsilon?: number }
  readonly members?: readonly string[]
  /** The name of the coordinator's run folder, or else the id of the training. */
  readonly run?: string | undefined
}

export const logPath = (dir: string): string => join(dir, 'log.jsonl')

/** @throws if the log cannot be written, so that nothing leaves without an entry */
export function appendLog(dir: string, entry: Omit<LogEntry, 'time'>): void {
  try {
    appendFileSync(logPath(dir), `${JSON.stringify({ time: new Date().toISOString(), ...entry })}\n`, { mode: 0o600 })
  } catch (cause) {
    throw writeError(logPath(dir), cause)
  }
}

const mostLoggedNumbers = 200

export function requestEntry({ request, members, runName, run }: OfType<FromCoordinator, 'start'>): Partial<LogEntry> {
  function shortened(_: string, value: unknown): unknown {
    const isLong = Array.isArray(value) && value.length > mostLoggedNumbers && typeof value[0] === 'number'
    return isLong || ArrayBuffer.isView(value) ? `${(value as unknown[]).length} numbers` : value
  }
  return { request: JSON.parse(JSON.stringify(request, shortened)), members: members.map(({ name }) => name), run: runName ?? run }
}

/** The entry for a message that is about to leave. It has no secret of the site. */
export function entryFor(message: FromSite, bytes: number): Omit<LogEntry, 'time'> {
  const entry = (text: string, content?: object) => ({ text, sent: message.type, bytes, ...(content && { content }) })
  switch (message.type) {
    case 'hello':
      return entry('the name, the version and the time of this site')
    case 'keys':
      return entry('public keys for the masks')
    case 'term':
      return entry('a masked term of a sum')
    case 'progress':
      return entry('the progress, with a score over all sites', message.progress)
    case 'saved':
      return entry(`the number of a saved step, ${message.step}`)
    case 'waiting':
    case 'refused':
      return entry(`the notice "${message.reason}"`)
    case 'done': {
      const { description, usage, privacy, state, overview, oddColumns } = message
      if (message.planAnswer) return entry(`the state of the plan: ${message.planAnswer.state}`)
      if (message.ownScores) return entry('the scores of this site', message.ownScores)
      if (overview) return entry('the names of the offered tables and columns, and the budget that is left', overview)
      if (oddColumns) return entry('the names of the columns that differ from those of the other sites', { oddColumns })
      if (description?.rows) return entry(`the numbers of training and held-out rows, ${description.rows.join(' and ')}`)
      if (description)
        return entry('the names and types of the columns, and their common categories or their ranges in the rules', description)
      if (!usage) return entry('the end of the request')
      return entry(`the time and memory used${state ? ', and the model that all sites share' : ''}`, { ...usage, privacy })
    }
  }
}

/** Reads the entries in their order. A line that a crash has cut off is skipped. */
async function* readLog(dir: string): AsyncGenerator<LogEntry> {
  if (!existsSync(logPath(dir))) return
  for await (const line of createInterface({ input: createReadStream(logPath(dir)) })) {
    const entry = objectIn(line)
    if (entry) yield upgraded<LogEntry>(logEntryFormat, entry, logPath(dir))
  }
}

/** The requests without noise for which a term has left. A resumed training counts once. */
export async function countExactRequests(dir: string): Promise<Record<'trainings' | 'others', number>> {
  const counts = { trainings: 0, others: 0 }
  let pending: keyof typeof counts | undefined
  for await (const { text, sent, request = {} } of readLog(dir)) {
    if (text.startsWith('request: ')) {
      const isExact = !('epsilon' in request)
      const kind = text.startsWith('request: train ') ? 'trainings' : 'others'
      pending = isExact && !/, from step \d+$/.test(text) ? kind : undefined
    } else if (pending && sent === 'term') {
      counts[pending]++
      pending = undefined
    }
  }
  return counts
}

/** The log as lines for a person. The many messages of one request become a single line. */
export async function* logLines(dir: string): AsyncGenerator<string> {
  const line = (time: string, text: string): string => `${time.slice(0, 19).replace('T', ' ')}  ${text}`
  let run: { time: string; terms: number; others: number; bytes: number } | undefined
  const ofRun = ({ time, terms, others, bytes }: NonNullable<typeof run>): string =>
    line(time, `sent ${counted(terms, 'masked term')}, and ${counted(others, 'message')} with keys or progress (${formatBytes(bytes)})`)
  for await (const { time, text, sent, bytes = 0, ...entry } of readLog(dir)) {
    if (sent !== undefined && ['keys', 'term', 'progress', 'saved'].includes(sent)) {
      run ??= { time, terms: 0, others: 0, bytes: 0 }
      run[sent === 'term' ? 'terms' : 'others']++
      run.bytes += bytes
      continue
    }
    if (run) yield ofRun(run)
    run = undefined
    yield line(time, sent ? `sent ${text}` : text)
    yield* detailLines(entry)
  }
  if (run) yield ofRun(run)
}

function detailLines({ request, members = [], run }: Partial<LogEntry>): string[] {
  if (!request || !('columns' in request) || request.task === 'count') return []
  return [...(run ? [`run: ${run}`] : []), `members: ${members.join(', ')}`, ...requestDetails(request)].map((text) => `    ${text}`)
}
