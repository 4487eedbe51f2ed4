/**
 * Gets the rows of a worker process by the recipe of the driver. The process splits and preprocesses them itself. It takes the raw rows
 * from the first of these places that it can reach:
 *
 * 1. the scratch file of the driver, on the same host;
 * 2. the file or generator that the driver has read;
 * 3. the driver, which sends only the rows that the process asks for.
 */
import type { Dataset, Tensor } from '../../data/dataset.ts'
import { copiedRows, copyTensor, sparseBlockRows } from '../../data/disk/blocks.ts'
import { cutRange, denseBytes, denseRows, type LazyRows, lazyTensor } from '../../data/disk/lazy-tensor.ts'
import type { PreparedRecipe, Recipe, StoredRecipe } from '../../data/disk/recipe.ts'
import { RowSet } from '../../data/disk/row-set.ts'
import { storedRows } from '../../data/disk/row-writer.ts'
import { ScratchFile } from '../../data/disk/scratch-file.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { readAround, type SomeRows } from '../../data/registry/read-rows.ts'
import type { RowRange } from '../../data/rows/row-numbers.ts'
import { fromZero, type SparseRows, sparseFeatures } from '../../data/sparse.ts'
import { DataError, ProtocolError } from '../../base/errors.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { askBlocking } from '../../fabric/launchers/blocking-question.ts'
import type { ProcessInfo } from '../../fabric/launch.ts'
import type { TransformerJSON } from '../../data/preprocessing/transformer.ts'
import { inputRange, viewRows } from '../../data/rows/views.ts'

/** Asks for bytes `[start, end)` of a scratch file. */
interface Question extends RowRange {
  readonly name: string
}

/** Bytes of one answer of the driver. */
const answerBytes = 2 ** 21

/** The driver's answer to a process that cannot reach its rows. */
export function answerWorker(question: unknown): Uint8Array {
  const { name, start, end } = question as Question
  const file = ScratchFile.named(name)
  if (!file) throw new ProtocolError(`data: a worker asked for rows that the driver no longer has — expected ${name} to be open`)
  const bytes = new Uint8Array(Math.min(answerBytes, end - start))
  file.read(bytes, start)
  return bytes
}

/** Follows the recipes of one dataset. */
export class RecipeFollower {
  readonly #process: Pick<ProcessInfo, 'ask'> | 'on demand'
  /** Features and target come from one reading of their source. */
  readonly #read = new Map<string, Promise<SomeRows | undefined>>()
  /** Whether rows came from their source, which may differ from the driver's. */
  hasReadSource = false

  /** @param process - With `on demand`, a rank thread asks the driver for each block when it is read, and stores nothing */
  constructor(process: Pick<ProcessInfo, 'ask'> | 'on demand') {
    this.#process = process
  }

  /** Rows with the numbers of the whole tensor, of which only those in `range` can be read. */
  async follow(recipe: Recipe, range: RowRange): Promise<LazyRows> {
    switch (recipe.kind) {
      case 'stored':
        return await this.#stored(recipe, range)
      case 'first':
        return { ...(await this.follow(recipe.of, range)), shape: recipe.shape }
      case 'subset': {
        const rows = new RowSet(recipe.bits)
        const numberOf = (row: number): number => rows.numbers(row, row + 1)[0]!
        return rows.of(await this.follow(recipe.of, { start: numberOf(range.start), end: numberOf(range.end - 1) + 1 }))
      }
      case 'view': {
        const needed = inputRange(recipe, range)
        return viewRows(recipe, await this.follow(recipe.of, needed), recipe.other && (await this.follow(recipe.other, needed)))
      }
      case 'prepared':
        return await prepared(recipe, await this.follow(recipe.of, range))
      case 'sparse':
        return await this.#sparse(recipe, range)
    }
  }

  async #stored(recipe: Recipe & StoredRecipe, range: RowRange): Promise<LazyRows> {
    const shared = ScratchFile.open(recipe.file)
    if (shared) return storedRows(recipe, shared)
    const rowBytes = denseBytes(recipe) / (recipe.shape[0] || 1)
    if (this.#process === 'on demand')
      return denseRows(recipe, (start, end, into) => {
        for (const bytes of cutRange({ start: start * rowBytes, end: end * rowBytes }, answerBytes))
          bytesOf(into).set(askBlocking({ name: recipe.file.name, ...bytes })() as Uint8Array, bytes.start - start * rowBytes)
      })
    const own = await this.#fromSource(recipe, range)
    if (own) return own
    const file = ScratchFile.create()
    for (const bytes of cutRange({ start: range.start * rowBytes, end: range.end * rowBytes }, answerBytes))
      file.write((await this.#process.ask({ name: recipe.file.name, ...bytes } satisfies Question)) as Uint8Array)
    return storedRows(recipe, file, range.start)
  }

  /** Undefined if this host does not have the source, or has fewer rows or other columns in it. */
  async #fromSource({ origin, ...type }: Recipe & StoredRecipe, range: RowRange): Promise<LazyRows | undefined> {
    if (!origin) return undefined
    const key = JSON.stringify([origin.source, range.start, range.end])
    const missing = (error: unknown): undefined => {
      if (!(error instanceof DataError)) throw error
    }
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

async function prepared({ table, preparation, isSparse }: PreparedRecipe, raw: LazyRows): Promise<LazyRows> {
  // Most workers need no preprocessing, and start faster without its code.
  const { transformerFrom } = await import('../../data/preprocessing/column-transformer.ts')
  const { Transformation } = await import('../../data/preprocessing/fitted.ts')
  const { tableOf } = await import('../../data/preprocessing/table.ts')
  const rows: Dataset = makeDataset({ ...table, features: lazyTensor(raw) })
  return new Transformation(tableOf(rows), transformerFrom(preparation as TransformerJSON).fitted).lazy(isSparse)
}
