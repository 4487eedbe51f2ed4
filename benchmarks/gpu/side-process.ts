/**
 * The process of one side. It writes lines of JSON, and its standard error goes to a log.
 *
 *   {"wantsTurn": true}      it has warmed up, and waits for a line on its standard input
 *   {"figures": {…}, …}      a report, which also ends its turn
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, closeSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'
import { signalTrees, type Turns, type TurnTaker } from './turns.ts'

export interface Report {
  /** Numbers by name, such as `stepMs`. */
  readonly figures: Readonly<Record<string, number>>
  readonly versions?: Readonly<Record<string, string>>
  /** A way in which the side differs from what the README says. */
  readonly remark?: string
}

/** All reports of a process. Its figures also have the seconds from its start to its first report and to its exit. */
export interface Outcome extends Report {
  readonly error?: string
}

export interface ProcessOptions {
  readonly logFile: string
  readonly environment: Readonly<Record<string, string>>
  /** The pauses of the process do not count. */
  readonly timeoutSeconds: number
}

/** All other processes wait during a turn, so a turn has its own, shorter limit. */
const turnTimeoutSeconds = 30
const tickSeconds = 0.25

/** Never rejects: the outcome has the error, and the figures that came before it. */
export async function runSide([program, ...args]: readonly string[], turns: Turns, options: ProcessOptions): Promise<Outcome> {
  const { logFile, environment, timeoutSeconds } = options
  writeFileSync(logFile, `${[program, ...args].join(' ')}\n`)
  const log = openSync(logFile, 'a')
  const started = performance.now()
  const seconds = (): number => (performance.now() - started) / 1000
  const child = spawn(program, args, { env: { ...process.env, ...environment }, stdio: ['pipe', 'pipe', log] })
  closeSync(log)
  if (child.pid === undefined) return { figures: {}, error: String((await once(child, 'error'))[0]) }
  // Writing fails if the process has ended, which its exit reports more clearly.
  child.stdin!.on('error', () => {})

  const { pid } = child
  const taker: TurnTaker = { pid, beginTurn: () => child.stdin!.write('go\n') }
  const kill = (): void => signalTrees([pid], 'SIGKILL')
  process.once('exit', kill)
  turns.join(taker)

  let outcome: Outcome = { figures: {} }
  let [ranSeconds, turnSeconds] = [0, 0]
  const watchdog = setInterval(() => {
    if (!turns.isPaused(taker)) ranSeconds += tickSeconds
    turnSeconds = turns.hasTurn(taker) ? turnSeconds + tickSeconds : 0
    if (ranSeconds <= timeoutSeconds && turnSeconds <= turnTimeoutSeconds) return
    const limit = ranSeconds > timeoutSeconds ? `${timeoutSeconds} s` : `a turn of ${turnTimeoutSeconds} s`
    outcome = { ...outcome, error: `stopped after ${limit}` }
    kill()
  }, 1000 * tickSeconds)

  const lines = createInterface({ input: child.stdout! }).on('line', (line) => {
    appendFileSync(logFile, `${line}\n`)
    const { wantsTurn, ...report } = messageIn(line)
    if (wantsTurn) turns.request(taker)
    if (!report.figures) return
    outcome = { ...outcome, ...report, figures: { firstReportSeconds: seconds(), ...outcome.figures, ...report.figures } }
    turns.release(taker)
  })
  const isRead = once(lines, 'close')
  const [code, signal] = await once(child, 'exit')
  const exitSeconds = seconds()
  clearInterval(watchdog)
  process.off('exit', kill)
  // The workers of a compiler may keep the pipe open.
  await Promise.race([isRead, setTimeout(1000, undefined, { ref: false })])
  lines.close()
  child.stdout!.destroy()
  turns.leave(taker)
  if (code === 0) return { ...outcome, figures: { ...outcome.figures, exitSeconds } }
  return { error: signal === null ? lastError(logFile) : `ended by ${signal}`, ...outcome }
}

function messageIn(line: string): Partial<Report> & { readonly wantsTurn?: true } {
  try {
    return line.startsWith('{"') ? JSON.parse(line) : {}
  } catch {
    return {}
  }
}

/** Python and Node write hints and stacks after the line of an exception. */
function lastError(logFile: string): string {
  const lines = readFileSync(logFile, 'utf8').trim().split('\n')
  return (lines.findLast((line) => /^[\w.]*(Error|Exception|Failed)\b.*:/.test(line)) ?? lines.at(-1)!).slice(0, 300)
}
