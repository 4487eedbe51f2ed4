/** Predicts the rows of files into a table, for `tutti predict` and `predictFile`. */
import { basename, relative, sep } from 'node:path'
import { throwIfAborted } from '../../../base/abort.ts'
import { ConfigError, DataError } from '../../../base/errors.ts'
import { isSameFile, requireLocalPath } from '../../../base/files/local-path.ts'
import { refAt } from '../../../data/files/file-refs.ts'
import { isFolder, partFiles } from '../../../data/files/part-files.ts'
import { remoteKind } from '../../../data/remote/remote-source.ts'
import { folderKeysOf } from '../../../data/tables/folder-cells.ts'
import { isOwnPart, PartFolder } from '../../../data/tables/part-folder.ts'
import { type Noting, openTableFile, type TableFile } from '../../../data/tables/table-file.ts'
import { isTyped } from '../../../data/tables/table-format.ts'
import { elementsPerSample, outputNamed } from '../../../nn/graph/graph.ts'
import type { AnswerShape } from '../answer-table.ts'
import { type Encoded, encodeAnswers } from './encode-task.ts'
import { type Keeping, withCopiedCells, withKeptTexts } from './input-columns.ts'
import type { RowJob } from './row-job.ts'
import { openSources, type Source } from './sources.ts'
import { rankedAnswers, skippingQueries } from '../../ranking/rank-files.ts'
import { rankerOf } from '../open-answerer.ts'

export interface Writing extends Keeping, AnswerShape {
  /** Texts to predict instead of files. */
  readonly input?: readonly string[] | undefined
  readonly isShown?: boolean
  /** For a model of links: the number of links to suggest for each node of the files. */
  readonly topLinks?: number | undefined
}

export type AnswerSink = TableFile | PartFolder

/** Opens a file, or a folder of parts if the path ends with a slash. @throws {ConfigError} if new parts would replace or join an input */
export async function openSink(path: string, inputs: readonly string[], output: Noting, exact?: boolean): Promise<AnswerSink> {
  if (!path.endsWith('/')) return openTableFile(path, output, { exact })
  if (remoteKind(path) !== 's3') requireLocalPath('out', path)
  const isInside = (file: string): boolean => {
    const ref = refAt(file)
    return ref && 'key' in ref ? `s3://${ref.bucket}/${ref.key}` === path + basename(file) : isSameFile(file, path + basename(file))
  }
  if (inputs.flatMap((input) => partFiles(input) ?? [input]).some((file) => isOwnPart(basename(file)) && isInside(file)))
    throw new ConfigError(`predict: the parts in ${path} are also an input — expected another folder for the output, got the same`)
  const table = remoteKind(path) === 's3' ? undefined : inputs.find((input) => wouldJoin(path, input))
  if (table !== undefined)
    throw new ConfigError(`predict: the parts in ${path} would become rows of ${table} — expected a folder outside of that table`)
  return PartFolder.open(path, output, exact)
}

/** Readers include the subfolders of a table, unless their names start with a dot or an underscore. */
function wouldJoin(folder: string, input: string): boolean {
  const names = relative(input, folder).split(sep)
  return isFolder(input) && names.every((name) => !/^[._]/.test(name)) && partFiles(input) !== undefined
}

/** Yields the predictions in order, encoded for `sink`, or else as plain rows. @throws {DataError} for a bad row, or if there is none */
export async function* encodedAnswers(job: RowJob, files: readonly string[], how: Writing, sink?: AnswerSink): AsyncGenerator<Encoded> {
  const { answerer, kind, model } = job.opened
  const { input, keep, keepAll = false, top = 1, probabilityOf, keepsDigits, isShown } = how
  const place = sink instanceof PartFolder ? sink.place : undefined
  const encoding = { top, probabilityOf, keepsDigits, isShown, form: sink?.form, place, renames: false }
  if (kind === 'links') return yield* (await import('../../links/link-files.ts')).linkAnswers(job, files, how, encoding)
  const hasTypes = sink !== undefined && isTyped(sink.form)
  const keepsFolders = keep !== undefined && (await folderKeysOf(files, keep)).some((key) => keep.includes(key))
  const hasColumns =
    answerer.inputs.kind !== 'files' || (await (await import('../media-blocks.ts')).areTables(files, answerer.inputs.media, how))
  const copies = hasColumns && (keepAll || keepsFolders || (keep !== undefined && hasTypes))
  const outputs = kind === 'network' ? elementsPerSample(outputNamed(model.model.graph, 'output').shape) : 2 * top
  const ranker = rankerOf(job.opened)
  const bare = await openSources(files, job.opened, ranker ? skippingQueries(how, ranker.within) : how, job.context, outputs)
  const sources: Source[] = copies ? await withCopiedCells(job, bare, how, hasTypes) : []
  if (!copies) for (const source of bare) sources.push(await withKeptTexts(job, source, how))
  if (input) sources.push({ path: '', blocks: () => [{ block: { rows: input.length, values: input } }] })
  yield* ranker
    ? rankedAnswers(job, sources, ranker.within, how)
    : job.answer(encodeAnswers, { ...encoding, renames: copies && !!sink }, sources)
  if (job.rows === 0)
    throw new DataError(`predict: there are no rows in ${files.map((file) => basename(file)).join(', ')} — expected at least one`)
}

/** Writes all predictions. The caller then finishes the sink. */
export async function writeAnswers(job: RowJob, files: readonly string[], how: Writing, sink: AnswerSink): Promise<void> {
  const folder = sink instanceof PartFolder ? sink : undefined
  for await (const { columns, pieces, part, isSplit } of encodedAnswers(job, files, how, sink)) {
    // A split is always one part, also if the driver writes it.
    await folder?.endPart(isSplit ? 0 : undefined)
    for (const piece of pieces) await sink.append(columns, piece)
    if (part) folder!.accept(part)
    if (isSplit) await folder?.endPart(0)
  }
  throwIfAborted(job.context.signal)
}
