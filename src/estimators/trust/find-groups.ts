/** Finds the column whose groups a model could memorise, such as patients with several visits. */
import { DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { columnKinds, isUniqueId } from '../../data/preprocessing/column-kinds.ts'
import { personColumns } from '../../data/preprocessing/persons.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { isCodeName, isIdName } from '../../data/row-id.ts'
import { isSampled, keyOfNumber } from '../../data/rows/fold-plan.ts'
import { columnOf } from '../../data/rows/views.ts'
import { overSplits, type SplitTask } from '../../data/splits/over-splits.ts'
import { keysOfColumns } from '../model-selection/place-of.ts'
import { periodOf } from '../model-selection/split-keys.ts'
import { correlationAlong, correlationWithin, onePerKey, repeatedKeys } from './likeness.ts'
import type { CheckedRows, RowChecker } from './row-checker.ts'

/** With fewer different values, a column has ordinary categories: one that looks like ids, and any other. */
const fewestGroups = { named: 10, any: 20 } as const
/** Fewer numbered texts are rather the levels of a category, such as `A1` to `C9`. */
const mostCategories = 50
/** Small groups have at most this many rows on average. */
const mostGroupRows = 20
/** The least correlation of the targets within the groups of a column that looks like ids, and of any other. */
const leastCorrelation = { named: 0.25, any: 0.7 } as const
/** No group has a larger share of the rows. */
const largestGroup = 0.25
/** In other groups, at least this share of the rows follows an earlier one. */
const leastLater = 0.2
/** Persons count if at least this share of their rows are not their first. */
const leastRepeats = 0.02
/** Each of these columns of a long table takes a pass over its rows. */
const mostPasses = 3

/** These name the things that were measured several times. */
const unitName =
  /(^|[^a-z])(subject|speaker|author|owner|session|device|household|family|case|user|client|member|account|animal|specimen|sample)$/i
/** New rows will mostly have the known values of such a column, if each has many rows. */
const lastingName =
  /city|town|country|county|state|region|district|zone|zip|post|store|shop|branch|station|product|item|article|sku|movie|song|book|brand|model|categ|type|dep(artmen)?t/i

/** A column that must be kept on one side. */
export interface Groups {
  readonly at: number
  readonly reason: string
}

interface Candidate extends Groups {
  /** A sample in which the column repeats. */
  readonly sample: CheckedRows
  /** Persons come first, then columns that are named like ids, then texts, and then numbers. */
  readonly rank: number
}

/** The numbers of the rows of a random share of the groups. */
export const rowsOfSomeGroups: SplitTask<{ readonly at: number; readonly share: number }, number[]> = {
  module: import.meta.url,
  name: 'rowsOfSomeGroups',
  start:
    ({ at, share }) =>
    ({ rows, first }) => {
      const numbers: number[] = []
      let row = first
      for (const keys of storedValues(columnOf(rows.features, at)))
        for (let i = 0; i < keys.length; i++, row++) if (!Number.isNaN(keys[i]) && isSampled(keyOfNumber(keys[i]), share)) numbers.push(row)
      return numbers
    },
}

/** @throws {DataError} if two columns matter, and their groups cross */
export function findGroups(data: Dataset, checker: RowChecker): Groups | undefined {
  const [first, ...others] = candidatesIn(data, checker).sort((a, b) => a.rank - b.rank)
  let chosen = first
  for (const other of others) {
    // A column such as the height of a patient matters only through the patient.
    if (!mattersBeside(other, chosen)) continue
    if (!isWithin(chosen, other) && mattersBeside(chosen, other)) throw crossingFault(data, [chosen, other])
    chosen = other
  }
  return chosen
}

function crossingFault(data: Dataset, both: readonly Groups[]): DataError {
  const [one, other] = both.map(({ at }) => keysOfColumns(data)[at])
  const fix = `--split ${shellWord(`by:${one}`)} or ${shellWord(`by:${other}`)} scores new values of one, and --split random known ones`
  return new DataError(
    faultText(`split: the groups of ${one} and ${other} cross`, 'one column of groups', 'two that decide the target', fix),
  )
}

function candidatesIn(data: Dataset, checker: RowChecker): Candidate[] {
  const table = tableOf(data)
  const [kinds, persons, names] = [columnKinds(table), personColumns(table), keysOfColumns(data)]
  // In a sample of a long table, the values of small groups seem unique.
  const mayRepeat = (at: number): boolean => kinds[at].kind !== 'id' || (checker.share < 1 && !isUniqueId(table, at))
  const isTime = (at: number): boolean => kinds[at].kind === 'date' || table.columns[at].words?.every((word) => periodOf(word) > 0) === true
  const places = upTo(kinds.length).filter((at) => kinds[at].kind !== 'text' && !isTime(at) && !isDeclared(data, at) && mayRepeat(at))
  const isNamed = (at: number): boolean =>
    isIdName(names[at]) || isCodeName(names[at]) || unitName.test(names[at]) || areNumberedIds(table.columns[at].words)
  // An ordinary sample of a long table has hardly two rows of one small group.
  const maybeSmall = places.filter((at) => isNamed(at) || (table.columns[at].words?.length ?? 0) * mostGroupRows >= data.rows)
  const passed = checker.share < 1 ? [...new Set([...persons.filter(mayRepeat), ...maybeSmall])].slice(0, mostPasses) : []
  return [...new Set([...persons, ...places])].flatMap((at): Candidate | [] => {
    const isPerson = persons.includes(at)
    const whole = passed.includes(at) && [...overSplits(data, rowsOfSomeGroups, { at, share: checker.share })].flat()
    const sample = whole && whole.length > fewestGroups.any ? checker.rowsAt(whole) : checker.even
    if (isPerson)
      return hasRepeats(sample.column(at)) ? { at, sample, rank: 0, reason: `${names[at]} names persons with several rows` } : []
    const share = sample === checker.even ? checker.share : 1
    const facts = { isNamed: isNamed(at), isLasting: lastingName.test(names[at]), hasOrder: !table.columns[at].words, share }
    if (places.length < 2 || !decidesTarget(sample, at, facts)) return []
    return {
      at,
      sample,
      rank: isNamed(at) ? 1 : table.columns[at].words ? 2 : 3,
      reason: `rows with the same ${names[at]} mostly have the same ${data.classes ? 'class' : 'target'}`,
    }
  })
}

/** Whether there are many texts such as `P0017`. */
const areNumberedIds = (words: readonly string[] = []): boolean =>
  words.length > mostCategories && words.slice(0, mostCategories).every((word) => /^\p{L}{1,10}[-_ ]?\d+$/u.test(word))

/** A user who declares a column as categories expects the same ones in new rows. */
const isDeclared = ({ declared }: Dataset, at: number): boolean => declared?.[at] === 'categorical'

function hasRepeats(keys: Float64Array): boolean {
  const present = keys.filter((key) => !Number.isNaN(key))
  return present.length > keys.length / 2 && new Set(present).size < (1 - leastRepeats) * present.length
}

interface ColumnFacts {
  readonly isNamed: boolean
  readonly isLasting: boolean
  readonly hasOrder: boolean
  /** The fraction of the rows of each group that the sample has. */
  readonly share: number
}

function decidesTarget({ rows, column, likeness, classes }: CheckedRows, at: number, facts: ColumnFacts): boolean {
  const { isNamed, isLasting, hasOrder, share } = facts
  const kind = isNamed ? 'named' : 'any'
  if (!likeness) return false
  const keys = column(at)
  const present = rows.filter((row) => !Number.isNaN(keys[row]))
  const firsts = onePerKey(present, keys)
  // A column with one category per class is a copy of the target under other names.
  if (firsts.length < fewestGroups[kind] || firsts.length <= classes) return false
  // A few equal measurements, or many zeros, are no groups.
  if (present.length - firsts.length < leastLater * share * rows.length) return false
  const sizes = repeatedKeys(present, keys).map(({ length }) => length)
  if (sizes.length < fewestGroups[kind] || Math.max(...sizes) > largestGroup * rows.length) return false
  const isSmall = present.length / firsts.length <= Math.max(mostGroupRows * share, 1.5)
  if ((isLasting && !isSmall) || correlationWithin(rows, keys, likeness) < leastCorrelation[isLasting ? 'any' : kind]) return false
  // Numbers are measures if close ones have similar targets, too.
  const byValue = firsts.toSorted((a, b) => keys[a] - keys[b])
  return isNamed || !hasOrder || correlationAlong(byValue, likeness, 2) === 0
}

/** Whether each group of one column lies within a group of the other. */
function isWithin(own: Candidate, other: Candidate): boolean {
  const [inner, outer] = [own.sample.column(own.at), own.sample.column(other.at)]
  const firsts = new Map<number, number>()
  const strays = inner.filter((key, row) => !Number.isNaN(key) && !Object.is(firsts.getOrInsert(key, outer[row]), outer[row]))
  return strays.length <= 0.05 * (inner.length - firsts.size)
}

/** Whether the rows of a group have similar targets even if they belong to different groups of the other column. */
function mattersBeside({ at, sample: { rows, column, likeness } }: Candidate, other: Candidate): boolean {
  const [own, others] = [column(at), column(other.at)]
  const onePerPair = [...new Map(rows.map((row) => [`${own[row]} ${others[row]}`, row])).values()]
  return likeness !== undefined && correlationWithin(onePerPair, own, likeness) > 0
}
