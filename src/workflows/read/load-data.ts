/** Loads data for the workflows, with a progress bar and an early check of the memory. */
import { basename } from 'node:path'
import type { Dataset } from '../../data/dataset.ts'
import type { ImageResize } from '../../data/image-resize.ts'
import { sourceName } from '../../data/files/part-files.ts'
import { withTableFlagsIn } from './table-flags.ts'
import { remoteKind, remoteName } from '../../data/remote/remote-source.ts'
import { MemoryError } from '../../base/errors.ts'
import { localPath, noteRowsRead } from './local-copies.ts'
import { showLoading } from './show-loading.ts'
import { present } from '../../base/present.ts'
import { withoutWarnings } from '../../base/warn.ts'
import { parseSplit } from '../../estimators/model-selection/split-rule.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { usualRowRules } from '../../data/row-rules.ts'
import type { RowRules } from '../../data/row-rules.ts'
import type { WorkerOptions } from '../../data/readers/splits/worker-options.ts'
import type { Reporter } from '../caller.ts'
import type { TableSettings } from './reading-settings.ts'
import type { TrainSpec } from '../../run/options/spec.ts'

/** Plans a run on the first rows, and checks whether it would fit with `factor` times as many. @throws {MemoryError} if not */
export type RoomCheck = (sample: Dataset, factor: number) => Promise<void>

const sampleRows = 2000

/**
 * Rejects data that is too large before all of it is read.
 * @param countRows - Estimates the rows of all data; undefined skips the check
 * @throws {MemoryError} and nothing else, because other errors and warnings may be due to the sample. The real run reports the rest.
 */
export async function checkEarly(
  countRows: () => Promise<number | undefined> | number | undefined,
  readFirst: (rows: number) => Promise<Dataset>,
  check: RoomCheck,
): Promise<void> {
  try {
    const rows = (await countRows()) ?? 0
    if (rows <= 10 * sampleRows) return
    await withoutWarnings(async () => {
      const sample = await readFirst(sampleRows)
      // The first rows of a sorted file have a single class, for which no run can be planned.
      const plannable = sample.classes?.length === 1 ? changeDataset(sample, { classes: [...sample.classes, ''] }) : sample
      await check(plannable, rows / sample.rows)
    })
  } catch (error) {
    if (error instanceof MemoryError) throw error
  }
}

/** The name of a file without its endings. For a pattern such as `sales/*.csv`, the name of its folder. */
export function nameOfData(path: string): string {
  return (remoteKind(path) ? remoteName(path) : sourceName(path)).replace(/(\.[a-z]+)+$/i, '')
}

/** A smaller table is read in seconds, and the exact check follows then. An early one would add a third to that time. */
const quick = { bytes: 2 ** 27, rows: 2 ** 22 } as const

/** The options of a run that decide who reads a large table, and which ids it must keep. */
export interface ReadBy extends WorkerOptions {
  readonly split?: string | undefined
  readonly partition?: TrainSpec['partition'] | undefined
}

/** The settings for reading the user's file. */
export interface FileSettings extends TableSettings {
  /** Those of a resumed run (default: the usual ones). */
  readonly rowRules?: RowRules
  /** Whether rows without a target are kept. {@link noteAssumptions} reports the number of dropped rows (default: `drop`). */
  readonly unlabelled?: 'drop' | 'keep'
  /** The arrays of an archive that form a row. */
  readonly inputs?: readonly string[] | undefined
  readonly normalize?: Dataset['normalize']
  /** Several target columns or arrays, in place of `target`. */
  readonly targets?: readonly string[] | undefined
  /** The columns that keep their exact texts. */
  readonly keys?: readonly string[] | undefined
  /** Whether the model may rely on the number and the order of the columns, so that `detect` stays `basic`. */
  readonly fixesColumns?: boolean
  /** Whether the command has read the file before, and has printed its number of rows. */
  readonly isRepeated?: boolean
  /** The flags that choose the workers for a large table (default: this thread reads it). */
  readonly readBy?: ReadBy
  /** Set if the automatic preprocessing follows, which drops ids. It lists the columns that the command's own flags use. */
  readonly usedColumns?: readonly string[] | undefined
  /** For a pretrained model: how its images are resized. */
  readonly image?: ImageResize | undefined
}

/** The local path of the user's table, which is fetched if it is remote. */
export async function pathOfTable(
  source: string,
  { query, rowRules, encoding }: Pick<FileSettings, 'query' | 'rowRules' | 'encoding'>,
  output: Reporter,
): Promise<string> {
  if (remoteKind(source) || query !== undefined) (await import('../../data/remote/local-copy.ts')).requireQuery([source], query, '--query')
  return await localPath(source, { query, keepsTypes: rowRules?.keepsTypes, encoding }, output)
}

/** Reads the user's table. */
export async function readUserFile(source: string, settings: FileSettings, output: Reporter, check?: RoomCheck): Promise<Dataset> {
  const path = await pathOfTable(source, settings, output)
  const { findReader } = await import('../../data/readers/find-reader.ts')
  const { readFile } = await import('../../data/readers/read-file.ts')
  const { target, rows, keys, task, unlabelled = 'drop' } = settings
  const { id, options: known } = await findReader(path)
  const { image, rowRules = usualRowRules, fixesColumns, readBy } = settings
  const guesses = 'detect' in known && id !== 'numpy'
  const { detect = guesses ? (fixesColumns ? 'basic' : rowRules.detect) : undefined } = settings
  const options = {
    ...present({ target, rows, keys, inputs: settings.inputs, targets: settings.targets, normalize: settings.normalize }),
    ...(task === undefined ? {} : { task: task === 'values' ? ('regression' as const) : ('classification' as const) }),
    ...readerOptions(settings),
    ...present({ detect }),
    ...(!rowRules.keepsTypes && (id === 'parquet' || id === 'arrow') && { guessTypes: true }),
    ...('firstYear' in known && id !== 'numpy' && rowRules.dates),
    ...(rowRules.isLenient && 'lenient' in known && { lenient: true }),
    ...('unlabelled' in known ? { unlabelled } : {}),
    ...(image && 'resize' in known && { resize: image }),
  }
  const { estimateRows, sourceBytes } = await import('../../data/readers/estimate-rows.ts')
  const countRows = async (): Promise<number> => {
    // Even if they are compressed, that many rows have this size.
    if (sourceBytes(path) <= 2 * quick.rows) return 0
    const expected = Math.min(rows ?? Infinity, (await estimateRows(path, options)) ?? 0)
    return sourceBytes(path) > quick.bytes || expected > quick.rows ? expected : 0
  }
  const workers: ReadContext = { isForUser: true, ...(readBy && { ...(await workersOf(readBy)), dropsIds: idRule(settings) }) }
  if (check) await checkEarly(countRows, (first) => readFile(path, { ...options, rows: first }, workers), check)
  const dataset = await showLoading(output, basename(path), async (onProgress) => {
    const read = await readFile(path, options, { onProgress, ...workers, ...present({ signal: output.signal }) })
    return image ? (await import('../../nn/pretrained/image-rows.ts')).asModelImages(read, image, { onProgress }) : read
  }).catch((error: unknown) => {
    throw withTableFlagsIn(error)
  })
  if (!settings.isRepeated) noteRowsRead(path, dataset.rows, output)
  return dataset
}

function idRule({ usedColumns, rowRules = usualRowRules, fixesColumns, readBy = {} }: FileSettings): ReadContext['dropsIds'] {
  if (!usedColumns || !rowRules.dropsIds || fixesColumns) return undefined
  const { column, time } = { time: undefined, ...parseSplit(readBy.split) }
  const ofPartition = readBy.partition && 'column' in readBy.partition ? String(readBy.partition.column) : undefined
  return { except: [...usedColumns, ...[column, time, ofPartition].filter((name) => name !== undefined)] }
}

async function workersOf(flags: ReadBy): Promise<ReadContext> {
  const { workerOptionsOf } = await import('../../data/readers/splits/worker-options.ts')
  const { tableWorkers } = await import('../../data/readers/splits/table-workers.ts')
  return { tableWorkers: tableWorkers(workerOptionsOf(flags)) }
}

/** Reads a table whose times become features. If their offsets differ, it is read again, because people act by their local hour. */
export async function readFeatures(source: string, settings: FileSettings, output: Reporter, check?: RoomCheck): Promise<Dataset> {
  const inUtc = await readUserFile(source, settings, output, check)
  if (!inUtc.dates || settings.rowRules?.findsLocalTimes === false) return inUtc
  const { hasSeveralZones, keepsDurations } = await import('../../data/preprocessing/local-times.ts')
  if (!hasSeveralZones(inUtc)) return inUtc
  const local = await readUserFile(source, { ...settings, zones: 'local', isRepeated: true }, output)
  return keepsDurations(inUtc, local) ? local : inUtc
}

/** The flags that say how the cells of a table are read, as options of a reader. */
export function readerOptions(settings: FileSettings) {
  const { ignore, numeric, categorical, text, missingValues, decimal, dtype, dates, zones, sheet, headerRow, encoding } = settings
  return {
    ...present({ ignore: ignore?.flat(), numeric: numeric?.flat(), categorical: categorical?.flat(), text: text?.flat() }),
    ...(missingValues && { missingValues: ['', ...missingValues.flat()] }),
    ...present({ decimal, dtype, dates, zones, sheet, headerRow, encoding, guessTypes: settings.guessTypes }),
  }
}

/**
 * Prints what the reader assumed about the file.
 * @param preprocessed - The rows that get the automatic preprocessing, which drops ID columns
 */
export async function noteAssumptions(
  read: Dataset,
  task: TableSettings['task'],
  output: Reporter,
  preprocessed?: Dataset,
  rules?: RowRules,
): Promise<void> {
  const { assumptions, classesAlike, columnsAlike, droppedIds, numbersAsClasses } = await import('./column-notes.ts')
  for (const text of [...assumptions(read), ...numbersAsClasses(read, task), ...classesAlike(read), ...columnsAlike(read)])
    output.note(text)
  for (const text of preprocessed ? droppedIds(preprocessed, [], rules) : []) output.note(text)
}
