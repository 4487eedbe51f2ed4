import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError } from '../../base/errors.ts'
import { isSameFile } from '../../base/files/local-path.ts'
import { requireWritable } from '../../base/files/replace-file.ts'
import { kinds, requireKind, requireOptions } from '../../base/option-checks.ts'
import { present } from '../../base/present.ts'
import { warn } from '../../base/warn.ts'
import { partFiles } from '../../data/files/part-files.ts'
import { remoteKind } from '../../data/remote/remote-source.ts'
import { findModelToUse, isPretrained } from '../../engine/records/find-model.ts'
import { loadPretrained } from '../../nn/inference/load-pretrained.ts'
import { spreadOptions } from '../../run/options/known-options.ts'
import type { WorkerOptions } from '../../run/options/spec.ts'
import { type Opened, openAnswerer, openNetwork } from './open-answerer.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import { type DeviceChoice, deviceOf, deviceOptions } from '../../nn/device-choice.ts'
import { requireFitsModel } from '../../nn/inference/answerer.ts'

interface PredictFileOptions extends WorkerOptions, DeviceChoice {
  /** The columns to copy in front of the predictions. */
  readonly keep?: readonly string[] | 'all'
  /** The class whose probability each row also gets. */
  readonly probabilityOf?: string
  /** For a model that reads texts: their column. */
  readonly text?: string
  /** Receives each note about the rows (default: a warning). */
  readonly onNote?: (text: string) => unknown
  readonly signal?: AbortSignal
}

const isColumnList = (value: unknown): boolean => Array.isArray(value) && value.length > 0 && value.every(kinds.text.fits)

const known = {
  ...pickWorkerOptions(spreadOptions),
  ...deviceOptions,
  keep: { expected: "'all' or a list of column names", fits: (value: unknown) => value === 'all' || isColumnList(value) },
  probabilityOf: kinds.text,
  text: kinds.text,
  onNote: kinds.callback,
  signal: kinds.signal,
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
  const { keep, probabilityOf, text, onNote, signal, device, precision: _, ...spread } = options
  throwIfAborted(signal)
  const [{ RowJob }, { openSink, writeAnswers }] = await Promise.all([import('./jobs/row-job.ts'), import('./jobs/write-answers.ts')])
  using copy = remoteKind(input) && (await copyOf(input, signal))
  const path = copy?.path ?? input
  const textPair = await (await import('./text-blocks.ts')).textPairOf({ text }, path)
  await using opened = isPretrained(model)
    ? await openNetwork(await loadPretrained(model, present({ signal })), { textPair })
    : await openAnswerer('predictFile', findModelToUse('predictFile', model), { textPair })
  requireFit(opened, options)
  requireFitsModel('predictFile', opened.answerer, options)
  requireFreeOutput(output, [opened.file ?? model, ...(partFiles(path) ?? [path])])
  const notes: string[] = []
  const note = (line: string): void => void notes.push(line)
  // The batches have the size of the command, so that the last digits agree.
  const isLarge = opened.kind === 'network' && (opened.model.origin || opened.model.table.text || opened.model.table.media)
  const network = device === 'gpu' ? deviceOf(options) : isLarge ? {} : { batchSize: 256 }
  await using sink = await openSink(output, [path], { note })
  await using job = new RowJob(opened, { spread: present(spread), asked: { network }, signal, onGuess: note })
  await writeAnswers(job, [path], { ...network, probabilityOf, text, ...(keep === 'all' ? { keepAll: true } : { keep }) }, sink)
  await sink.finish()
  for (const line of [...notes, ...job.notes.lines()]) {
    if (onNote) await onNote(line)
    else warn(line)
  }
  return { rows: job.rows }
}

async function copyOf(address: string, signal: AbortSignal | undefined) {
  if (remoteKind(address) === 'postgres')
    throw new ConfigError('predictFile: the input is a database — expected a file (use tutti predict --query)')
  return (await import('../../data/remote/local-copy.ts')).localCopy(address, present({ signal }))
}

function requireFit({ answerer: { name, inputs } }: Opened, { text }: PredictFileOptions): void {
  if (inputs.kind === 'series')
    throw new ConfigError('predictFile: the rows of a forecast depend on each other — expected a model of single rows (use predictRows)')
  if (text !== undefined && inputs.kind !== 'texts')
    throw new ConfigError(`predictFile: text does not apply to ${name}, which reads ${inputs.kind} (leave it out)`)
}

function requireFreeOutput(output: string, inputs: readonly string[]): void {
  if (!output.endsWith('/')) requireWritable(output)
  if (inputs.some((file) => isSameFile(file, output)))
    throw new ConfigError(`predictFile: ${output} is a file that is read — expected another one for the output, got the same`)
}
