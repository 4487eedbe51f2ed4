/** Chooses the columns of a table that a fit embeds, and computes their embeddings before the fit needs them. */
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../../base/abort.ts'
import type { Dataset } from '../../dataset.ts'
import { faultText, listed } from '../../../base/text/fault-text.ts'
import { isTable } from '../../is-table.ts'
import { ConfigError } from '../../../base/errors.ts'
import { availableCores, requireRowMemory } from '../../../base/memory/machine.ts'
import type { Embedded } from '../automatic.ts'
import { columnKinds } from '../column-kinds.ts'
import { isFreeText } from '../plain-preparation.ts'
import { tableOf } from '../table.ts'
import type { Encoder } from './encoder.ts'

/** Options of {@link embedAhead}. */
export interface AheadOptions {
  readonly threads?: number | undefined
  readonly signal?: AbortSignal | undefined
  readonly onProgress?: (progress: { readonly done: number; readonly total: number }) => void
}

/**
 * Chooses the columns that `model` embeds. Undefined without a model.
 * @param names - The user's choice; a file without a header has numbers as names (default: all columns of free text)
 * @param option - How the user writes that choice, for errors
 * @throws {ConfigError} if there is no such column
 */
export function embeddedOf(
  data: Dataset,
  model: string | undefined,
  names: readonly string[] | undefined,
  option: string,
): Embedded | undefined {
  if (model === undefined) return undefined
  const asked = names?.map((name) => {
    const at = data.featureNames ? -1 : (data.columnNumbers?.indexOf(Number(name)) ?? -1)
    return at < 0 ? name : `x${at}`
  })
  const table = isTable(data) ? tableOf(data) : undefined
  const texts = table?.columns.flatMap(({ name, words }, at) => (words ? [{ name, at }] : [])) ?? []
  const all = listed(texts.map(({ name }) => name))
  if (texts.length === 0)
    throw new ConfigError(
      faultText(`embed: ${data.name} has nothing to embed`, 'a column of texts', 'only numbers', 'leave out the option'),
    )
  const unknown = asked?.find((wanted) => !texts.some(({ name }) => name === wanted))
  if (unknown !== undefined)
    throw new ConfigError(faultText(`${option}: ${data.name} has no such text column`, `one of ${all}`, `'${unknown}'`, 'correct the name'))
  const chosen = texts.filter(({ name, at }) => asked?.includes(name) ?? (table!.columns[at].declared === 'text' || isFreeText(table!, at)))
  if (chosen.length > 0) return { model, columns: chosen.map(({ at }) => at) }
  // Embedding is slow, so short or repeated texts are chosen only if there are no others.
  const short = columnKinds(table!).flatMap(({ kind }, at) => (kind === 'text' && !asked ? [at] : []))
  if (short.length > 0) return { model, columns: short }
  const got = `few, short or repeated texts in ${all}`
  throw new ConfigError(faultText(`embed: ${data.name} has no free text`, 'a column of sentences', got, `name the columns with ${option}`))
}

/**
 * Embeds each distinct text of some columns once, including those of the test rows. `TextEmbedder` then finds them in the encoder's memory.
 * Unlike its `transform`, this reports progress and can be stopped.
 * @throws {MemoryError} if the embeddings do not fit into memory
 */
export async function embedAhead(encoder: Encoder, data: Dataset, columns: readonly number[], options: AheadOptions): Promise<void> {
  const { width } = encoder.facts
  const tables = [data, ...(data.test ? [data.test] : [])].map(tableOf)
  // The encoder remembers one copy, and the features are another.
  requireRowMemory(2 * 4 * width * columns.length * data.rows, `the embeddings of ${data.name}`)
  const texts = columns.flatMap((at) => {
    const own = tables.flatMap(({ columns: all, rows, read }) =>
      [...new Set(read(at, 0, rows))].flatMap((code) => all[at].words?.[code] ?? []),
    )
    encoder.reserve(tables[0].columns[at].name, own.length)
    return own
  })
  try {
    for (const progress of encoder.compute(texts, options.threads && Math.min(options.threads, availableCores()))) {
      options.onProgress?.(progress)
      // Signals arrive only between turns of the event loop.
      await setImmediate()
      throwIfAborted(options.signal)
    }
  } finally {
    encoder.release()
  }
}
