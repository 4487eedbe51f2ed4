/** The cells of a file reach a forecaster as unchanged texts, so that files and requests follow the same rules. */
import { basename } from 'node:path'
import type { Dataset } from '../../data/dataset.ts'
import { CellFormats } from '../../data/preprocessing/cell-formats.ts'
import { checkedCells, type ReadingNotes } from '../../data/preprocessing/checked-rows.ts'
import { namedColumns, type TrainedColumns } from '../../data/preprocessing/column-block.ts'
import { lackingColumns } from '../../data/preprocessing/column-names.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import { FoundKeys } from '../../data/preprocessing/found-keys.ts'
import { onlyInFolders } from '../../data/readers/folder-columns.ts'
import type { SeriesInputs } from '../../nn/inference/answerer.ts'
import { inWhole } from '../../nn/inference/read-rows.ts'
import { type FileReading, rowOptions } from './file-reading.ts'
import { headerOf, keptRows } from './kept-columns.ts'
import { hasRecords, mapRecords } from './record-blocks.ts'
import { optionsFor } from './row-blocks.ts'

/** The rows of all files as one dataset, or undefined if there are none. @param target - Its name in training */
export async function readSeriesFiles(
  paths: readonly string[],
  inputs: SeriesInputs,
  target: string,
  reading: FileReading,
  notes: ReadingNotes,
): Promise<Dataset | undefined> {
  const rows: unknown[] = []
  const starts: number[] = []
  for (const path of paths) {
    starts.push(rows.length)
    const areRecords = (reading.target ?? target) === target && (await hasRecords(path))
    for await (const row of areRecords ? recordsIn(path, inputs) : listsIn(path, inputs, target, reading)) rows.push(row)
  }
  try {
    return rows.length > 0 ? inputs.datasetOf(rows, notes, new CellFormats(reading)) : undefined
  } catch (error) {
    const { row = 0 } = (error as { details?: { row?: number } }).details ?? {}
    const at = starts.findLastIndex((start) => start <= row)
    throw inWhole(error, -starts[at], paths[at])
  }
}

async function* recordsIn(path: string, { like, optional }: SeriesInputs): AsyncGenerator {
  const keys = new FoundKeys(namedColumns(like.columns.filter(({ name }) => name !== optional)))
  for await (const records of mapRecords(path, 4096, {}, (some) => some)) {
    keys.add(records)
    yield* records
  }
  keys.requireAll(basename(path))
}

async function* listsIn(path: string, { like, optional }: SeriesInputs, target: string, reading: FileReading): AsyncGenerator {
  const options = await optionsFor(path, rowOptions(reading))
  const header = await headerOf(path, options)
  const names = like.columns.map(({ name }) => (name === target ? (reading.target ?? name) : name))
  const places = columnPlaces(
    header,
    names.map((name) => ({ name })),
  )
  const inFolders = (name: string): string | undefined => onlyInFolders(path, [], [name])[0]
  const inFile = names.map(
    (name, at): string | undefined => header[places[at]]?.name ?? byNumber(name, header, reading.target) ?? inFolders(name),
  )
  const absent = names.filter((name, at) => inFile[at] === undefined && name !== optional)
  if (absent.length > 0)
    throw lackingColumns(
      basename(path),
      absent,
      names,
      header.map(({ name }) => name),
    )
  if (header.length > 0 && inFile.includes(undefined)) refuseMisspelled(path, [...header.map(({ name }) => name), ...inFile], like)
  for await (const row of keptRows(
    path,
    inFile.filter((name) => name !== undefined),
    options,
    {},
  ))
    yield inFile.map((name) => (name === undefined ? null : (row[name] ?? row[`column${name}`])))
}

/** Checks the names of a table like the keys of its first row. @throws {DataError} if one looks like the name of an absent column */
function refuseMisspelled(path: string, names: readonly (string | undefined)[], like: TrainedColumns): void {
  try {
    checkedCells([Object.fromEntries(names.flatMap((name) => (name === undefined ? [] : [[name, null]])))], like)
  } catch (error) {
    throw inWhole(error, 0, path)
  }
}

/** The target may be given by its number. Without a header, the other columns are called `x0`, `x1`, … */
function byNumber(name: string, header: readonly { readonly name: string }[], target: string | undefined): string | undefined {
  if (name === target && /^\d+$/.test(name)) return header[Number(name)]?.name ?? name
  const feature = Number(name.slice(1))
  return header.length === 0 && /^x\d+$/.test(name) ? String(feature + Number(feature >= Number(target))) : undefined
}
