/**
 * Writes a table as a folder of parts. Each attempt at a part gets its own name in a hidden subfolder, and only the parts that the driver
 * has accepted are moved out of it at the end. So a lost or slow worker cannot add rows, and a failed job changes no earlier output.
 */
import { randomUUID } from 'node:crypto'
import { resolve } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type CellChanges, CsvCells } from '../cell-text.ts'
import { offerS3Variables, takeS3Variables } from '../files/file-refs.ts'
import { remoteKind } from '../remote/remote-source.ts'
import { fileInto } from './answer-file.ts'
import type { Column } from './columns.ts'
import type { Piece } from './encoder.ts'
import { openPartStore, type PartStore } from './part-store.ts'
import { type Noting, TableFile } from './table-file.ts'
import { type TableForm, tableFormat, unwrittenEnding } from './table-format.ts'
import { StagedFolder } from './staged-folder.ts'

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
/** The driver starts another part above this size. */
const partBytes = 2 ** 25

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
  readonly #staged: StagedFolder
  readonly #output: Noting
  readonly #accepted: WrittenPart[] = []
  #part: Part | undefined

  /** The name of the folder says the format (default: Parquet). @throws {ConfigError} if it has another table, or cannot be written */
  static async open(path: string, output: Noting, exact: boolean | undefined): Promise<PartFolder> {
    const name = remoteKind(path) === 's3' ? path.replace(/\/+$/, '') : resolve(path)
    const form = { format: tableFormat(name) ?? 'parquet', isPacked: /\.gz$/i.test(name), exact }
    if (form.format === 'xlsx' || unwrittenEnding.test(name))
      throw new ConfigError(
        faultText('out: this format has no parts', 'Parquet, CSV or JSON', path, 'name the folder scored/ or scored.csv/'),
      )
    const isInTheWay = (file: string): boolean => file.endsWith(endingOf(form)) || /^part[-.]\d/.test(file)
    const staged = await StagedFolder.open(path, { isOwn: isOwnPart, isInTheWay, others: 'another table' })
    if (remoteKind(path)) offerS3Variables()
    return new PartFolder(staged, form, output)
  }

  private constructor(staged: StagedFolder, form: TableForm, output: Noting) {
    this.form = form
    this.place = { folder: staged.folder, subfolder: staged.subfolder, form }
    this.#staged = staged
    this.#output = output
  }

  async append(columns: readonly Column[], piece: Piece): Promise<void> {
    this.#part ??= new Part(this.place)
    await this.#part.append(columns, piece)
  }

  /** Ends the current part, if it has at least this size. */
  async endPart(leastBytes = partBytes): Promise<void> {
    if (!this.#part || this.#part.sizeBytes < leastBytes) return
    this.#accepted.push(await this.#part.save(this.#staged.store))
    this.#part = undefined
  }

  /** Adds a part that a worker has written. */
  accept(part: WrittenPart): void {
    this.#accepted.push(part)
  }

  async finish(): Promise<void> {
    await this.endPart(0)
    const nameAt = (at: number): string => `part-${String(at).padStart(6, '0')}.tutti${endingOf(this.form)}`
    await this.#staged.finish(this.#accepted.map(({ name }, at) => [name, nameAt(at)]))
    const cells = new CsvCells()
    for (const { changes } of this.#accepted) cells.count(changes)
    cells.report((text) => this.#output.note(text))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#staged[Symbol.asyncDispose]()
  }
}
