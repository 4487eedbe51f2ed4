import { randomUUID } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError } from '../../errors.ts'
import { bytesOf } from '../../memory/bytes-of.ts'
import type { F32 } from '../../memory/dtype.ts'

/**
 * Blocks of equal size in a file that has no name: it is removed as soon as it is open, so the system takes its room back once it is
 * closed, however its process ends.
 */
export class BlockFile {
  readonly #folder: string
  #file: number | undefined

  /** @throws {ConfigError} when no file can be made in the folder */
  constructor(folder: string) {
    this.#folder = folder
    const path = join(folder, `tutti-${randomUUID()}.blocks`)
    this.#file = this.#attempt(() => openSync(path, 'wx+'))
    this.#attempt(() => unlinkSync(path))
  }

  /** What was never written is 0. */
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
    for (let at = 0; at < bytes.length; )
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
        `disk: cannot keep blocks of a table in ${this.#folder} — ${reason} (TMPDIR names another folder, on a disk with room for the tables)`,
        { path: this.#folder },
      )
    }
  }
}
