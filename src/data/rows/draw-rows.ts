/**
 * Draws an exact number of rows from each stratum: those with the smallest random keys. The keys are uniform, so the last drawn key lies
 * in a narrow window that is known in advance. Each split counts its keys below that window, and returns only the few inside it.
 * The result depends neither on the splits nor on the workers.
 */
import type { Dataset } from '../dataset.ts'
import { cutRange } from '../disk/lazy-tensor.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { splitStarts } from '../splits/split-starts.ts'
import { type ClassCounts, hasClassPerRow } from './class-counts.ts'
import { type DrawnRows, keysOf, labelsIn, testedRows } from './row-filter.ts'

/** One class, or all labelled rows. */
export interface Stratum {
  readonly rows: number
  readonly drawn: number
}

interface Draw {
  readonly filter: DrawnRows
  /** The drawn rows of each split and class. A dataset without classes counts as one class. */
  readonly bySplit: ClassCounts['bySplit']
}

/** The arrays have the index `label + 1`. */
interface Windows {
  readonly seed: number
  readonly lows: Float64Array
  readonly highs: Float64Array
}

interface Found {
  readonly index: number
  readonly below: Int32Array
  /** The key, the row and `label + 1` of each row in a window. */
  readonly inside: number[]
}

export const findKeys: SplitTask<Windows, Found> = {
  module: import.meta.url,
  name: 'findKeys',
  start: (windows) => (split) => {
    const found = { index: split.index, below: new Int32Array(windows.lows.length), inside: [] }
    const by = hasClassPerRow(split.rows) ? split.rows.target : undefined
    for (const some of cutRange({ start: 0, end: split.rows.rows }, testedRows))
      addKeys(found, windows, labelsIn(by, some), split.first + some.start)
    return found
  },
}

function addKeys({ below, inside }: Found, { seed, lows, highs }: Windows, labels: ArrayLike<number>, first: number): void {
  const keys = keysOf(seed, first, labels.length)
  for (let at = 0; at < keys.length; at++) {
    const place = labels[at] + 1
    const isBelow = +(keys[at] < lows[place])
    below[place] += isBelow
    if (+(keys[at] < highs[place]) > isBelow) inside.push(keys[at], first + at, place)
  }
}

/**
 * Unlabelled rows are never drawn. If keys are equal, the earlier row wins.
 * @param strata - One for each class, or one for all classes
 * @param deviations - Half the width of a window, in standard deviations. If a window is too narrow, the pass is repeated.
 */
export function drawRows(dataset: Dataset, strata: readonly Stratum[], seed: number, deviations = 4.5): Draw {
  const length = 1 + (hasClassPerRow(dataset) ? dataset.classes!.length : 1)
  const stratumAt = (place: number): number => (strata.length > 1 ? place - 1 : 0)
  const byPlace = (values: readonly number[]) => Float64Array.from({ length }, (_, place) => (place > 0 ? values[stratumAt(place)] : -1))
  const [lows, highs] = [-deviations, deviations].map((distance) => byPlace(strata.map((stratum) => keyNear(stratum, distance))))
  const bySplit = Array.from(splitStarts(dataset.features).slice(1), (): Int32Array => new Int32Array(length))
  const open = strata.map(({ drawn }) => ({ missing: drawn, candidates: [] as Record<'key' | 'row' | 'place' | 'index', number>[] }))
  for (const { index, below, inside } of overSplits(dataset, findKeys, { seed, lows, highs })) {
    bySplit[index] = below
    for (let place = 1; place < length; place++) open[stratumAt(place)].missing -= below[place]
    for (let at = 0; at < inside.length; at += 3)
      open[stratumAt(inside[at + 2])].candidates.push({ key: inside[at], row: inside[at + 1], place: inside[at + 2], index })
  }
  const hasMissed = open.some(({ missing, candidates }, at) => strata[at].drawn > 0 && (missing < 1 || missing > candidates.length))
  if (hasMissed) return drawRows(dataset, strata, seed, 2 * deviations)
  const lasts = open.map(({ missing, candidates }) => {
    const drawn = candidates.sort((a, b) => a.key - b.key).slice(0, missing)
    for (const { index, place } of drawn) bySplit[index][place]++
    return drawn.at(-1) ?? { key: -1, row: -1 }
  })
  const [lastKeys, lastRows] = [byPlace(lasts.map(({ key }) => key)), byPlace(lasts.map(({ row }) => row))]
  return { filter: { kind: 'drawn', seed, lastKeys, lastRows }, bySplit }
}

/** The key at a distance from the expected last one, in standard deviations. */
function keyNear({ rows, drawn }: Stratum, distance: number): number {
  return drawn === 0 ? -1 : (2 ** 32 * (drawn + distance * (1 + Math.sqrt(drawn * (1 - drawn / rows))))) / rows
}
