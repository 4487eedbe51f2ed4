/** Ranks the rows of files. The workers score the rows, and the driver orders them, because a query may have rows in all splits. */
import { basename } from 'node:path'
import { DataError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { onlyInFolders } from '../../data/readers/folder-columns.ts'
import { libsvmQueries } from '../../data/readers/libsvm-queries.ts'
import { readLibsvm } from '../../data/readers/read-file.ts'
import { NameCodes } from '../../data/name-codes.ts'
import { type Queries, ranksWithin } from '../../data/rows/queries.ts'
import { type Cells, listOfCells, rowCount, sliceCells } from '../../data/tables/cells.ts'
import type { Column } from '../../data/tables/columns.ts'
import { plainPiece } from '../../data/tables/encoder.ts'
import { type AnswerShape, renamedBeside } from '../predict/answer-table.ts'
import { type FileReading, rowOptions } from '../predict/file-reading.ts'
import type { Encoded } from '../predict/jobs/encode-task.ts'
import { plainAnswers } from '../predict/jobs/plain-answers.ts'
import type { RowJob } from '../predict/jobs/row-job.ts'
import type { Source } from '../predict/jobs/sources.ts'
import { headerOf, keptTexts, planKept } from '../predict/kept-columns.ts'
import { noQuery, oneQueryNote, queryPlace } from '../../estimators/ranking/query-column.ts'

const isPosition = (within: string): boolean => /^\d+$/.test(within)

/** Columns without names are matched by position, so the reader of the features must skip the queries, like a kept column. */
export function skippingQueries<Reading extends FileReading>(reading: Reading, within: string): Reading {
  return isPosition(within) ? { ...reading, keep: [...(reading.keep ?? []), within] } : reading
}

/** Undefined if the files have no queries. @throws {DataError} if only some rows have one */
export async function readQueries(
  job: RowJob,
  files: readonly string[],
  within: string,
  reading: FileReading,
): Promise<Queries | undefined> {
  const queries = new NameCodes()
  const lacking: string[] = []
  for (const file of files) {
    let row = 0
    for await (const cells of queryCells(file, within, reading, job.context.signal))
      for (const name of listOfCells([cells])) {
        if (name === '') throw noQuery(within, row, basename(file))
        queries.add(name)
        row++
      }
    if (row === 0) lacking.push(basename(file))
  }
  if (lacking.length === files.length) return undefined
  if (lacking.length > 0) throw new DataError(`ranking: ${lacking[0]} has no queries — expected ${within}, as in the other files`)
  return queries.finish()
}

async function* queryCells(file: string, within: string, reading: FileReading, signal?: AbortSignal): AsyncGenerator<Cells<string>> {
  const context = present({ signal })
  if ((await findReader(file)).id === 'libsvm') {
    const queries = libsvmQueries(await readLibsvm(file, { target: 'none' }, context))
    if (queries) yield queries
    return
  }
  const options = rowOptions(reading)
  const names = (await headerOf(file, options)).map(({ name }) => name)
  names.push(...onlyInFolders(file, names, [within]))
  const column = isPosition(within) ? within : names[queryPlace(names, within)]
  if (column === undefined) return
  for await (const texts of keptTexts(await planKept(file, [column], options), context)) yield Object.values(texts)[0]
}

const rankColumns: readonly Column[] = [
  { name: 'score', type: 'number' },
  { name: 'rank', type: 'integer', isRank: true },
]

/** Yields the query, the kept columns, the score and the rank of each row, in the order of the files. */
export async function* rankedAnswers(
  job: RowJob,
  sources: readonly Source[],
  within: string,
  reading: FileReading & AnswerShape,
): AsyncGenerator<Encoded> {
  const files = sources.map(({ path }) => path)
  const queries = await readQueries(job, files, within, reading)
  if (!queries) job.notes.say(oneQueryNote(within))
  const { kept, blocks, values } = await plainAnswers(job, sources, reading)
  const ranks = ranksWithin(queries?.codes ?? new Int32Array(values.length), values)
  const name = isPosition(within) ? `column${within}` : within
  const keptNames = kept.map((column) => column.name)
  const added = queryPlace(keptNames, name) < 0 ? queries : undefined
  const front: readonly Column[] = added ? [{ name, type: 'text' }, ...kept] : kept
  const columns = [...front, ...renamedBeside(front, rankColumns)]
  let start = 0
  for (const block of blocks) {
    const end = start + rowCount(block[0])
    const cells = [...(added ? [sliceCells(added, start, end)] : []), ...block, { values: ranks.subarray(start, end) }]
    yield { columns, numKept: front.length, pieces: [plainPiece([cells])], isSplit: false }
    start = end
  }
}
