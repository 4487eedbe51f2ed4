/** Converts the texts of targets and weights to numbers, and counts them. */
import { basename } from 'node:path'
import { DataError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { amountOf, type DecimalPoint, isAmount, numberOf } from '../../../data/readers/number-text.ts'
import { readSplit, type SplitOutcome } from '../../../data/readers/splits/run-splits.ts'
import { anyCaseFinder, findCategory, truthOf } from '../../../data/spellings.ts'
import type { ItemTask } from '../../../data/splits/task.ts'
import { cellAt, type Cells, rowCount } from '../../../data/tables/cells.ts'
import type { SplitItem } from './answer-task.ts'
import { type SideBlock, sideBlocks } from './side-columns.ts'
import { alikeFinder } from '../../../data/readers/alike-classes.ts'

export interface TruthColumn {
  readonly name: string
  readonly point: DecimalPoint
}

export interface TruthRules {
  readonly file: string
  readonly target: TruthColumn
  readonly weight: TruthColumn | undefined
  /** The classes of the model. Empty for a regression. */
  readonly known: readonly string[]
  /** The other classes that have been found so far. */
  readonly newClasses: readonly string[]
  readonly ignoresCase: boolean
  /** The texts of a missing target. */
  readonly missing: ReadonlySet<string>
}

export interface BlockTruth {
  /** Values, or positions in the known and then the new classes. NaN marks a row without a target. */
  readonly targets: ArrayLike<number>
  readonly weights: ArrayLike<number> | undefined
}

/** The numbers of all rows, of those with a target and of those of new classes; the weighted sum of the targets, and their weight. */
export type TruthSums = Record<'rows' | 'scored' | 'ofNewClasses' | 'sum' | 'weight', number>

export interface TruthCounts {
  readonly sums: TruthSums
  readonly newClasses: readonly string[]
}

export const noTruth = (): TruthSums => ({ rows: 0, scored: 0, ofNewClasses: 0, sum: 0, weight: 0 })

const textsIn = (side: SideBlock, name: string) => side.find(({ column }) => column.name === name)!.cells as Cells<string>

export class TruthReader {
  readonly newClasses: string[]
  readonly #rules: TruthRules
  readonly #codes: Map<string, number>
  readonly #findInAnyCase: (text: string) => number

  constructor(rules: TruthRules) {
    this.#rules = rules
    this.newClasses = [...rules.newClasses]
    this.#codes = new Map(rules.newClasses.map((text, at) => [text, rules.known.length + at]))
    const findAlike = alikeFinder(rules.known)
    this.#findInAnyCase = rules.ignoresCase ? anyCaseFinder(rules.known) : (text) => findAlike(text) ?? -1
  }

  /** @param first - The number of the first row @throws {DataError} for an invalid value or weight */
  read(side: SideBlock, first = 0): BlockTruth {
    const { target, weight, known, missing } = this.#rules
    const targets = converted(textsIn(side, target.name), (text, row) => {
      if (missing.has(text) && !known.includes(text)) return Number.NaN
      return known.length > 0 ? this.#classOf(text) : this.#numberOf(text, 'target', first + row)
    })
    const weights = weight && converted(textsIn(side, weight.name), (text, row) => this.#numberOf(text, 'weight', first + row), targets)
    return { targets, weights }
  }

  #classOf(text: string): number {
    const { known } = this.#rules
    if (!this.#codes.has(text))
      this.#codes.set(text, findClass(known[this.#findInAnyCase(text)] ?? text, known) ?? known.length + this.newClasses.push(text) - 1)
    return this.#codes.get(text)!
  }

  #numberOf(text: string, kind: 'target' | 'weight', row: number): number {
    const value = (isAmount(text) ? amountOf : numberOf)(text, this.#rules[kind]!.point)
    if (kind === 'weight' ? value >= 0 : !Number.isNaN(value)) return value
    const what = `evaluate: ${basename(this.#rules.file)} has an invalid ${kind} in row ${row}, counted from 0`
    throw new DataError(faultText(what, kind === 'weight' ? 'a number of at least 0' : 'a number', `'${text}'`, `check --${kind}`))
  }
}

/** Converts each distinct text at its first row. @param targets - Rows without a target are skipped */
function converted(cells: Cells<string>, convert: (text: string, row: number) => number, targets?: Float64Array): Float64Array {
  const known = new Array<number | undefined>(cells.values.length)
  const numbers = new Float64Array(rowCount(cells))
  for (let row = 0; row < numbers.length; row++)
    if (!Number.isNaN(targets?.[row])) numbers[row] = known[cells.codes?.[row] ?? row] ??= convert(cellAt(cells, row).trim(), row)
  return numbers
}

/** Another file may spell the same number or boolean differently. */
function findClass(text: string, classes: readonly string[]): number | undefined {
  const at = classes.indexOf(findCategory(text, (name) => classes.includes(name)) ?? String(truthOf(text) ?? numberOf(text)))
  return at < 0 ? undefined : at
}

export function addTruth(sums: TruthSums, { targets, weights }: BlockTruth, numKnown: number): void {
  for (let row = 0; row < targets.length; row++) {
    if (Number.isNaN(targets[row])) continue
    const weight = weights?.[row] ?? 1
    sums.scored++
    sums.sum += weight * targets[row]
    sums.weight += weight
    if (numKnown > 0 && targets[row] >= numKnown) sums.ofNewClasses++
  }
  sums.rows += targets.length
}

export async function truthCounts(sides: AsyncIterable<SideBlock>, rules: TruthRules, first = 0): Promise<TruthCounts> {
  const reader = new TruthReader(rules)
  const sums = noTruth()
  for await (const side of sides) addTruth(sums, reader.read(side, first + sums.rows), rules.known.length)
  return { sums, newClasses: reader.newClasses }
}

export const countTruth: ItemTask<TruthRules, SplitItem, SplitOutcome<TruthCounts>> = {
  module: import.meta.url,
  name: 'countTruth',
  start: (rules) => (split) =>
    readSplit(split, (context) => truthCounts(sideBlocks(split.sidePlan!, context), rules, split.before?.inTable)),
}
