import { createRequire } from 'node:module'
import type cliProgress from 'cli-progress'
import { formatCount, formatSeconds } from '../../base/text/format.ts'
import type { Output, TextSink } from './output.ts'
import { cutText, textWidth } from '../../base/text/text-width.ts'
import { shownText } from '../../base/text/fault-text.ts'
import type { Progress, ProgressOptions } from '../../workflows/caller.ts'

/** The terminals whose last line shows a progress bar. */
export const sinksWithBar = new WeakSet<TextSink>()

/** On a terminal, shows a bar. Otherwise prints a line after every tenth, at most one per {@link linePauseMs}, or nothing with `--json`.
 * With `--quiet`, it shows nothing. */
export function createProgress(output: Output, options: ProgressOptions): Progress {
  const shown = shownProgress(output, options)
  const { title, unit } = options
  let { total } = options
  const close = (): void => {
    shown.close()
    output.watcher?.onWork?.(undefined)
  }
  return {
    update(done, text, newTotal) {
      shown.update(done, text, newTotal)
      total = newTotal ?? total
      output.watcher?.onWork?.({ title, unit, done, total: Number.isFinite(total) ? total : 0, text })
    },
    note: (line) => shown.note(line),
    close,
    [Symbol.dispose]: close,
  }
}

function shownProgress(output: Output, options: ProgressOptions): Progress {
  if (output.isQuiet) return silent
  if (output.stderr.isTTY === true) return new BarProgress(output, options)
  return output.json ? silent : lineProgress(output, options)
}

/** Like {@link createProgress}, but shows nothing during the first second. Pass the total to `update`. */
export function lateProgress(output: Output, options: Pick<ProgressOptions, 'title' | 'unit'>): Progress {
  const started = performance.now()
  let progress: Progress | undefined
  const close = (): void => progress?.close()
  return {
    update(done, text, total = 0) {
      if (performance.now() - started >= 1000) progress ??= createProgress(output, { ...options, total })
      progress?.update(done, text)
    },
    note: (line) => (progress ?? output).note(line),
    close,
    [Symbol.dispose]: close,
  }
}

/** The minimum time between two lines without a terminal, in ms. */
export const linePauseMs = 2_000

class BarProgress implements Progress {
  readonly #bar: cliProgress.SingleBar
  readonly #output: Output
  readonly #now: () => number
  /** The first update. The rate is measured from here, because earlier units belong to a previous run or to the setup. */
  #first: { readonly done: number; readonly ms: number } | undefined
  #hasEnd: boolean
  #closed = false

  constructor(output: Output, { title, total, unit, now = () => performance.now() }: ProgressOptions) {
    this.#output = output
    this.#now = now
    this.#hasEnd = total > 0 && total < Number.POSITIVE_INFINITY
    // Its twenty files would delay every command.
    const { SingleBar } = createRequire(import.meta.url)('cli-progress') as typeof cliProgress
    this.#bar = new SingleBar({
      format: (_, { progress, value, total: now }, { text, left }: { text: string; left: string }) => {
        const count = `${this.#hasEnd ? `${formatCount(value)}/${formatCount(now)}` : formatCount(value)} ${unit}`
        const facts = this.#hasEnd ? { progress, count: unit === '%' ? '' : count, left, text } : { count, text }
        return barLine(title, facts, (output.stderr.columns || 80) - 1)
      },
      stream: withoutPlaces(output.stderr),
      fps: 8,
      // An interrupt may end the process while the bar is shown.
      hideCursor: false,
      linewrap: true,
      clearOnComplete: true,
      gracefulExit: false,
    })
    sinksWithBar.add(output.stderr)
    this.#bar.start(Math.max(1, total), 0, { text: '', left: '…' })
  }

  update(done: number, text?: string, total?: number): void {
    if (this.#closed) return
    if (total !== undefined && total > 0) {
      this.#hasEnd = total < Number.POSITIVE_INFINITY
      this.#bar.setTotal(total)
    }
    this.#bar.update(done, { left: this.#timeLeft(done), ...(text === undefined ? {} : { text }) })
  }

  #timeLeft(done: number): string {
    const ms = this.#now()
    this.#first ??= { done, ms }
    const since = done - this.#first.done
    const left = ((ms - this.#first.ms) / since) * (this.#bar.getTotal() - done)
    return since > 0 ? formatSeconds(left / 1000) : '…'
  }

  note(line: string): void {
    this.#output.note(line)
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#bar.stop()
    sinksWithBar.delete(this.#output.stderr)
  }

  [Symbol.dispose](): void {
    this.close()
  }
}

/** In a narrow terminal, the bar shrinks first, then the count goes, and then the end is cut off. */
function barLine(title: string, facts: { count: string; text: string; progress?: number; left?: string }, columns: number): string {
  const { progress, count, left, text } = facts
  const join = (...parts: string[]): string => parts.filter((part) => part.trim() !== '').join(' · ')
  if (progress === undefined) return cutText(shownText(`${title} ${join(count, text)}`), columns)[0]!
  const share = `${Math.floor(100 * progress)} %`
  const roomFor = (tail: string): number => columns - textWidth(`${title}  ${tail}`)
  const whole = join(share, count.trim(), `${left} left`, text)
  const tail = roomFor(whole) >= barColumns.least ? whole : join(share, `${left} left`, text)
  const size = Math.max(barColumns.least, Math.min(barColumns.most, roomFor(tail)))
  return cutText(shownText(`${title} ${'█'.repeat(Math.round(size * progress)).padEnd(size, '░')} ${tail}`), columns)[0]!
}

const barColumns = { least: 8, most: 24 }

/**
 * When a bar ends, it restores the cursor to where it began, which would overwrite the notes. So this drops the codes that save and restore
 * the cursor.
 */
function withoutPlaces(sink: TextSink): NodeJS.WritableStream {
  const write = (text: string): unknown => text === '\x1b7' || text === '\x1b8' || sink.write(text)
  return Object.create(sink, { write: { value: write } }) as NodeJS.WritableStream
}

function lineProgress(output: Output, options: ProgressOptions): Progress {
  const { title, now = () => performance.now() } = options
  const unit = options.unit === '' ? '' : ` ${options.unit}`
  const startedMs = now()
  let lastTotal = Number.isFinite(options.total) ? options.total : 0
  let shown = { tenth: 0, ms: startedMs }
  function update(done: number, text = '', total = lastTotal): void {
    lastTotal = total
    const ms = now()
    const tenth = total > 0 ? Math.floor((10 * done) / total) : 0
    const isDue = total > 0 ? tenth > shown.tenth : ms - shown.ms >= 5 * linePauseMs
    // The last line is printed only after an earlier one, so that very short work prints nothing.
    const isEnd = total > 0 && done >= total && shown.ms > startedMs
    if (!isDue || (ms - shown.ms < linePauseMs && !isEnd)) return
    shown = { tenth, ms }
    const count = options.unit === '%' ? '' : ` (${formatCount(done)} of ${formatCount(total)}${unit})`
    const share = total > 0 ? `${Math.min(100, Math.floor((100 * done) / total))} %${count}` : `${formatCount(done)}${unit}`
    const tail = text === '' ? '' : `, ${text}`
    const elapsed = options.elapsed?.() ?? formatSeconds((ms - startedMs) / 1000)
    output.note(`${title}: ${share} after ${elapsed}${tail}`)
  }
  return { ...silent, update, note: (line) => output.note(line) }
}

const silent: Progress = { update() {}, note() {}, close() {}, [Symbol.dispose]() {} }
