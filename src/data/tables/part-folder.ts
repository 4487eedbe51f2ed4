/**
 * Writes a table as a folder of parts. Each attempt at a part gets its own name in a hidden subfolder, and only the parts that the driver
 * has accepted are moved out of it at the end. So a lost or slow worker cannot add rows, and a failed job changes no earlier output.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { beforeExitNow } from '../../base/before-exit.ts'
import { ConfigError, messageOf, StorageError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type CellChanges, CsvCells } from '../cell-text.ts'
import { offerS3Variables, takeS3Variables } from '../files/file-refs.ts'
import { remoteKind } from '../remote/remote-source.ts'
import { fileInto } from './answer-file.ts'
import type { Column } from './columns.ts'
import type { Piece } from './encoder.ts'
import { openPartStore, type PartStore, removeIfEmpty, unfinished } from './part-store.ts'
import { type Noting, TableFile } from './table-file.ts'
import { type TableForm, tableFormat, unwrittenEnding } from './table-format.ts'

/** Where the unfinished parts of one job go. */
export interface PartPlace {
  readonly folder: string
  readonly subfolder: string
  readonly form: TableForm
}

export interface WrittenPart {
  readonly name: string
  readonly changes: CellChanges
}

/** Only files with such a name are ever replaced. */
export const isOwnPart = (name: string): boolean => /^part-\d{6,}\.tutti\.[a-z]+(\.gz)?$/.test(name)
/** Spark and Hadoop mark a complete folder in the same way. */
const marker = '_SUCCESS'
/** The driver starts another part above this size. */
const partBytes = 2 ** 25
const requestsAtOnce = 16

const endingOf = ({ format, isPacked }: TableForm): string => `.${format}${isPacked ? '.gz' : ''}`

/** One part, while it is in memory. */
class Part {
  sizeBytes = 0
  readonly #place: PartPlace
  readonly #content: Buffer[] = []
  readonly #cells = new CsvCells()
  readonly #file: TableFile

  constructor(place: PartPlace) {
    const take = (bytes: Buffer): void => {
      this.#content.push(bytes)
      this.sizeBytes += bytes.length
    }
    this.#place = place
    this.#file = new TableFile(fileInto(take), place.form, { note() {} })
  }

  append(columns: readonly Column[], piece: Piece): Promise<void> {
    if (piece.changes) this.#cells.count(piece.changes)
    return this.#file.append(columns, piece)
  }

  async save(store: PartStore): Promise<WrittenPart> {
    const name = `${this.#place.subfolder}/${randomUUID()}`
    await this.#file.finish()
    await store.write(name, Buffer.concat(this.#content))
    return { name, changes: this.#cells.changes }
  }
}

/** Writes parts on a worker. The result is undefined if the worker cannot reach the folder; the driver must then write the part. */
export function partWriter(place: PartPlace): (columns: readonly Column[], pieces: readonly Piece[]) => Promise<WrittenPart | undefined> {
  let isReachable = true
  return async (columns, pieces) => {
    if (!isReachable) return undefined
    const part = new Part(place)
    for (const piece of pieces) await part.append(columns, piece)
    try {
      if (remoteKind(place.folder)) await takeS3Variables()
      using store = await openPartStore(place.folder)
      return await part.save(store)
    } catch {
      isReachable = false
      return undefined
    }
  }
}

/** The driver's side of a folder of parts. Earlier parts are replaced only by `finish`. */
export class PartFolder implements AsyncDisposable {
  readonly form: TableForm
  readonly place: PartPlace
  readonly #store: PartStore
  readonly #output: Noting
  readonly #accepted: WrittenPart[] = []
  readonly #isNew: boolean
  readonly #cancelCleanup = beforeExitNow(() => this.#removeFromDisk())
  #part: Part | undefined
  #keepsParts = false

  /** The name of the folder says the format (default: Parquet). @throws {ConfigError} if it has another table, or cannot be written */
  static async open(path: string, output: Noting, exact: boolean | undefined): Promise<PartFolder> {
    const folder = remoteKind(path) === 's3' ? path.replace(/\/+$/, '') : resolve(path)
    const form = { format: tableFormat(folder) ?? 'parquet', isPacked: /\.gz$/i.test(folder), exact }
    if (form.format === 'xlsx' || unwrittenEnding.test(folder))
      throw new ConfigError(
        faultText('out: this format has no parts', 'Parquet, CSV or JSON', path, 'name the folder scored/ or scored.csv/'),
      )
    const opened = new PartFolder({ folder, subfolder: unfinished + randomUUID(), form }, await openPartStore(folder), output)
    await opened.#start(path).catch(async (error: unknown) => {
      await opened[Symbol.asyncDispose]()
      throw error
    })
    return opened
  }

  private constructor(place: PartPlace, store: PartStore, output: Noting) {
    this.form = place.form
    this.place = place
    this.#store = store
    this.#output = output
    this.#isNew = !existsSync(place.folder)
  }

  async #start(path: string): Promise<void> {
    const isTable = (name: string): boolean => !/^[._]/.test(name) && (name.endsWith(endingOf(this.form)) || /^part[-.]\d/.test(name))
    const other = (await this.#store.list()).find((name) => isTable(name) && !isOwnPart(name))
    if (other !== undefined)
      throw new ConfigError(faultText(`out: ${path} has another table`, 'at most earlier predictions', other, 'choose another folder'))
    // This shows a missing right before the work begins.
    await this.#store.write(`${this.place.subfolder}/start`, new Uint8Array(0), true)
    if (remoteKind(path)) offerS3Variables()
  }

  async append(columns: readonly Column[], piece: Piece): Promise<void> {
    this.#part ??= new Part(this.place)
    await this.#part.append(columns, piece)
  }

  /** Ends the current part, if it has at least this size. */
  async endPart(leastBytes = partBytes): Promise<void> {
    if (!this.#part || this.#part.sizeBytes < leastBytes) return
    this.#accepted.push(await this.#part.save(this.#store))
    this.#part = undefined
  }

  /** Adds a part that a worker has written. */
  accept(part: WrittenPart): void {
    this.#accepted.push(part)
  }

  async finish(): Promise<void> {
    await this.endPart(0)
    const { folder, subfolder } = this.place
    const names = new Set(await this.#store.list())
    if (!this.#accepted.every(({ name }) => names.has(name)))
      throw new StorageError(`out: unfinished parts in ${folder} were removed — expected one job for each folder (start this one again)`)
    await this.#store.remove(marker)
    this.#keepsParts = true
    await this.#replace([...names].filter(isOwnPart)).catch((cause: unknown) => {
      throw new StorageError(`${messageOf(cause)}; ${folder} is incomplete, and its other parts are in ${subfolder}`, {}, cause)
    })
    // This includes the remains of jobs that were killed.
    await this.#removeAll(unfinished)
    const cells = new CsvCells()
    for (const { changes } of this.#accepted) cells.count(changes)
    cells.report((text) => this.#output.note(text))
  }

  async #replace(earlier: readonly string[]): Promise<void> {
    const nameAt = (at: number): string => `part-${String(at).padStart(6, '0')}.tutti${endingOf(this.form)}`
    await forEach(earlier, (name) => this.#store.remove(name))
    await forEach([...this.#accepted.entries()], ([at, { name }]) => this.#store.move(name, nameAt(at)))
    await this.#store.write(marker, new Uint8Array(0))
  }

  /** A failure is ignored, because no reader sees these files, and the next job removes them. */
  async #removeAll(start: string): Promise<void> {
    const names = (await this.#store.list().catch(() => [])).filter((name) => name.startsWith(start))
    await forEach(names, (name) => this.#store.remove(name)).catch(() => undefined)
  }

  #removeFromDisk(): void {
    const { folder, subfolder } = this.place
    if (!existsSync(join(folder, subfolder))) return
    rmSync(join(folder, subfolder), { recursive: true, force: true, maxRetries: 3 })
    if (this.#isNew) removeIfEmpty(folder)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _ = this.#store
    this.#cancelCleanup()
    if (this.#keepsParts) return
    if (remoteKind(this.place.folder)) await this.#removeAll(this.place.subfolder)
    else this.#removeFromDisk()
  }
}

async function forEach<Item>(items: readonly Item[], work: (item: Item) => Promise<void>): Promise<void> {
  for (let start = 0; start < items.length; start += requestsAtOnce) await Promise.all(items.slice(start, start + requestsAtOnce).map(work))
}
