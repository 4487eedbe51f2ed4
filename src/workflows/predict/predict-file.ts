import { kinds, requireKind, requireOptions } from '../../base/option-checks.ts'
import { present } from '../../base/present.ts'
import { spreadOptions } from '../../run/options/known-options.ts'
import type { WorkerOptions } from '../../run/options/spec.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import { type DeviceChoice, deviceOptions } from '../../nn/device-choice.ts'
import { type RowReading, rowReadingChecks, usualBatchSize } from './file-reading.ts'
import { asScript, requireFreeOutput, scriptChecks, type ScriptOptions, withTyped } from '../as-script.ts'
import { asErrorOf } from '../flags.ts'
import { pathOfTable } from '../read/load-data.ts'

interface PredictFileOptions extends WorkerOptions, DeviceChoice, ScriptOptions, RowReading {
  /** The columns to copy in front of the predictions. */
  readonly keep?: readonly string[] | 'all'
  /** The class whose probability each row also gets. */
  readonly probabilityOf?: string
}

const isColumnList = (value: unknown): boolean => Array.isArray(value) && value.length > 0 && value.every(kinds.text.fits)

const known = {
  ...pickWorkerOptions(spreadOptions),
  ...deviceOptions,
  keep: { expected: "'all' or a list of column names", fits: (value: unknown) => value === 'all' || isColumnList(value) },
  probabilityOf: kinds.text,
  ...rowReadingChecks,
  ...scriptChecks,
}

/**
 * Predicts all rows of a file with a saved model, and writes them as `tutti predict` does. A large input uses all cores or all GPUs by default.
 * @param model - A run folder, an ONNX or safetensors file, or a pretrained model
 * @param input - A file, a folder of parts, a pattern or an address
 * @param output - A file, or a folder of parts if it ends with a slash
 * @throws {DataError} for a bad row; an earlier output then stays unchanged
 * @example
 * ```ts
 * const { rows } = await predictFile('runs/late', 'new/*.parquet', 'scored.parquet', { keep: ['id'] })
 * ```
 */
export async function predictFile(
  model: string,
  input: string,
  output: string,
  options: PredictFileOptions = {},
): Promise<{ readonly rows: number }> {
  for (const [name, path] of Object.entries({ model, input, output })) requireKind('predictFile', name, kinds.text, path)
  requireOptions('predictFile', options, known)
  const { keep, query: _, ...others } = options
  const given = withTyped({ ...others, ...(keep === 'all' ? { keepAll: true } : present({ keep })), output })
  const { predictFiles } = await import('./predict-files.ts')
  return await asScript(options, async (caller) => {
    const path = await pathOfTable(input, options, caller.output)
    requireFreeOutput('predictFile', output, model, [path])
    const flags = { batchSize: usualBatchSize, top: 1, ...given }
    const { rows } = await predictFiles(model, [path], flags, caller).catch((error: unknown) =>
      Promise.reject(asErrorOf('predictFile', error)),
    )
    return { rows }
  })
}
