import { withoutSecrets } from '../../base/text/address.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { fitLine } from './fit-lines.ts'
import type { RunWatcher } from './run-watcher.ts'
import { aliased, type Progress, type ProgressOptions, type Reporter } from '../../workflows/caller.ts'
import { createProgress, lateProgress, sinksWithBar } from './progress.ts'

/** Where text goes: `process.stdout` and `process.stderr`, or collectors in tests. */
export interface TextSink {
  write(text: string): unknown
  /** Like `write`, and calls `done` when the reader has taken the text, or has closed the pipe. */
  writeThen?(text: string, done: (error?: Error | null) => void): void
  readonly isTTY?: boolean
  readonly columns?: number | undefined
}

/**
 * All commands print through this class. Results go to standard output, and notes to standard error. With `json`, standard output gets
 * exactly one JSON document: {@link Output.result} writes it, and {@link Output.print} does nothing.
 */
export class Output implements Reporter {
  readonly stdout: TextSink
  readonly stderr: TextSink
  readonly json: boolean
  /** With `--quiet`, there are no notes and no progress. */
  isQuiet = false
  /** The addresses that are printed instead of the paths of their local copies. */
  readonly aliases = new Map<string, string>()
  hasResult = false
  watcher: RunWatcher | undefined
  /** When the last note was printed, by `performance.now()`. */
  notedMs = performance.now()
  #held: string[] | undefined
  #indent: number | undefined = 2

  constructor(stdout: TextSink, stderr: TextSink, json: boolean) {
    this.stdout = stdout
    this.stderr = stderr
    this.json = json
  }

  /** Prints a line of the result. Control characters are removed for a terminal, but not for a file or a pipe. */
  print(text: string): void {
    if (this.json) return
    if (this.stdout.isTTY === true) this.#eraseBar()
    this.stdout.write(`${this.stdout.isTTY === true ? shownLines(text) : text}\n`)
  }

  /** Prints a note on standard error. */
  note(text: string): void {
    if (!this.isQuiet) this.fail(text)
  }

  /** Like {@link note}, but also with `--quiet`. */
  fail(text: string): void {
    this.#eraseBar()
    this.notedMs = performance.now()
    this.stderr.write(`${forReader(withoutSecrets(this.aliased(text)), this.stderr)}\n`)
  }

  progress(options: ProgressOptions): Progress {
    return createProgress(this, options)
  }

  lateProgress(options: Pick<ProgressOptions, 'title' | 'unit'>): Progress {
    return lateProgress(this, options)
  }

  /** Makes room for a line. The next tick draws the bar again, below that line. */
  #eraseBar(): void {
    if (sinksWithBar.has(this.stderr)) this.stderr.write('\r\x1b[K')
  }

  aliased(text: string): string {
    return aliased(text, this.aliases)
  }

  /** The result: `text` for people, or `value` as the one JSON document. @throws {Error} on a second result. */
  result(value: unknown, text: () => string): void {
    if (this.hasResult) throw new Error('a command has one result')
    this.hasResult = true
    const printed = this.json
      ? this.aliased(JSON.stringify(value, replaceSpecial, this.#indent))
      : forReader(this.aliased(text()), this.stdout)
    if (this.json && this.#held) this.#held.push(printed)
    else this.stdout.write(`${printed}\n`)
  }

  /** Keeps the JSON document back, because more work may still fail. The result prints it, or drops it to make room for the error. */
  holdDocument(): (isPrinted: boolean) => void {
    const held: string[] = []
    this.#held = held
    return (isPrinted) => {
      this.#held = undefined
      if (isPrinted) for (const text of held) this.stdout.write(`${text}\n`)
      else if (this.json) this.hasResult = false
    }
  }

  /** For commands that print events: an error then takes one line of JSON too. */
  printJsonLines(): void {
    this.#indent = undefined
  }

  /** Prints one line of JSON. */
  event(value: object): void {
    this.stdout.write(`${JSON.stringify(value, replaceSpecial)}\n`)
  }
}

/** Names of columns and classes come from files, so they must not be able to send control codes to the terminal. */
export const shownLines = (text: string): string => text.split('\n').map(shownText).join('\n')

/** Removes control characters. For a terminal, it also wraps the lines, and colours warnings and errors. */
function forReader(text: string, { isTTY, columns }: TextSink): string {
  if (isTTY !== true) return shownLines(text)
  const hasColour = !process.env['NO_COLOR'] && process.env['TERM'] !== 'dumb'
  const shown = (line: string): string => {
    const colour = hasColour && (/^\s*warning: /i.test(line) ? 33 : line.startsWith('tutti: ') && 31)
    const fitting = fitLine(shownText(line), columns || Number.POSITIVE_INFINITY)
    return colour ? `\x1b[${colour}m${fitting}\x1b[39m` : fitting
  }
  return text.split('\n').map(shown).join('\n')
}

/** JSON has no infinities, NaN or typed arrays. Such numbers become strings, and typed arrays become plain arrays. */
function replaceSpecial(_key: string, value: unknown): unknown {
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  if (ArrayBuffer.isView(value) && !(value instanceof DataView)) return Array.from(value as unknown as ArrayLike<number>)
  return value
}
