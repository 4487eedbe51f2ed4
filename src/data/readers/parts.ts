import { listed } from '../../base/text/fault-text.ts'
import { fileFault } from '../files/file-fault.ts'
import { totalBytes } from '../files/part-files.ts'
import type { DataProgress, ReadContext } from '../read-context.ts'
import type { PartRows, Settled } from './detected.ts'
import type { ReadingWorkers, SplitReader, TypeDoubts } from './splits/table-plan.ts'

/** The files that a reader joins into one dataset. The reader also records its results here. */
export class Parts {
  readonly files: readonly string[]
  settled: Settled | undefined
  /** Set on the driver, if workers may read the rows. */
  workers: ReadingWorkers | undefined
  /** Set on a worker that reads one split. */
  split: SplitReader | undefined
  readonly doubts: TypeDoubts = { areTypesMixed: false }
  readonly #counts = new Map<string, PartRows>()

  constructor(files: readonly string[], settled?: Settled) {
    this.files = files
    this.settled = settled
  }

  /** Whether the reader must check that this host has room for all rows. */
  get needsRoom(): boolean {
    return !this.split && !this.workers?.areRemote
  }

  /** The parts that were read, even if all their rows were skipped. */
  get allCounts(): readonly PartRows[] {
    return [...this.#counts.values()]
  }

  /** The parts that had rows. */
  get counts(): readonly PartRows[] {
    return this.allCounts.filter(({ rows }) => rows > 0)
  }

  /** Adds rows that were taken from a file, and rows that were skipped. */
  count(path: string, rows: number, skipped: number): void {
    const before = this.#counts.get(path) ?? { rows: 0, skipped: 0 }
    this.#counts.set(path, { path, rows: before.rows + rows, skipped: before.skipped + skipped })
  }

  /** Forgets the counts, for a reader that starts again. */
  restart(): void {
    this.#counts.clear()
  }
}

/** Yields each file with the total size of the files before it, and a context that reports progress across all files. */
export function* withProgress(
  files: readonly string[],
  context: ReadContext,
): Generator<{ readonly file: string; readonly before: number; readonly context: ReadContext }> {
  const total = totalBytes(files)
  let passed = 0
  for (const file of files) {
    const before = passed
    const onProgress = (progress: DataProgress): void => context.onProgress?.({ ...progress, done: before + progress.done, total })
    yield { file, before, context: { ...context, onProgress } }
    passed += totalBytes([file])
  }
}

/** The error for a part that differs from the first one. */
export function partFault(area: string, path: string, expected: string, got: string): Error {
  const mend = 'correct this file, or select the other files with a pattern'
  return fileFault({ area, path, what: 'the file does not match the first one', expected, got, mend })
}

/** The position of each of `names` among a part's `own` names. @throws {DataError} if the part has different columns */
export function columnOrder(area: string, path: string, names: readonly string[], own: readonly string[]): readonly number[] {
  const places = new Map<string, number[]>()
  for (const [place, name] of own.entries()) places.set(name, [...(places.get(name) ?? []), place])
  const order = names.map((name) => places.get(name)?.shift() ?? -1)
  const absent = names.filter((_, at) => order[at] === -1)
  const extra = [...places.values()].flat().map((place) => own[place])
  if (absent.length + extra.length === 0) return order
  const got = [...(absent.length > 0 ? [`no ${listed(absent)}`] : []), ...(extra.length > 0 ? [`also ${listed(extra)}`] : [])]
  throw partFault(area, path, `the columns ${listed(names)}`, got.join(', but '))
}
