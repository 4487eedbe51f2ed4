import { askedColumns, type TrainedColumns } from './column-block.ts'
import { looseName } from './column-places.ts'
import { lackingColumns } from './column-names.ts'

/** An error lists at most this many keys. */
const mostKeys = 1000

/** Finds the columns that no record has. */
export class FoundKeys {
  readonly #asked: readonly string[]
  readonly #lacking: Set<string>
  readonly #keys = new Set<string>()

  constructor(like: TrainedColumns) {
    this.#asked = askedColumns(like).map((at) => like.columns[at].name)
    this.#lacking = new Set(this.#asked.map(looseName))
  }

  /** @returns whether all columns have been found */
  add(records: readonly unknown[]): boolean {
    for (const record of records) {
      if (typeof record !== 'object' || Array.isArray(record)) this.#lacking.clear()
      if (this.#lacking.size === 0) break
      for (const key of Object.keys(record ?? {})) {
        if (!this.#keys.has(key)) this.#lacking.delete(looseName(key))
        if (this.#keys.size < mostKeys) this.#keys.add(key)
      }
    }
    return this.#lacking.size === 0
  }

  /** @throws {DataError} naming the table and the columns */
  requireAll(table: string): void {
    const absent = this.#asked.filter((name) => this.#lacking.has(looseName(name)))
    if (absent.length > 0) throw lackingColumns(table, absent, this.#asked, [...this.#keys])
  }
}
