/**
 * Gets the rows of a worker process by the recipe of the driver. The process splits and preprocesses them itself. It takes the raw rows
 * from the first of these places that it can reach:
 *
 * 1. the scratch file of the driver or of a task worker, on the same host;
 * 2. the file or generator from which they came;
 * 3. the driver, which sends only the rows that the process asks for.
 */
import type { Tensor } from '../dataset.ts'
import { copiedRows, copyTensor, sparseBlockRows } from '../disk/blocks.ts'
import { cutRange, denseBytes, denseRows, type LazyRows, lazyTensor } from '../disk/lazy-tensor.ts'
import type { Recipe, StoredRecipe } from '../disk/recipe.ts'
import { RowSet } from '../disk/row-set.ts'
import { storedRows } from '../disk/row-writer.ts'
import { ScratchFile } from '../disk/scratch-file.ts'
import type { SomeRows } from '../registry/read-rows.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { fromZero, type SparseRows, sparseFeatures } from '../sparse.ts'
import { DataError } from '../../base/errors.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { inputRange, viewRows } from '../rows/views.ts'
import { askDriverWith } from '../files/file-refs.ts'
import { answerBytes, type BytesQuestion, type RowsQuestion } from './answer-worker.ts'
import type { SplitReader } from './filed-rows.ts'
import { keptRows, piecesIn } from './kept-rows.ts'
import type { KeptRecipe, KeptSplit, Part } from './kept-split.ts'
import { type PlainRows, tensorOf, tensorReader } from './plain-rows.ts'
import { SplitStore } from './split-store.ts'
import { keptTextsOf, keptWords } from './kept-texts.ts'

/**
 * How a worker reaches the driver. A task worker gives its `store`, and follows one split at a time. With `askNow`, a rank thread asks for
 * each block when it is read, and stores nothing.
 */
type Driver = { ask(question: unknown): Promise<unknown>; readonly store?: SplitStore } | { askNow(question: unknown): unknown }

/** Follows the recipes of one dataset. */
export class RecipeFollower {
  readonly #driver: Driver
  readonly #store: SplitStore
  /** Features and target come from one reading of their source. */
  readonly #read = new Map<string, Promise<SomeRows | undefined>>()
  /** The free texts of the splits that the store cannot reach. */
  readonly #texts = new Map<KeptSplit, SplitReader>()
  /** Whether rows came from their source, which may differ from the driver's. */
  hasReadSource = false
  #skipsSource = false

  constructor(driver: Driver) {
    this.#driver = driver
    this.#store = ('ask' in driver && driver.store) || new SplitStore()
  }

  /** Takes later rows from the driver, because the source on this host has turned out to differ. */
  skipSource(): void {
    this.#skipsSource = true
    this.hasReadSource = false
    this.#read.clear()
  }

  /** Rows with the numbers of the whole tensor, of which only those in `range` can be read. */
  async follow(recipe: Recipe, range: RowRange): Promise<LazyRows> {
    switch (recipe.kind) {
      case 'stored':
        return await this.#stored(recipe, range)
      case 'kept':
        return await this.#kept(recipe, range)
      case 'first':
        return { ...(await this.follow(recipe.of, range)), shape: recipe.shape }
      case 'subset': {
        const rows = RowSet.withBits(recipe.bits)
        const numberOf = (row: number): number => rows.numbers(row, row + 1)[0]!
        return rows.of(await this.follow(recipe.of, { start: numberOf(range.start), end: numberOf(range.end - 1) + 1 }))
      }
      case 'view': {
        const needed = inputRange(recipe, range)
        return viewRows(recipe, await this.follow(recipe.of, needed), recipe.other && (await this.follow(recipe.other, needed)))
      }
      case 'prepared': {
        // Most workers need no preprocessing, and start faster without its code.
        const { preparedRows } = await import('../preprocessing/prepared-rows.ts')
        const table = { ...recipe.table, categories: recipe.table.categories?.map((words) => this.#withOwnTexts(words)) }
        return preparedRows(
          { ...recipe, table },
          await this.follow(recipe.of, range),
          recipe.other && (await this.follow(recipe.other, range)),
        )
      }
      case 'sparse':
        return await this.#sparse(recipe, range)
    }
  }

  #withOwnTexts(words: readonly string[] | null): readonly string[] | null {
    const kept = keptTextsOf(words)
    return kept ? keptWords({ ...kept, readerOf: (split) => this.#store.reader(split, 'texts') ?? this.#texts.get(split) }) : words
  }

  async #kept(recipe: Recipe & KeptRecipe, range: RowRange): Promise<LazyRows> {
    const { splits, part, of } = recipe
    const readers = new Map<number, SplitReader>()
    for (const { index, first, start, end } of piecesIn(recipe, range)) {
      if (this.#store.reader(splits[index], part)) continue
      const computed = of && lazyTensor(await this.follow(of, { start: first + start, end: first + end }))
      readers.set(index, computed ? tensorReader(computed, first) : await this.#readAgain(splits[index], part))
      if (part === 'features' && splits[index].textBytes && !this.#store.reader(splits[index], 'texts'))
        this.#texts.set(splits[index], await this.#readAgain(splits[index], 'texts'))
    }
    return keptRows(recipe, this.#store, ({ index }) => readers.get(index)!)
  }

  async #readAgain(split: KeptSplit, part: Part): Promise<SplitReader> {
    const [driver, named] = [this.#driver, { batch: split.batch.id, index: split.index, part }]
    if ('askNow' in driver) return (start, end) => tensorOf(driver.askNow({ ...named, start, end } satisfies RowsQuestion) as PlainRows)
    if (driver.store) return this.#store.readAgain(split, part)
    try {
      askDriverWith((question) => driver.ask(question))
      return await this.#store.readAgain(split, part)
    } catch (error) {
      // The source has changed or is gone, but a task worker may still have the rows.
      if (!(error instanceof DataError)) throw error
      const end = part === 'texts' ? split.textBytes! : split.rows
      return tensorReader(tensorOf((await driver.ask({ ...named, start: 0, end } satisfies RowsQuestion)) as PlainRows))
    }
  }

  async #stored(recipe: Recipe & StoredRecipe, range: RowRange): Promise<LazyRows> {
    const shared = ScratchFile.open(recipe.file)
    if (shared) return storedRows(recipe, shared)
    const rowBytes = denseBytes(recipe) / (recipe.shape[0] || 1)
    const driver = this.#driver
    if ('askNow' in driver)
      return denseRows(recipe, (start, end, into) => {
        for (const bytes of cutRange({ start: start * rowBytes, end: end * rowBytes }, answerBytes))
          bytesOf(into).set(driver.askNow({ name: recipe.file.name, ...bytes }) as Uint8Array, bytes.start - start * rowBytes)
      })
    const own = !driver.store && (await this.#fromSource(recipe, range))
    if (own) return own
    const first = range.start * rowBytes
    const copy = driver.store ? new Uint8Array(range.end * rowBytes - first) : ScratchFile.create()
    for (const bytes of cutRange({ start: first, end: range.end * rowBytes }, answerBytes)) {
      const answer = (await driver.ask({ name: recipe.file.name, ...bytes } satisfies BytesQuestion)) as Uint8Array
      if (copy instanceof ScratchFile) copy.write(answer)
      else copy.set(answer, bytes.start - first)
    }
    if (copy instanceof ScratchFile) return storedRows(recipe, copy, range.start)
    return denseRows(recipe, (start, end, into) => bytesOf(into).set(copy.subarray(start * rowBytes - first, end * rowBytes - first)))
  }

  /** Undefined if this host does not have the source, or has fewer rows or other columns in it. */
  async #fromSource({ origin, ...type }: Recipe & StoredRecipe, range: RowRange): Promise<LazyRows | undefined> {
    if (!origin || this.#skipsSource) return undefined
    const key = JSON.stringify([origin.source, range.start, range.end])
    // The driver has read this source, so any error means that this host has another one.
    const missing = (): undefined => undefined
    const { readAround } = await import('../registry/read-rows.ts')
    if (!this.#read.has(key)) this.#read.set(key, readAround(origin.source, origin.known, range).catch(missing))
    const { dataset, first = 0 } = (await this.#read.get(key)) ?? {}
    const tensor = dataset?.[origin.part]
    if (!tensor || first + tensor.shape[0]! < range.end || tensor.shape[1] !== type.shape[1]) return undefined
    this.hasReadSource = true
    return denseRows(type, (start, end, into) => copyTensor(tensor, { start, end }, into, first))
  }

  async #sparse(recipe: Extract<Recipe, { kind: 'sparse' }>, range: RowRange): Promise<LazyRows> {
    const { dtype, shape } = recipe
    const starts = lazyTensor(await this.follow(recipe.starts, { start: range.start, end: range.end + 1 }))
    const startsOf = (start: number, end: number) => copiedRows(starts, { start, end: end + 1 }).values
    const entries = { start: startsOf(range.start, range.start)[0]!, end: startsOf(range.end, range.end)[0]! }
    const columns = lazyTensor(await this.follow(recipe.columns, entries))
    const values = lazyTensor(await this.follow(recipe.values, entries))
    const read = (start: number, end: number): Tensor => {
      const own = startsOf(start, end)
      const some = { start: own[0]!, end: own.at(-1)! }
      const rows = {
        starts: fromZero(own),
        columns: copiedRows(columns, some).values,
        values: copiedRows(values, some).values,
      }
      return sparseFeatures(rows as SparseRows, shape[1]!, 'these rows')
    }
    return { dtype, shape, blockRows: sparseBlockRows, isSparse: true, read }
  }
}
