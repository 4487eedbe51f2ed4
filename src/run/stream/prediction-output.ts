import { appendFileSync, closeSync, fstatSync, ftruncateSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import { makeFolder, writeError } from '../../base/files/replace-file.ts'
import { csvHeader, csvLines, type PredictedRows, streamPredictions } from './predictions.ts'
import { CsvCells } from '../../data/cell-text.ts'
import type { StreamTable } from './rows/stream-table.ts'
import type { StreamSpec, TextStream } from './stream-spec.ts'

/** Whether an existing file is replaced, continued, or continued after this many bytes. */
export type EarlierOutput = 'replace' | 'append' | number

/** Writes predictions to a file or a Node stream, as CSV or as JSON Lines. */
export class PredictionOutput {
  /** The length of the file; 0 for a stream. */
  bytes = 0
  readonly isFile: boolean
  readonly cells: CsvCells
  readonly #target: string | TextStream
  readonly #isJson: boolean
  readonly #earlier: EarlierOutput
  #file: number | undefined
  #hasBegun = false

  /** The file is opened only by the first write, so that a run that cannot start changes nothing. */
  constructor(target: string | TextStream, { format, exact }: StreamSpec, earlier: EarlierOutput) {
    this.isFile = typeof target === 'string'
    this.cells = new CsvCells({ exact, isPrinted: (target as { fd?: unknown }).fd === 1 })
    this.#target = target
    this.#isJson = format === undefined ? typeof target === 'string' && /\.(jsonl|ndjson)$/i.test(target) : format === 'jsonl'
    this.#earlier = earlier
    // The callback of a write reports the same error.
    if (typeof target !== 'string') target.on('error', () => {})
  }

  /**
   * A file has the lines when this returns. For a stream, the promise resolves when it has taken them.
   * @throws {StorageError} at once if the disk is full
   */
  write(table: StreamTable, rows: PredictedRows): Promise<void> | undefined {
    const target = this.#target
    if (typeof target === 'string' && !this.#hasBegun) this.#open(target)
    const header = this.#hasBegun || this.bytes > 0 || this.#isJson ? '' : csvHeader(table, this.cells)
    this.#hasBegun = true
    const lines = this.#isJson
      ? streamPredictions(table, rows)
          .map((each) => `${JSON.stringify({ type: 'prediction', ...each })}\n`)
          .join('')
      : csvLines(table, rows, this.cells)
    if (typeof target !== 'string')
      return new Promise((resolve, reject) => target.write(header + lines, (error) => (error ? reject(error) : resolve())))
    const bytes = Buffer.from(header + lines)
    try {
      appendFileSync(this.#file as number, bytes)
    } catch (error) {
      throw writeError(target, error)
    }
    this.bytes += bytes.length
    return undefined
  }

  #open(path: string): void {
    const earlier = this.#earlier
    try {
      makeFolder(dirname(path))
      this.#file = openSync(path, earlier === 'replace' ? 'w' : 'a')
      if (typeof earlier === 'number' && fstatSync(this.#file).size > earlier) ftruncateSync(this.#file, earlier)
      this.bytes = fstatSync(this.#file).size
    } catch (error) {
      throw writeError(path, error)
    }
  }

  [Symbol.dispose](): void {
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
  }
}
