import { randomUUID } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { F32 } from '../../base/memory/dtype.ts'

/**
 * A temporary file of equally sized blocks. It is unlinked as soon as it is open, so the operating system frees its space however the
 * process ends.
 */
export class BlockFile {
  readonly #folder: string
  #file: number | undefined

  /** @throws {ConfigError} if no file can be created in the folder */
  constructor(folder: string) {
    this.#folder = folder
    const path = join(folder, `tutti-${randomUUID()}.blocks`)
    this.#file = this.#attempt(() => openSync(path, 'wx+'))
    this.#attempt(() => unlinkSync(path))
  }

  /** Reads a block. Parts that were never written are 0. */
  read(block: number, into: F32): void {
    const bytes = bytesOf(into)
    const first = block * bytes.length
    let at = 0
    for (let count = 1; count > 0 && at < bytes.length; at += count)
      count = this.#attempt(() => readSync(this.#file as number, bytes, at, bytes.length - at, first + at))
    bytes.fill(0, at)
  }

  /** @throws {ConfigError} when the disk is full */
  write(block: number, from: F32): void {
    const bytes = bytesOf(from)
    const first = block * bytes.length
    for (let at = 0; at < bytes.length;)
      at += this.#attempt(() => writeSync(this.#file as number, bytes, at, bytes.length - at, first + at))
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #attempt<T>(step: () => T): T {
    try {
      return step()
    } catch (cause) {
      const reason = cause instanceof Error && 'code' in cause ? cause.code : cause
      throw new ConfigError(
        `disk: cannot keep blocks of a table in ${this.#folder} — ${reason} (set TMPDIR to a folder with enough space for the tables)`,
        { path: this.#folder },
      )
    }
  }
}
