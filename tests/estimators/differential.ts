/**
 * Seeded differential tests: for random tables and options, every estimator must predict what scikit-learn predicts. The expected values
 * are in tests/golden/differential/FAMILY.json, written by the script beside it. `drawTable` draws exactly the same tables as that script.
 */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import * as estimators from '../../dist/estimators/index.js'
import { data } from '../../dist/index.js'
import { slow } from '../slow.ts'
import type { Estimator } from '../../src/estimators/estimator.ts'
import { Transformer } from '../../dist/data/preprocessing/transformer.js'

type Answers = number | ArrayLike<number> | data.Dataset
type Method = (x: estimators.Rows) => Answers | Promise<Answers>
type Model = Estimator<object, unknown> & Readonly<Record<string, Method | Answers>>

interface Golden {
  readonly check: readonly number[]
  readonly estimators: Readonly<Record<string, Family>>
}
interface Family {
  readonly target: 'classes' | 'values' | 'amounts' | null
  readonly method: string
  readonly plain: boolean
  readonly gaps: boolean
  readonly least?: number
  readonly columns?: readonly string[]
  readonly width?: number
  /** The number of random runs that the expected values are averaged over. */
  readonly runs?: number
  readonly cases: readonly Case[]
}
interface Case {
  readonly seed: number
  readonly options: Readonly<Record<string, unknown>>
  readonly sparse: boolean
  readonly weights: boolean
  readonly answers?: readonly (number | string)[]
  /** The standard deviations of the expected values, if they are averages of random runs. */
  readonly deviations?: readonly number[]
  /** The error of scikit-learn, if it rejects the rows. */
  readonly refused?: string
}

/** The input of a custom comparison. */
export interface Compared {
  readonly ours: readonly number[]
  readonly theirs: readonly number[]
  readonly table: Table
  readonly options: Readonly<Record<string, unknown>>
}

/** How one estimator is compared. */
export interface Comparison {
  /**
   * The largest difference of two predictions, relative to the largest prediction (default: 1e-5, or 0.01 for averages of runs). Classes
   * must be equal.
   */
  readonly tolerance?: number
  /** Options of every case that only tutti has. */
  readonly options?: object
  /**
   * How many runs of tutti are averaged, each with its own seed, if the expected values are means of random runs (default: 4). The means may also differ by five
   * standard errors.
   */
  readonly runs?: number
  /** Replaces the difference if ties or random numbers lead to other models. Returns how much worse our model is; a case fails above 0. */
  readonly worse?: (compared: Compared) => number
  /** Converts the cells of a row to text or to other cells, like `rows` in the script. */
  readonly rowOf?: (cells: readonly number[]) => string | readonly estimators.Cell[]
  /** Creates our estimator, if its constructor takes more than options. */
  readonly make?: (options: object) => Transformer
  /** The seeds of cases to leave out, with the reason why scikit-learn is no reference for them. */
  readonly except?: Readonly<Record<number, string>>
}

/** Compares the estimators of a family with tests/golden/differential/FAMILY.json. */
export function differ(family: string, comparisons: Readonly<Record<string, Comparison>>): void {
  const golden = JSON.parse(readFileSync(new URL(`../golden/differential/${family}.json`, import.meta.url), 'utf8')) as Golden
  it('draws the same tables as the script, and covers every estimator', () => {
    expect([...drawTable(7).x.slice(0, golden.check.length)]).toEqual(golden.check)
    expect(Object.keys(comparisons)).toEqual(Object.keys(golden.estimators))
  })
  describe.each(Object.entries(comparisons))('%s predicts like scikit-learn', (name, comparison) => {
    const { cases, ...of } = golden.estimators[name]!
    it('for the first random tables and options', () => expectSame(name, of, cases.slice(0, quickCases), comparison))
    if (cases.length > quickCases) it('for the others', slow, () => expectSame(name, of, cases.slice(quickCases), comparison))
  })
}

/** How many cases of each estimator run in `npm test`. */
const quickCases = 2

async function expectSame(name: string, of: Omit<Family, 'cases'>, cases: readonly Case[], comparison: Comparison): Promise<void> {
  const wrong: string[] = []
  for (const each of cases) {
    if (comparison.except?.[each.seed]) continue
    const fault = await compare(name, of, each, comparison)
    if (fault) wrong.push(`seed ${each.seed} ${JSON.stringify(each.options)}: ${fault}`)
  }
  expect(wrong).toEqual([])
}

async function compare(name: string, of: Omit<Family, 'cases'>, each: Case, comparison: Comparison): Promise<string | undefined> {
  const table = drawTable(each.seed, of)
  const runs = of.runs === undefined ? 1 : (comparison.runs ?? 4)
  let ours: readonly number[]
  try {
    const answers: (readonly number[])[] = []
    for (let seed = 1; seed <= runs; seed++)
      answers.push(
        await answersOf(name, of, each, table, comparison, {
          ...each.options,
          ...comparison.options,
          ...(of.runs !== undefined && { seed }),
        }),
      )
    ours = answers[0]!.map((_, at) => answers.reduce((sum, run) => sum + run[at]!, 0) / runs)
  } catch (error) {
    const { message, isUsage } = error as Error & { readonly isUsage?: boolean }
    if (each.refused && isUsage && !message.includes('\n')) return undefined
    return `${each.refused ? 'failed without a one-line usage error' : 'refused'}: ${message}`
  }
  if (each.refused) return `returned a result, expected an error: ${each.refused}`
  const theirs = each.answers!.map((value) => (value === 'inf' ? Infinity : value === '-inf' ? -Infinity : Number(value)))
  if (ours.length !== theirs.length) return `${ours.length} values, expected ${theirs.length}`
  if (comparison.worse) {
    const worse = comparison.worse({ ours, theirs, table, options: each.options })
    return worse > 0 ? `worse by ${worse}` : undefined
  }
  const allowed =
    (comparison.tolerance ?? (each.deviations ? 0.01 : 1e-5)) * Math.max(...theirs.filter(Number.isFinite).map(Math.abs), Number.MIN_VALUE)
  const exact = of.target === 'classes' && of.method === 'predict'
  const errors = each.deviations?.map((deviation) => 5 * deviation * Math.sqrt(1 / runs + 1 / of.runs!))
  const isSame = (value: number, i: number): boolean => Math.abs(value - ours[i]!) <= (exact ? 0 : allowed) + (errors?.[i] ?? 0)
  const at = theirs.findIndex((value, i) => !Object.is(value, ours[i]) && !isSame(value, i))
  return at < 0 ? undefined : `value ${at} is ${ours[at]}, expected ${theirs[at]}${errors ? ` ± ${errors[at]}` : ''}`
}

/** Fits a new model, and returns its predictions for the rows of a table. */
async function answersOf(
  name: string,
  { target, method }: Omit<Family, 'cases'>,
  { sparse, weights }: Case,
  { x, rows: fitted, weights: sampleWeight, ...table }: Table,
  { rowOf, make }: Comparison,
  options: object,
): Promise<readonly number[]> {
  const Made = (estimators as unknown as Readonly<Record<string, new (options: object) => Model>>)[name.split(' ')[0]!]!
  const width = x.length / (fitted + newRows)
  const isTransformer = Made.prototype instanceof Transformer
  const [given, asked] = [fitted, fitted + newRows].map((rows) => {
    if (rowOf) return Array.from({ length: rows }, (_, row) => rowOf(Array.from(x.slice(row * width, (row + 1) * width))))
    const some = rowsOf(x.slice(0, rows * width), rows, sparse)
    return isTransformer && !sparse ? data.fromArrays({ features: x.slice(0, rows * width), shape: [rows, width] }) : some
  }) as [estimators.Rows, estimators.Rows]
  const how = { fabric: 'virtual', ...(weights && { sampleWeight }) } as const
  const model = make ? (make(options) as unknown as Model) : new Made(options)
  await (target ? model.fit(given, table[target], how) : model.fit(given, how))
  const member = model[method.replaceAll(/_(\w)/g, (_, letter: string) => letter.toUpperCase())]!
  const rows = method === 'inverse_transform' ? ((await (model['transform'] as Method).call(model, asked)) as estimators.Rows) : asked
  const answers = await (typeof member === 'function' ? member.call(model, rows) : member)
  if (typeof answers === 'number') return [answers]
  return Array.from('features' in answers ? answers.features.values : answers, Number)
}

function rowsOf(values: Float32Array | Float64Array, rows: number, isSparse: boolean): estimators.Rows {
  if (!isSparse) return { values, rows }
  const width = values.length / rows
  const filled = Array.from(values.keys()).filter((at) => values[at] !== 0)
  const starts = Int32Array.from({ length: rows + 1 }, (_, row) => filled.filter((at) => at < row * width).length)
  const kind = values.constructor as Float32ArrayConstructor
  return data.fromSparse({
    starts,
    columns: Int32Array.from(filled, (at) => at % width),
    values: kind.from(filled, (at) => values[at]!),
    width,
  })
}

const plainColumns = ['spread', 'spread', 'whole', 'two', 'constant', 'mostly zero']
const columns = ['spread', 'spread', 'whole', 'two', 'constant', 'tiny', 'huge', 'shifted', 'mostly zero']
const kindsOfWeights = ['none', 'none', 'share', 'some zero', 'huge', 'uneven']
/** Rows that are only predicted, never fitted. */
const newRows = 5

/** A random table. `x` has the training rows, then {@link newRows} others. The other arrays have one entry for each training row. */
export interface Table {
  readonly rows: number
  readonly x: Float32Array | Float64Array
  readonly values: Float64Array
  /** Values above 0. */
  readonly amounts: Float64Array
  readonly classes: Int32Array
  readonly weights?: Float64Array
}

/** The table that the class `Table` in tests/golden/differential/differential.py draws from the same seed. */
export function drawTable(seed: number, of: Partial<Family> = {}): Table {
  const { plain = false, gaps = false, least = 6, columns: given } = of
  const next = draw(seed)
  const below = (count: number): number => Math.floor(next() * count)
  const pick = <T>(values: readonly T[]): T => values[below(values.length)]!
  const rows = least + below(25)
  const drawn = 1 + below(5)
  const width = of.width ?? drawn
  const Kind = below(2) === 1 ? Float32Array : Float64Array
  const kinds = Array.from({ length: width }, () => pick(given ?? (plain ? plainColumns : columns)))
  const numClasses = 2 + below(2)
  const targetScale = pick(plain ? [1] : [1, 1, 1e-4, 1e6])
  const weighing = pick(kindsOfWeights)
  below(4) // whether the rows are sparse; the golden file has the result
  const table: (readonly [cells: readonly number[], signal: number])[] = []
  for (let row = 0; row < rows + newRows; row++) {
    if (row > 0 && next() < 0.15) {
      table.push(table[below(row)]!)
      continue
    }
    const cells = kinds.map((kind) => drawCell(kind, next()))
    table.push([cells.map(([value]) => value), cells.reduce((sum, [, part], column) => sum + (column % 2 === 0 ? part : -part), 0)])
  }
  const [values, classes, weights] = [new Float64Array(rows), new Int32Array(rows), new Float64Array(rows)]
  for (let row = 0; row < rows; row++) {
    const value = table[row]![1] + 0.2 * (next() - 0.5)
    values[row] = value * targetScale
    const cut = numClasses === 2 ? Number(value > 0) : Number(value > -0.2) + Number(value > 0.2)
    classes[row] = row < numClasses ? row : cut
    const u = next()
    if (weighing === 'share') weights[row] = 1 / rows
    else if (weighing === 'some zero') weights[row] = row < numClasses ? 1 : Math.floor(u * 3)
    else if (weighing === 'huge') weights[row] = 1e6 * (1 + Math.floor(u * 3))
    else if (weighing === 'uneven') weights[row] = 0.5 + u
  }
  const x = Kind.from(table.flatMap(([cells]) => cells))
  if (gaps) {
    const where = pick([...Array<string>(6).fill('nowhere'), 'fitted', 'new'])
    const what = pick([Number.NaN, Number.POSITIVE_INFINITY])
    if (where !== 'nowhere') x[where === 'fitted' ? 0 : rows * width] = what
  }
  const amounts = values.map((value) => Math.abs(value) + 0.1)
  return { rows, x, values, amounts, classes, ...(weighing !== 'none' && { weights }) }
}

/** The value of a cell, and the same value scaled to about −0.5 to 0.5, from which the target is computed. */
function drawCell(kind: string, u: number): readonly [value: number, part: number] {
  if (kind === 'whole') return [Math.floor(u * 4), Math.floor(u * 4) / 4 - 0.5]
  if (kind === 'two') return [Math.floor(u * 2), Math.floor(u * 2) - 0.5]
  if (kind === 'twelve') return [Math.floor(u * 12), ((Math.floor(u * 12) * 5) % 12) / 12 - 0.5]
  if (kind === 'stamp') return [u > 0.1 ? 1.7e9 + Math.floor(u * 100) : 0, Math.floor(u * 100) / 100 - 0.5]
  if (kind === 'constant') return [3, 0]
  if (kind === 'tiny') return [(u - 0.5) * 1e-30, u - 0.5]
  if (kind === 'huge') return [(u - 0.5) * 1e30, u - 0.5]
  if (kind === 'shifted') return [1e6 + Math.floor(u * 100), Math.floor(u * 100) / 100 - 0.5]
  if (kind === 'mostly zero') return u > 0.7 ? [u, u] : [0, 0]
  return [u - 0.5, u - 0.5]
}

/** Mulberry32: numbers from 0 up to 1, the same as in the Python script. */
function draw(state: number): () => number {
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let t = state
    t = Math.imul(t ^ (t >>> 15), t | 1)
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61)
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296
  }
}
