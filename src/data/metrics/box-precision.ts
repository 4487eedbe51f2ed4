/** The average precision of boxes, as pycocotools computes it. Each image is matched alone, so workers can share the images. */
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'

/** `x` and `y` are the upper left corner. */
export interface Box {
  readonly class: string
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
  /** Whether the box has many objects that were not labelled one by one. Predictions in it are neither right nor wrong. */
  readonly isCrowd?: boolean
  /** Pascal VOC marks objects that are hard to recognise. A model learns them, but the score ignores them. */
  readonly isDifficult?: boolean
}

export interface FoundBox extends Box {
  /** The confidence, from 0 to 1. */
  readonly score: number
}

/** The most predictions that count in one image. */
export const mostBoxes = 100

/** The IoU that a match needs: 0.5, 0.55, … 0.95. */
const thresholds = upTo(10).map((at) => 0.5 + at * ((0.95 - 0.5) / 9))

/** The intersection over the union. For a crowd, the union is only the predicted box. */
export function overlap(found: Box, truth: Box): number {
  const width = Math.min(found.x + found.width, truth.x + truth.width) - Math.max(found.x, truth.x)
  const height = Math.min(found.y + found.height, truth.y + truth.height) - Math.max(found.y, truth.y)
  if (width <= 0 || height <= 0) return 0
  const [common, own] = [width * height, found.width * found.height]
  return common / (truth.isCrowd ? own : own + truth.width * truth.height - common)
}

/** `right` and `ignored` have one bit for each threshold. */
interface Match {
  readonly class: string
  readonly score: number
  right: number
  ignored: number
}

/** The result of one image. `truths` has the class of each true box. */
export interface BoxMatches {
  readonly truths: readonly string[]
  readonly matches: readonly Match[]
}

/** In the order of their scores, predictions take the free true box of their class that they overlap most. */
export function matchBoxes(truths: readonly Box[], found: readonly FoundBox[]): BoxMatches {
  const single = truths.filter((box) => !box.isCrowd && !box.isDifficult)
  const unscored = truths.filter((box) => box.isCrowd || box.isDifficult)
  const taken = new Int32Array(single.length)
  const ranked = found.toSorted((a, b) => b.score - a.score)
  const matches = ranked.map((box) => {
    const overlapWith = (truth: Box): number => (truth.class === box.class ? overlap(box, truth) : 0)
    const overlaps = single.map(overlapWith)
    const match = { class: box.class, score: box.score, right: 0, ignored: 0 }
    for (const [level, threshold] of thresholds.entries()) {
      const bit = 1 << level
      let best = -1
      for (let at = 0; at < single.length; at++)
        if (!(taken[at] & bit) && overlaps[at] >= (best < 0 ? threshold : overlaps[best])) best = at
      if (best >= 0) {
        taken[best] |= bit
        match.right |= bit
      } else if (unscored.some((truth) => overlapWith(truth) >= threshold)) match.ignored |= bit
    }
    return match
  })
  return { truths: single.map((box) => box.class), matches }
}

/** For each class with true boxes: their number, the AP at an IoU of 0.5, and its mean over all thresholds. */
export function averagePrecisions(images: readonly BoxMatches[]): { name: string; count: number; ap50: number; ap: number }[] {
  const classes = new Map<string, { count: number; matches: Match[] }>()
  for (const name of images.flatMap(({ truths }) => truths)) classes.set(name, { count: (classes.get(name)?.count ?? 0) + 1, matches: [] })
  for (const match of images.flatMap(({ matches }) => matches)) classes.get(match.class)?.matches.push(match)
  return Array.from(classes, ([name, { count, matches }]) => {
    matches.sort((a, b) => b.score - a.score)
    const precisions = thresholds.map((_, level) => averagePrecision(matches, count, 1 << level))
    return { name, count, ap50: precisions[0], ap: sumOf(precisions) / precisions.length }
  })
}

/** The mean of the best precisions with a recall of at least 0, 0.01, … 1. */
function averagePrecision(ranked: readonly Match[], numTruths: number, bit: number): number {
  const precisions: number[] = []
  for (const [at, { right }] of ranked.filter(({ ignored }) => !(ignored & bit)).entries())
    if (right & bit) precisions.push((precisions.length + 1) / (at + 1))
  for (let at = precisions.length - 2; at >= 0; at--) precisions[at] = Math.max(precisions[at], precisions[at + 1])
  let sum = 0
  for (let point = 0, hits = 1; point <= 100; point++) {
    while (hits / numTruths < point * 0.01) hits++
    sum += precisions[hits - 1] ?? 0
  }
  return sum / 101
}
