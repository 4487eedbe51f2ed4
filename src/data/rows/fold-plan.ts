/** The folds of a large table. The fold of a row follows from its number or its group, so no process needs a list of all rows. */
import { upTo } from '../../base/up-to.ts'

/** Plain data. `time` gives consecutive folds of the `rows`. */
export interface FoldPlan {
  readonly by: 'row' | 'group' | 'time'
  readonly numFolds: number
  readonly seed: number
  readonly rows: number
}

/** Consecutive rows of a table, and the group of each if the table has groups. */
export interface RowPlace {
  readonly first: number
  readonly count: number
  readonly groups?: Float64Array | undefined
}

/** Scrambles 32 bits. The generator of `rng.ts` would take longer than all other work on a row. */
export function scrambled(key: number, seed: number): number {
  let bits = (key + Math.imul(seed, 0x9e3779b9)) | 0
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b)
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35)
  return bits ^ (bits >>> 16)
}

const number = new Float64Array(1)
const halves = new Int32Array(number.buffer)

/** 32 bits that are the same for equal numbers, and for all missing values. */
export function keyOfNumber(value: number): number {
  if ((value | 0) === value) return value | 0
  number[0] = value
  return Number.isNaN(value) ? -1 : scrambled(halves[0], halves[1])
}

/** The fold of each of some rows. */
export function foldsAt({ by, numFolds, seed, rows }: FoldPlan, { first, count, groups }: RowPlace): Uint8Array {
  const folds = new Uint8Array(count)
  if (by === 'time') for (let i = 0; i < count; i++) folds[i] = ((first + i) * numFolds) / rows
  else if (by === 'row') for (let i = 0; i < count; i++) folds[i] = ((scrambled(first + i, seed) >>> 8) * numFolds) >>> 24
  else for (let i = 0; i < count; i++) folds[i] = ((scrambled(keyOfNumber(groups![i]), seed) >>> 8) * numFolds) >>> 24
  return folds
}

const triedSeeds = 32

/** Makes a plan keep whole groups. A few large groups might all get the same fold, so the seed that divides a sample most evenly wins. */
export function byGroups(plan: FoldPlan, groups: Float64Array): FoldPlan {
  const plans = upTo(triedSeeds).map((at): FoldPlan => ({ ...plan, by: 'group', seed: scrambled(at, plan.seed) }))
  const squares = plans.map((each) => {
    const sizes = new Float64Array(plan.numFolds)
    for (const fold of foldsAt(each, { first: 0, count: groups.length, groups })) sizes[fold]++
    return sizes.reduce((sum, size) => sum + size ** 2, 0)
  })
  return plans[squares.indexOf(Math.min(...squares))]
}

/** Whether a row belongs to a random sample with this fraction of all rows. The sample is independent of the folds. */
export const isSampled = (row: number, share: number): boolean => scrambled(scrambled(row, 1), 1) >>> 2 < share * 2 ** 30
