/** A profile summarises the training columns in a few numbers each, so that new rows can be compared with them later. */
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { type ColumnInfo, tableOf } from '../../data/preprocessing/table.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { type SampledColumn, sampleColumns } from './sample.ts'
import type { SeenRows } from './seen-rows.ts'
import { columnRanges } from './column-ranges.ts'
import { timeDirection } from './time-order.ts'
import type { Warning } from './warning.ts'
import { isDated } from '../../data/preprocessing/cell-formats.ts'
import { textOfDays } from '../../data/dates/day-count.ts'
import { profileFormat } from '../../stored/fit-results.ts'
import { upgradedIfOwn } from '../../stored/format.ts'
import { type Blurrer, blurrerOf, coarse, coarseRange } from '../../data/preprocessing/private-values.ts'
import { personKindOf } from '../../data/preprocessing/persons.ts'
import { sortedFinite } from '../../base/sorted-finite.ts'
import { sumOf } from '../../base/sums.ts'

/** The distribution of one column. `words` has only its most frequent categories, and none of a single row or person. */
export interface ColumnProfile extends ColumnInfo {
  /** The position among the features. */
  readonly at: number
  /** The name for messages. */
  readonly label: string
  /** For numbers: the smallest and the largest value, rounded outwards. */
  readonly range?: readonly [least: number, most: number]
  /** For numbers: the upper end of each bin except the last, ascending. */
  readonly edges?: readonly number[]
  /** The fraction of the rows in each bin, as numbered by {@link binOf}. */
  readonly shares: readonly number[]
}

/** The distributions of the training columns. Plain data. */
export interface Profile {
  readonly format: string
  readonly version: number
  /** The number of rows that the shares were counted on. */
  readonly rows: number
  /** The number of features, including those without a profile. */
  readonly width: number
  readonly isNamed: boolean
  /** The name, the number of rows and the target column of the table, if they are known. */
  readonly table?: { readonly name: string; readonly rows: number; readonly target?: string | undefined }
  /** The test rows, which `table` does not count. They may come from the same file. */
  readonly testRows?: number | undefined
  /** The column that weighted the rows. */
  readonly weight?: string | undefined
  /** The notation of the rule by which rows were held out. */
  readonly split?: string | undefined
  /** Shows `tutti evaluate` whether a file has many of the training rows. */
  readonly seen?: SeenRows | undefined
  /** Notes for all predictions, whatever their rows. */
  readonly notes?: readonly Warning[]
  /** Whether it has the exact values of single rows. */
  readonly isExact?: true
  readonly columns: readonly ColumnProfile[]
}

const [numberBins, wordBins] = [10, 20]
const profileFile = 'profile.json'

/** Bin 0 has the missing values. The last bin has the largest numbers, or all categories that are not listed. */
export function binOf({ words, edges = [] }: Pick<ColumnProfile, 'words' | 'edges'>, value: number): number {
  if (Number.isNaN(value)) return 0
  if (words) return 1 + Math.min(value, words.length)
  let bin = 0
  while (bin < edges.length && value > edges[bin]) bin++
  return 1 + bin
}

/** A value within this distance of the others is never far from them. For dates, it is 20 years, because records pause and models age. */
export const nearDistance = (column: ColumnInfo): number => (isDated(column) ? 7305 : 0)

/** A value of a column for a message. */
export const valueText = (column: ColumnInfo, value: number, digits = 5): string =>
  isDated(column) ? textOfDays(Math.floor(value), false) : String(Number(value.toPrecision(digits)))

/** A profile without columns. It reads no value. */
export function namesOf(data: Dataset): Profile {
  const table = { name: data.name, rows: data.rows, target: data.targetName }
  return {
    format: profileFormat.kind,
    version: profileFormat.version,
    rows: 0,
    width: widthOf(data),
    isNamed: tableOf(data).isNamed,
    table,
    columns: [],
  }
}

/** Summarises the columns of a table. It leaves out ids, unique texts and numbers that count time, because new rows are expected to have new ones. */
export function profileOf(data: Dataset, unused: ReadonlySet<string> = new Set()): Profile {
  const { columns, table } = sampleColumns(data)
  const ranges = columns.length === 0 ? [] : columnRanges(data)
  const isUnique = ({ words, values }: SampledColumn): boolean =>
    words !== undefined && new Set(values).size >= Math.max(wordBins, 0.9 * values.length)
  const isCompared = (column: SampledColumn): boolean => isDated(column) || (timeDirection(column) === 0 && !isUnique(column))
  const compared = columns.filter((column) => !unused.has(column.name) && isCompared(column))
  return {
    ...namesOf(data),
    rows: columns[0]?.values.length ?? 0,
    columns: compared.map((column) => {
      const sorted = sortedFinite(column.values)
      const blurrer = blurrerOf(table!, column.at, sorted)
      return column.words ? ofWords(column, column.words, blurrer) : ofNumbers(column, sorted, ranges[column.at], blurrer)
    }),
  }
}

function ofNumbers(
  { values, key: _, ...column }: SampledColumn,
  sorted: Float64Array,
  range: readonly [number, number],
  { number }: Blurrer,
): ColumnProfile {
  const deciles = Array.from({ length: numberBins - 1 }, (_unused, at) => sorted[Math.floor(((at + 1) * sorted.length) / numberBins)])
  // The edges lie slightly above the values, so that a value stays in its bin if it is read with another precision.
  const edges =
    sorted.length === 0 ? [] : [...new Set(deciles.map(number))].sort((a, b) => a - b).map((edge) => edge + 1e-7 * Math.abs(edge))
  return { ...column, ...(range[0] < range[1] && { range: coarseRange(...range) }), edges, shares: sharesOf({ edges }, values) }
}

function ofWords({ values, key: _, ...column }: SampledColumn, all: readonly string[], { shows }: Blurrer): ColumnProfile {
  const counts = new Map<number, number>()
  for (const code of values) if (!Number.isNaN(code)) counts.set(code, (counts.get(code) ?? 0) + 1)
  const frequent = [...counts.keys()]
    .filter((code) => shows(all[code]))
    .sort((a, b) => counts.get(b)! - counts.get(a)!)
    .slice(0, wordBins)
  const words = frequent.map((code) => all[code])
  const places = new Map(frequent.map((code, at) => [code, at]))
  const codes = values.map((code) => (Number.isNaN(code) ? code : (places.get(code) ?? words.length)))
  return { ...column, words, shares: sharesOf({ words }, codes) }
}

function sharesOf(bins: Pick<ColumnProfile, 'words' | 'edges'>, values: Float64Array): number[] {
  const counts = Array<number>((bins.words ?? bins.edges!).length + 2).fill(0)
  for (let row = 0; row < values.length; row++) counts[binOf(bins, values[row])]++
  return counts.map((count) => Math.round((1e4 * count) / values.length) / 1e4)
}

/** Writes a profile to a run folder. */
export function saveProfile(dir: string, profile: Profile): void {
  replaceFile(join(dir, profileFile), new TextEncoder().encode(`${JSON.stringify(profile)}\n`))
}

/**
 * Reads the profile that belongs to a model in a run folder. Returns undefined if there is none, or if it is damaged, because a model must
 * work without it.
 * @param modelPath - The path of `model.safetensors` or `model.onnx`
 * @throws {DataError} if a newer tutti has written it
 */
export function readProfile(modelPath: string): Profile | undefined {
  const path = join(dirname(modelPath), profileFile)
  if (!/^model\.(safetensors|onnx)$/.test(basename(modelPath)) || !existsSync(path)) return undefined
  const found = upgradedIfOwn<Partial<Profile>>(profileFormat, objectIn(readFileSync(path, 'utf8')), path)
  const isColumn = (column?: Partial<ColumnProfile>): boolean =>
    typeof column?.name === 'string' && Array.isArray(column.shares) && Array.isArray(column.words ?? column.edges)
  const isNote = (note?: Partial<Warning>): boolean => typeof note?.message === 'string'
  const { columns, notes = [] } = found ?? {}
  const isWhole = Array.isArray(columns) && columns.every(isColumn) && Array.isArray(notes) && notes.every(isNote)
  return isWhole ? (found as Profile) : undefined
}

/** Removes the values of single rows from a profile of a version up to 0.5.0. @returns whether it was one */
export function cleanProfile(dir: string, unused: ReadonlySet<string>): boolean {
  const { isExact, ...profile } = readProfile(join(dir, 'model.onnx')) ?? ({} as Profile)
  if (!isExact) return false
  const used = profile.columns.filter((column) => !unused.has(column.name) && !personKindOf(column, () => column.words?.keys() ?? []))
  saveProfile(dir, { ...profile, columns: used.map((column) => (column.words ? withoutRareWords(column, profile.rows) : rounded(column))) })
  return true
}

/** A profile does not say whose rows it has counted, so a category with fewer rows may be that of one person. */
const mostRowsOfPerson = 20

/** The words are sorted by their shares, and the rare ones move into the last bin. */
function withoutRareWords({ words, shares, ...column }: ColumnProfile, rows: number): ColumnProfile {
  const kept = words!.filter((_, at) => Math.round(shares[at + 1] * rows) >= Math.min(mostRowsOfPerson, rows / 20))
  return { ...column, words: kept, shares: [...shares.slice(0, kept.length + 1), sumOf(shares.slice(kept.length + 1))] }
}

/** An edge moves up by at most a tenth of its next bin, so the shares stay nearly right. */
function rounded({ range, edges = [], ...column }: ColumnProfile): ColumnProfile {
  const gapAfter = (at: number): number => (edges[at + 1] ?? range?.[1] ?? edges[at]) - edges[at]
  const gapBefore = (at: number): number => edges[at] - (edges[at - 1] ?? range?.[0] ?? edges[at])
  const moved = edges.map((edge, at) =>
    coarse(edge, Math.min(...[gapBefore(at), gapAfter(at)].filter((gap) => gap > 1e-6 * Math.abs(edge))), Math.ceil),
  )
  return { ...column, ...(range && { range: coarseRange(...range) }), edges: moved }
}
