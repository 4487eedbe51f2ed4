/**
 * Keeps ids and free texts from the driver, for callers that use the automatic preprocessing. A worker that finds ids in its split gives all
 * of them the code 0, and one that finds free texts keeps them beside its rows. It sends only a small sample of their hashes. The samples
 * show whether the texts repeat in other splits. If they do, the table is read again with the texts as categories.
 */
import { areSentences, judgedTexts, lookLikeIds, nearlyAll } from '../../id-texts.ts'
import { fewRows } from '../../row-id.ts'
import { declaredTypes } from '../table-columns.ts'
import { type FeatureFacts, mayBeDates } from '../table-feature.ts'
import type { TablePlan } from './table-plan.ts'

/** A summary of the texts in some splits. A text counts once for each split that has it. */
export interface HashSample {
  readonly count: number
  /** The smallest hashes, in ascending order. The choice depends only on the text, so all splits choose the same texts. */
  readonly hashes: Float64Array
}

/** With this many hashes, the share of unique texts has a standard error of 0.4 % near {@link nearlyAll}. */
const numHashes = 1024
/** Free text has this many different texts for each filled row. With more repeats, a model gains from their categories. */
const freeShare = 0.5
/** Fewer texts in a split may be rare categories. */
const fewestFree = 100

/** The text columns that are not declared as categories. @param needed - The names of the columns whose values the caller uses */
export function possiblyUnique({ columns, options }: TablePlan, needed: readonly string[]): number[] {
  const { roles, names = [] } = columns
  const kept = needed.map((name) => name.normalize())
  // Any other name may be the position of a column.
  if (!kept.every((name) => names.includes(name))) return []
  const declared = declaredTypes({ ...columns, width: roles.length }, options)
  const isFree = (column: number): boolean => (declared.get(column) ?? 'text') === 'text' && !kept.includes(names[column])
  return [...roles.keys()].filter((column) => roles[column] === 'categorical' && isFree(column) && !mayBeDates(column, columns, options))
}

/** Undefined unless the texts of a split with this many rows are ids. */
export function sampleIfIds(name: string, texts: readonly string[], rows: number): HashSample | undefined {
  if (rows < fewRows || texts.length < nearlyAll * rows || !lookLikeIds(name, judgedTexts(texts))) return undefined
  const sample = sampleOf(texts)
  return sample.count >= nearlyAll * rows ? sample : undefined
}

export function joinSamples(one: HashSample, other: HashSample | undefined): HashSample {
  if (!other) return one
  return { count: one.count + other.count, hashes: new Float64Array([...one.hashes, ...other.hashes]).sort().slice(0, numHashes) }
}

/** Undefined unless the whole column has ids. @param others - The texts of the splits that found no ids, such as very short ones */
export function factsIfIds(found: HashSample, others: readonly string[], rows: number): FeatureFacts | undefined {
  if (found.count < 0.9 * rows) return undefined
  if (countDistinct(found, others) < nearlyAll * rows) return undefined
  return { unique: 'id', words: ['(id)'], numbers: new Float64Array(others.length), date: undefined, notes: [] }
}

/** Whether a split has free text. @param filled - The number of its rows that have a text */
export function areFreeTexts(texts: readonly string[], filled: number, isDeclared: boolean): boolean {
  return texts.length >= fewestFree && texts.length >= freeShare * filled && (isDeclared || areSentences(judgedTexts(texts)))
}

/** Undefined unless the whole column has free text. */
export function factsIfFree(found: HashSample, others: readonly string[], filled: number): FeatureFacts | undefined {
  if (found.count < others.length || countDistinct(found, others) < freeShare * filled) return undefined
  return { unique: 'free text', words: [], date: undefined, notes: [] }
}

function countDistinct(found: HashSample, others: readonly string[]): number {
  const { count, hashes } = joinSamples(found, sampleOf(others))
  return (count * new Set(hashes).size) / hashes.length
}

export function sampleOf(texts: readonly string[]): HashSample {
  const hashes = new Float64Array(texts.length)
  for (let at = 0; at < texts.length; at++) hashes[at] = hashOfText(texts[at])
  hashes.sort()
  // A text may have several codes.
  let count = 0
  for (const hash of hashes) if (count === 0 || hash !== hashes[count - 1]) hashes[count++] = hash
  return { count, hashes: hashes.slice(0, Math.min(count, numHashes)) }
}

/** The hash has 52 bits, because with 32 bits, many of a billion ids would seem to repeat. */
export function hashOfText(text: string): number {
  let [high, low] = [1, 2]
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    high = Math.imul(high ^ (high >>> 15) ^ code, 0x9e3779b1)
    low = Math.imul(low ^ (low >>> 13) ^ code, 0x85ebca6b)
  }
  return (high >>> 0) * 2 ** 20 + (low >>> 12)
}
