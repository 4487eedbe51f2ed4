import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { ConfigError, DataError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { formatShare } from '../../base/text/format.ts'
import { fromRecords } from '../../data/convert/from-records.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { allExamples, type Collection, evenSample, type Example } from '../../data/media/collection.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { divide, divideMarked, type HeldOut, heldOutCount } from '../../estimators/model-selection/hold-out.ts'
import { withGroups } from '../../estimators/model-selection/split-keys.ts'
import { isAutomatic, parseSplit, type SplitRule } from '../../estimators/model-selection/split-rule.ts'
import { chooseSplit } from '../../estimators/trust/choose-split.ts'
import { leastShareOfCopies } from '../../estimators/trust/duplicates.ts'

interface Holding {
  readonly split?: string | undefined
  readonly seed?: number | undefined
  /** The most rows to use. They are evenly spaced, because folders list their classes one after the other. */
  readonly rows?: number | undefined
  /** Whether the run promises differential privacy. */
  readonly isPrivate?: boolean
  readonly rowRules?: { readonly choosesSplit: boolean }
}

/** A collection with its test files. */
export interface HeldOutFiles extends Collection {
  /** If tutti has chosen them: tables with a row for each file, and the row of each test file. */
  readonly parts?: HeldOut & { readonly testRowOf: ReadonlyMap<string, number> }
}

/** Holds out files by the rules for tables, unless the collection has its own test rows and `split` is not set. */
export function holdOutFiles(
  collection: Collection,
  { split, seed = 1, rows = Number.POSITIVE_INFINITY, rowRules, isPrivate }: Holding,
): HeldOutFiles {
  const examples = evenSample(split === undefined ? collection.examples : allExamples(collection), rows)
  if (collection.test && split === undefined) return { ...collection, examples }
  const rule = parseSplit(split)
  requireSuited(collection, rule)
  // A file with several rows must not be both trained on and scored.
  const files = [...new Map(examples.map((example) => [example.path, example])).values()]
  const table = standIn(collection, files, rule.column)
  const isChosen = isAutomatic(split) && rowRules?.choosesSplit !== false && !isPrivate
  const parts = divideFiles(table, files, isChosen ? chooseSplit(table, rule.share) : rule, isChosen, seed)
  const { test } = parts
  if (!test && split !== undefined)
    throw new ConfigError(`split: ${split} holds out none of the ${files.length} files — expected a share above 0%, and at least 5 files`)
  if (!test) return { ...collection, examples }
  const pathsOf = (some: Dataset): string[] => {
    const numbers = tableOf(some).read(some.featureNames!.indexOf('#'), 0, some.rows)
    return Array.from(numbers, (number) => files[number].path)
  }
  const testRowOf = new Map(pathsOf(test).map((path, row) => [path, row]))
  const trained = new Set(pathsOf(parts.train))
  const sides = { examples: examples.filter(({ path }) => trained.has(path)), test: examples.filter(({ path }) => testRowOf.has(path)) }
  return { ...collection, ...sides, parts: { ...parts, testRowOf } }
}

function requireSuited({ name, examples: [first], target, column }: Collection, rule: SplitRule): void {
  if (rule.column !== undefined && (first.group ?? first.cells?.[rule.column]) === undefined)
    throw new ConfigError(faultText(`split: ${name} has no groups`, rule.column, 'none', 'read it with the option group'))
  if (rule.kind === 'last' && target === 'classes' && column === undefined) {
    const what = `split: the last files of ${name} would all have one class`
    throw new ConfigError(faultText(what, 'a table in the order of time', 'folders', 'use random, or list the files in a table'))
  }
}

/** Files are copies if their contents are equal, whatever the other columns say. */
function divideFiles(table: Dataset, files: readonly Example[], rule: SplitRule, isChosen: boolean, seed: number): HeldOut {
  if (rule.kind === 'by' || rule.kind === 'last' || (rule.kind === 'random' && !isChosen)) return divide(table, rule, seed)
  const { codes, names } = numbered(contentKeys(files))
  const copies = 1 - names.length / files.length
  if (isChosen && 2 * copies < leastShareOfCopies(files.length)) return divide(table, { kind: 'random', share: rule.share }, seed)
  const reason = isChosen ? `${formatShare(copies)} of the files are copies` : undefined
  const distinct = { kind: 'distinct', share: rule.share, ...present({ reason }) } as const
  const keys = { dtype: 'float64', shape: [files.length], values: Float64Array.from(codes) } as const
  return divideMarked(withGroups(table, keys), distinct, heldOutCount(table, distinct), seed)
}

/** Files of equal size are compared by this many bytes from their middle. */
const comparedBytes = 2 ** 15

function contentKeys(files: readonly Example[]): string[] {
  // The workers report a file that cannot be opened.
  const sizes = files.map(({ path }) => statSync(path, { throwIfNoEntry: false })).map((found) => (found?.isFile() ? found.size : 0))
  const bySize = Map.groupBy(sizes, (size) => size)
  const bytes = new Uint8Array(comparedBytes)
  return files.map(({ path }, at) => {
    const size = sizes[at]
    if (size === 0 || bySize.get(size)!.length === 1) return path
    try {
      const file = openSync(path, 'r')
      const length = readSync(file, bytes, { position: Math.max(0, Math.floor((size - comparedBytes) / 2)) })
      closeSync(file)
      return `${size} ${crc32(bytes.subarray(0, length))}`
    } catch {
      return path
    }
  })
}

/** A table with the number, the other cells and the target of each file. */
export function standIn({ name, target }: Collection, files: readonly Example[], column?: string): Dataset {
  const records = files.map(({ cells, group }, row) => ({
    '#': row,
    ...cells,
    ...(column !== undefined && group !== undefined && { [column]: group }),
  }))
  const table = readCells(name, records)
  if (target === 'values') {
    const values = Float64Array.from(files, ({ label }) => Number(label))
    return changeDataset(table, { target: { dtype: 'float64', shape: [files.length], values } })
  }
  if (target !== 'classes') return table
  const { names: classes, codes } = numbered(files.map(({ label }) => label!))
  return changeDataset(table, { classes, target: { dtype: 'int32', shape: [codes.length], values: Int32Array.from(codes) } })
}

/** The model never reads these cells, so a doubt about their types must not stop it. */
function readCells(name: string, records: readonly object[]): Dataset {
  const options = { name, target: 'none', dtype: 'float64', detect: 'full', lenient: true } as const
  try {
    return fromRecords(records, options)
  } catch (error) {
    if (!(error instanceof DataError)) throw error
    return fromRecords(records, { ...options, categorical: Object.keys(records[0]).filter((column) => column !== '#') })
  }
}

function numbered(texts: readonly string[]): { names: string[]; codes: number[] } {
  const numbers = new Map(Array.from(new Set(texts), (text, at) => [text, at]))
  return { names: [...numbers.keys()], codes: texts.map((text) => numbers.get(text)!) }
}
