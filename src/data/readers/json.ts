import { basename } from 'node:path'
import { getHeapStatistics } from 'node:v8'
import { grouped } from '../../base/text/format.ts'
import { parseRows } from '../../base/files/parse-json.ts'
import { mostRowBytes } from '../../base/files/limits.ts'
import type { Dataset } from '../dataset.ts'
import { mostBytesInMemory, requireRoomToStore } from '../disk/row-writer.ts'
import { listed } from '../../base/text/fault-text.ts'
import { memoryStream, readAll, readHead } from '../files/byte-stream.ts'
import { totalBytes } from '../files/part-files.ts'
import { excerpt, fileFault } from '../files/file-fault.ts'
import { markedEncoding, textBytes } from '../files/text-bytes.ts'
import { mostTextBytes } from '../files/whole-limit.ts'
import type { ReadContext } from '../read-context.ts'
import { type ColumnBlock, readColumns, sampledRows, type Wanted } from './column-table.ts'
import { estimateLines, extrapolate } from './estimate-lines.ts'
import { columnsOfLines, type JsonColumn } from './json-columns.ts'
import { partFault, Parts, withProgress } from './parts.ts'
import type { Reader } from './reader.ts'
import { type TableOptions, tableOptions } from './table-options.ts'
import { textLines } from './text-lines.ts'
import { pieceOf } from './splits/file-split.ts'
import { openPiece } from './splits/text-piece.ts'
import { isConversation } from '../conversation.ts'

type Fields = Readonly<Record<string, unknown>>
/**
 * The keys in order of appearance, each with its first values. These are collected per key, because the first records may lack a rare key.
 */
export type Keys = Map<string, unknown[]>
const [mostKeys, mostBlockCells] = [250_000, 2 ** 27]

/** Consecutive records, and the line of the first one. */
interface Records {
  readonly path: string
  readonly records: readonly unknown[]
  readonly line: number
  readonly lines?: readonly number[]
  /** The values of all `lines` by key, if they have the same keys. `records` then has only the first one. */
  readonly byKey?: ReadonlyMap<string, JsonColumn>
}

/**
 * Reads JSON Lines, and JSON with a list of records, a list of lists, or columns by name, such as `{ "a": [1, 2], "b": [3, 4] }` from
 * pandas. A key that a record lacks is a missing value.
 */
export const json: Reader<TableOptions> = {
  id: 'json',
  title: 'JSON Lines, or JSON with a list of records or columns by name',
  extensions: ['.json', '.jsonl', '.ndjson'],
  options: tableOptions,
  detect: (head) => /^(\uFEFF|\u00EF\u00BB\u00BF)?\s*(\{\s*"|\[\s*[[{])/.test(Buffer.from(head.subarray(0, 4096)).toString('latin1')),
  joinsParts: true,
  read: readJson,
}

/** Thrown if a new key appears after rows have already been read without it. The reader then starts again. */
export const lateKey = new Error('json: a key appears late')

async function readJson(path: string, options: TableOptions = {}, context: ReadContext = {}, parts = new Parts([path])): Promise<Dataset> {
  const { files, settled, split, doubts } = parts
  const keys: Keys = new Map((split?.plan ?? settled)?.columns.names?.map((name) => [name, []]))
  const limit = options.rows ?? Number.POSITIVE_INFINITY
  const isLong = !context.split && totalBytes(files) > Math.min(2 ** 22, mostBytesInMemory()) && (await startsWithRecord(files[0]))
  const rows = isLong ? Math.min(limit, await extrapolate(files, estimateLines)) : undefined
  const facts = () => {
    const what = `${basename(path)}, about ${grouped(rows ?? 0)} rows × ${keys.size}`
    if (rows !== undefined && parts.needsRoom) requireRoomToStore(rows, keys.size * (options.dtype === 'float64' ? 8 : 4), what, 1.5)
    return { names: [...keys.keys()], sample: [...keys.values()], rows }
  }
  // Without this limit, a late key would make a call for a few rows read the whole file.
  const dropsRows = options.missing === 'drop' || options.unlabelled === 'drop'
  const searchedRows = (dropsRows ? 4 : 1) * limit + (options.skipRows ?? 0)
  const read = (): Promise<Dataset> => {
    parts.restart()
    const blocks = (wanted: Wanted) => blocksOf(recordsOfAll(files, context, wanted), keys, searchedRows, parts)
    return readColumns({ area: 'json', path, parts, facts, blocks }, options)
  }
  try {
    return await read()
  } catch (error) {
    if (error !== lateKey) throw error
    const last = [...keys.keys()].at(-1)!
    joinKeys(keys, doubts.lateKeys)
    putLast(keys, last)
    return await read()
  }
}

/**
 * Yields records as columns, and finds the keys unless they are known. After a late key, it finds all others and throws {@link lateKey}.
 * The reader of a split leaves them to the driver instead.
 */
async function* blocksOf(
  all: AsyncIterable<Records>,
  keys: Keys,
  searchedRows: number,
  { split, doubts }: Parts,
): AsyncGenerator<ColumnBlock> {
  const isKnown = keys.size > 0 && !split
  let areLists: boolean | undefined = split && false
  let isLate = false
  let last = split?.plan.columns.names?.at(-1)
  let seen = 0
  for await (const { path, records, line, lines, byKey } of all) {
    const rows = lines?.length || records.length
    if (isLate && seen >= searchedRows) break
    if (line === 1 && (seen > 0 || split?.startsFile)) requireSomeKey(path, records, keys)
    const names = [...keys.keys()]
    areLists ??= Array.isArray(records[0])
    for (const [i, record] of records.entries()) {
      const isRecord = typeof record === 'object' && record !== null && Array.isArray(record) === areLists
      if (Array.isArray(record)) requireFewKeys(path, line + i, record.length, 1)
      const own = isRecord ? Object.keys(record) : []
      const extra = isKnown ? undefined : own.find((key, at) => key !== names[at] && !keys.has(key))
      // The columns of lists are identified by position, so an extra element is an error.
      if (!isRecord || (areLists && extra !== undefined && keys.size > 0)) {
        const got = isRecord ? `'${extra}'` : excerptOf(record)
        const expected = `records with ${listed([...keys.keys()])}`
        const what = 'a record differs from the first ones'
        throw fileFault({ area: 'json', path, line: lines?.[i] ?? line + i, what, expected, got, mend: 'fix the record' })
      }
      if (extra !== undefined && last !== undefined) isLate = true
      if (isKnown || ((seen >= sampledRows || split) && !isLate)) continue
      for (const key of own) addValues(keys, key, byKey?.get(key) ?? [(record as Fields)[key]])
    }
    requireFewKeys(path, line, keys.size, rows)
    if (!isKnown) {
      last ??= usualLast([...keys.keys()], records.slice(0, sampledRows) as Fields[])
      putLast(keys, last)
    }
    seen += rows
    if (isLate) continue
    const columnOf = (name: string): JsonColumn =>
      byKey
        ? (byKey.get(name) ?? Array.from({ length: rows }))
        : records.map((record) => (Object.hasOwn(record as Fields, name) ? (record as Fields)[name] : undefined))
    yield { path, columns: [...keys.keys()].map(columnOf), rows, line, lines }
  }
  if (isLate && !split) throw lateKey
  if (isLate) doubts.lateKeys = keys
}

/** Adds the keys and the values of later records. */
export function joinKeys(keys: Keys, later: Keys = new Map()): Keys {
  for (const [key, values] of later) keys.set(key, [...(keys.get(key) ?? []), ...values].slice(0, sampledRows))
  return keys
}

/** Every key takes memory in every row of a block, so keys that are really values, such as ids, would fill the heap. */
function requireFewKeys(path: string, line: number, keys: number, rows: number): void {
  const most = Math.min(mostKeys, Math.floor(mostBlockCells / rows))
  if (keys <= most) return
  const [expected, got] = [`at most ${grouped(most)}`, grouped(keys)]
  const mend = 'use the same keys in all records, or save sparse rows as LIBSVM text'
  throw fileFault({ area: 'json', path, line, what: 'the records have too many keys', expected, got, mend })
}

/** A part may lack keys and add keys, as any record may. @throws {DataError} if it has none in common with the parts before it */
function requireSomeKey(path: string, records: readonly unknown[], keys: Keys): void {
  if (records.some((record) => Object.keys(record ?? {}).some((key) => keys.has(key)))) return
  throw partFault('json', path, `records with ${listed([...keys.keys()])}`, excerptOf(records[0]))
}

async function* recordsOfAll(files: readonly string[], all: ReadContext, wanted: Wanted): AsyncGenerator<Records> {
  for (const { file, context } of withProgress(files, all)) yield* recordsOf(file, context, { wanted, takesColumns: () => true })
}

/** The last key that at least half of the records have. The last column is the default target, and a rare key is unlikely to be one. */
export function usualLast(names: readonly string[], records: readonly object[]): string {
  const isUsual = (name: string): boolean => records.filter((record) => Object.hasOwn(record, name)).length * 2 >= records.length
  return names.findLast(isUsual) ?? names.at(-1)!
}

function putLast(keys: Keys, name: string): void {
  const values = keys.get(name)
  if (values === undefined) return
  keys.delete(name)
  keys.set(name, values)
}

function addValues(keys: Keys, key: string, more: JsonColumn): void {
  const values = keys.getOrInsertComputed(key, () => [])
  for (const value of more) if (values.length < sampledRows && value !== null) values.push(value)
}

interface RecordUse {
  readonly wanted?: Wanted
  /** A caller that may need only the first records lowers this number (default: 1000). */
  readonly linesAtOnce?: number
  /** Whether the caller takes records with these keys in {@link Records.byKey}, which is faster (default: no). */
  readonly takesColumns?: (keys: readonly string[]) => boolean
}

/** Parses line by line if the first line is a complete record. Otherwise parses the file as one document. */
export async function* recordsOf(path: string, context: ReadContext, use: RecordUse = {}): AsyncGenerator<Records> {
  const isLines = await startsWithRecord(path)
  const { split } = context
  // A document cannot be cut, so its first piece has all records.
  if (!isLines && pieceOf(split)?.start) return
  const whole: string[] = []
  let texts: string[] = []
  let numbers: number[] = []
  let line = 1
  const mostBytes = Math.min(mostTextBytes, Math.floor(getHeapStatistics().heap_size_limit / 8))
  const limit = { mostBytes, copies: 8, mend: "save it as JSON Lines, in pandas with to_json(orient='records', lines=True)" }
  const stream = isLines ? await openPiece(path, context) : memoryStream(path, await readAll(path, limit, context))
  const bytes = textBytes(stream, path, 'json')
  for await (const { first, lines } of textLines(bytes, path, isLines ? mostRowBytes : mostTextBytes, split?.line)) {
    if (split) split.lines += lines.length
    if (!isLines) {
      whole.push(lines.join('\n'))
      continue
    }
    if (texts.length === 0) line = first
    for (const [i, text] of lines.entries()) {
      if (text.trim() === '') continue
      texts.push(text.trim())
      numbers.push(first + i)
    }
    if (texts.length < (use.linesAtOnce ?? 1000)) continue
    yield { path, line, lines: numbers, ...parsedLines(texts, path, numbers, use) }
    texts = []
    numbers = []
  }
  if (whole.some((text) => text.trim() !== '')) {
    const records = recordsIn(parsed(whole.join('\n'), path, 1), path)
    if (records.length > 0) yield { path, records, line, lines: numbers }
  }
  if (texts.length > 0) yield { path, line, lines: numbers, ...parsedLines(texts, path, numbers, use) }
}

function parsedLines(
  texts: readonly string[],
  path: string,
  numbers: readonly number[],
  { wanted, takesColumns }: RecordUse,
): Pick<Records, 'records' | 'byKey'> {
  const first = parsed(texts[0], path, numbers[0], wanted)
  const keys = Object.keys(objectOf(first))
  const columns = keys.length > 0 && takesColumns?.(keys) ? columnsOfLines(texts, keys) : undefined
  if (columns) return { records: [first], byKey: new Map(keys.map((key, at) => [key, columns[at]])) }
  return { records: texts.map((text, at) => (at === 0 ? first : parsed(text, path, numbers[at], wanted))) }
}

/** Whether a file is JSON Lines. */
export async function startsWithRecord(path: string): Promise<boolean> {
  let head = await readHead(path, 2 ** 14)
  const hasWholeLine = head.subarray(head.indexOf('}'.charCodeAt(0)), -4).includes(10)
  if (!hasWholeLine) head = await readHead(path, 2 ** 20)
  if (head[0] === '{'.charCodeAt(0) && !head.includes(10) && /\.(jsonl|ndjson)(\.\w+)?$/i.test(path)) {
    head = await readHead(path, mostRowBytes)
    // The reader of lines then reports that the line is too long.
    if (head.length === mostRowBytes && !head.includes(10)) return true
  }
  const encoding = markedEncoding(head) ?? 'utf-8'
  const [first = '', second] = new TextDecoder(encoding).decode(head).trimStart().split('\n', 2)
  try {
    const record = parsed(first, path, 1)
    return (
      typeof record === 'object' &&
      record !== null &&
      !Array.isArray(record) &&
      (!!second || (isConversation(record) && /\.(jsonl|ndjson)\b/i.test(path)) || !Object.values(record).every(Object.isExtensible))
    )
  } catch {
    return false
  }
}

/** The beginning of a value, for an error message. */
function excerptOf(value: unknown): string {
  return excerpt(JSON.stringify(value ?? null, (_, part: unknown) => (typeof part === 'bigint' ? Number(part) : part)))
}

function parsed(text: string, path: string, line: number, wanted?: Wanted): unknown {
  try {
    return parseRows(text, BigInt, wanted?.mayRound)
  } catch (error) {
    const got = error instanceof Error ? error.message : excerpt(text)
    const mend = 'fix the line, or check whether the file is complete'
    throw fileFault({ area: 'json', path, line, what: 'the JSON cannot be read', expected: 'a record', got, mend }, error)
  }
}

/** Removes the index of a pandas frame, which only numbers the rows. */
const withoutIndex = (record: Fields, index: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(record).filter(([name]) => !index.includes(name)))

/** Whether an object contains numbered rows, `{ "0": { "a": 1 }, "1": { "a": 2 } }`, instead of named columns. */
function areRowsByNumber(fields: Fields): boolean {
  const isCounted = (value: unknown): boolean => Object.keys(value as object).every((key, i) => key === String(i))
  return isCounted(fields) && !Object.values(fields).some((row) => Array.isArray(row) || isCounted(row))
}

const objectOf = (value: unknown): Fields => (typeof value === 'object' && value !== null ? (value as Fields) : {})

/** The records of a document: a list, the only list in an object, or columns by name. */
function recordsIn(document: unknown, path: string): readonly unknown[] {
  if (Array.isArray(document)) return document
  const fields = objectOf(document)
  const { columns: names, data, schema } = fields
  if (Array.isArray(names) && Array.isArray(data) && data.every(Array.isArray))
    return data.map((row: readonly unknown[]) => Object.fromEntries(names.map((name, i) => [String(name), row[i]])))
  const { primaryKey } = (schema ?? {}) as { readonly primaryKey?: readonly string[] }
  if (Array.isArray(primaryKey) && Array.isArray(data)) return data.map((record: Fields) => record && withoutIndex(record, primaryKey))
  const columns = Object.entries(fields).map(([name, column]) => [name, Object.values(objectOf(column))] as const)
  const length = columns[0]?.[1].length ?? 0
  const lists = columns.filter(([, values]) => values.length > 0 && values.every((value) => typeof value === 'object' && value !== null))
  if (lists.length === 1) return lists[0][1]
  if (length > 0 && columns.every(([name, values]) => typeof fields[name] === 'object' && values.length === length))
    return areRowsByNumber(fields)
      ? Object.values(fields)
      : Array.from({ length }, (_, r) => Object.fromEntries(columns.map(([name, values]) => [name, values[r]])))
  const expected = 'a list of records, or named columns of equal length'
  const got = excerptOf(document)
  throw fileFault({ area: 'json', path, line: 1, what: 'the JSON has no table', expected, got, mend: 'save the records as a list' })
}
