import { withListeners } from '../../base/callbacks.ts'
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError } from '../../base/errors.ts'
import { kinds, requireKind, requireOptions } from '../../base/option-checks.ts'
import { warn } from '../../base/warn.ts'
import type { PretrainedOptions as FileOptions } from '../pretrained/read-pretrained.ts'
import { TrainedModel } from './trained-model.ts'
import { watchValues } from './unseen-values.ts'
import { readingWhole } from './pool-windows.ts'

/** Options of {@link loadPretrained}. */
export interface PretrainedOptions extends FileOptions {
  /** The two columns that a reranker reads together, such as `['query', 'passage']` (default: the model reads one text). */
  readonly textPair?: readonly [string, string]
}

/** The validation rule of each of the {@link PretrainedOptions}. */
export const pretrainedOptions = {
  maxTokens: kinds.count,
  textColumn: kinds.text,
  textPair: {
    expected: 'the names of two columns',
    fits: (names: unknown) => Array.isArray(names) && names.length === 2 && names.every(kinds.text.fits),
  },
  imageSize: kinds.count,
  offline: kinds.flag,
  signal: kinds.signal,
  onProgress: true,
} as const

/**
 * Loads a pretrained model from the Hugging Face hub, or from a folder with `config.json` and `model.safetensors`. It never reads pickles or
 * runs code from a model. A model without a classifier returns embeddings; `replaceHead` gives it one.
 * @param from - `hf:NAME`, `hf:NAME@REVISION`, or a folder
 * @throws {DataError} if a file is missing or damaged, or the architecture is not supported
 * @example
 * ```ts
 * const body = await loadPretrained('hf:sentence-transformers/all-MiniLM-L6-v2')
 * const { values } = await body.predict(['a quiet, moving film'])
 * ```
 */
export async function loadPretrained(from: string, options: PretrainedOptions = {}): Promise<TrainedModel> {
  requireKind('loadPretrained', 'name', kinds.text, from)
  requireOptions('loadPretrained', options, pretrainedOptions)
  throwIfAborted(options.signal, `loadPretrained: loading ${from}`)
  const { readPretrained } = await import('../pretrained/read-pretrained.ts')
  const { model, values, table: read, warning } = await withListeners(options, (watched) => readPretrained(from, watched))
  throwIfAborted(options.signal, `loadPretrained: loading ${from}`)
  if (warning !== undefined) warn(warning)
  const { maxTokens, textColumn: column, textPair } = options
  const table = readingWhole(read, maxTokens === undefined)
  if (!table.text && (maxTokens ?? column) !== undefined)
    throw new ConfigError(`loadPretrained: ${model.name} reads no texts — expected neither maxTokens nor textColumn (leave them out)`)
  if (textPair && (!table.text || column !== undefined))
    throw new ConfigError('loadPretrained: textPair does not apply — expected a model of texts, and no textColumn (leave it out)')
  if (textPair) return (await import('./with-two-texts.ts')).withTwoTexts(new TrainedModel(model, values, table), textPair)
  const withColumn = table.text && column !== undefined ? { ...table, text: { ...table.text, column } } : table
  return watchValues(new TrainedModel(model, values, withColumn))
}
