import { shownText } from '../../base/text/fault-text.ts'
import { type AnswerFile, openAnswerFile } from './answer-file.ts'
import { type Cells, cellsOfRows, rowCount } from './cells.ts'
import type { Column, Row } from './columns.ts'
import { type Encoder, encoderFor, groupCells, plainPiece, type Piece } from './encoder.ts'
import { formOfName, type TableForm, tableEndings, unwrittenEnding } from './table-format.ts'

export interface Noting {
  note(text: string): void
}

/** A table that is written in pieces. The first piece sets the columns. An existing file is replaced only by `finish`. */
export class TableFile implements AsyncDisposable {
  readonly form: TableForm
  readonly #file: AnswerFile
  readonly #output: Noting
  #encoder: Encoder | undefined
  readonly #waiting: (readonly Cells[])[] = []
  #waitingCells = 0

  constructor(file: AnswerFile, form: TableForm, output: Noting) {
    this.form = form
    this.#file = file
    this.#output = output
  }

  write(columns: readonly Column[], rows: readonly Row[]): Promise<void> {
    return this.append(columns, plainPiece([cellsOfRows(rows, columns.length)]))
  }

  /** Adds plain rows, or rows that were encoded for {@link form}. */
  async append(columns: readonly Column[], piece: Piece): Promise<void> {
    this.#encoder ??= await encoderFor(columns, this.form)
    for (const block of piece.blocks ?? []) {
      this.#waiting.push(block)
      this.#waitingCells += rowCount(block[0]) * block.length
    }
    if (!piece.blocks || this.form.format !== 'parquet' || this.#waitingCells >= groupCells) await this.#flush()
    if (!piece.blocks) await this.#put(piece)
  }

  async #flush(): Promise<void> {
    if (this.#waiting.length > 0) await this.#put(this.#encoder!.encode(this.#waiting.splice(0)))
    this.#waitingCells = 0
  }

  async #put(piece: Piece): Promise<void> {
    for (const content of [this.#encoder!.before(piece), piece.bytes]) if (content.length > 0) await this.#file.write(content)
  }

  async finish(): Promise<void> {
    await this.#flush()
    await this.#file.write(this.#encoder?.end((text) => this.#output.note(text)) ?? '')
    await this.#file.finish()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file[Symbol.asyncDispose]()
  }
}

/** Opens a table in the format that its name says, or else as CSV. */
export async function openTableFile(path: string, output: Noting, { exact }: { readonly exact?: boolean | undefined }): Promise<TableFile> {
  const file = await openAnswerFile(path)
  if (unwrittenEnding.test(path)) output.note(shownText(`${path} will be a plain CSV file, in spite of its name (use ${tableEndings})`))
  return new TableFile(file, formOfName(path, exact), output)
}
