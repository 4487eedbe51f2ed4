/** The scores for each kind of target. A worker makes a small tally of each file, and the driver adds them up. */
import { sumOf } from '../../base/sums.ts'
import { counted, formatNumber, formatPercent } from '../../base/text/format.ts'
import type { Example, TargetName } from '../../data/media/collection.ts'
import type { Extent } from '../../data/media/inputs/input-kind.ts'
import { trueBoxes, usualMinScore } from '../../data/media/targets/boxes.ts'
import { trueClasses } from '../../data/media/targets/mask.ts'
import { runEnd } from '../../data/media/targets/mask-values.ts'
import type { Mask, MediaTarget } from '../../data/media/targets/target-kind.ts'
import { spokenText } from '../../data/media/targets/transcript.ts'
import { averagePrecisions, type BoxMatches, matchBoxes } from '../../data/metrics/box-precision.ts'
import { type TextErrors, textErrors } from '../../data/metrics/word-errors.ts'
import type { Prediction } from '../../nn/inference/prediction.ts'

export interface Judged<Tally = unknown> {
  readonly tally: Tally
  /** The worst file has the largest error, and a right one has 0. */
  readonly error: number
  /** The result in words. */
  readonly caption: string
}

export interface FileScore {
  readonly name: string
  readonly better: 'higher' | 'lower'
  readonly value: number
  readonly meaning: string
}

export interface FileScores {
  /** The first is the main one. */
  readonly scores: readonly FileScore[]
  /** The main score of each class, and the number of its files, pixels or boxes. */
  readonly classes?: readonly { readonly name: string; readonly count: number; readonly score: number }[]
}

interface Judge<Tally> {
  /** The titles of `count` and `score` in the table of classes. */
  readonly columns?: readonly [string, string]
  judge(example: Example, predicted: Prediction, extent: Extent, target: MediaTarget): Judged<Tally> | Promise<Judged<Tally>>
  sum(tallies: readonly Tally[], target: MediaTarget): FileScores
}

const meanOf = (values: readonly number[]): number => sumOf(values) / values.length
const higher = (name: string, value: number, meaning: string): FileScore => ({ name, better: 'higher', value, meaning })
const lower = (name: string, value: number, meaning: string): FileScore => ({ name, better: 'lower', value, meaning })

export type ClassPair = readonly [truth: string, predicted: string]

const classes: Judge<ClassPair> = {
  columns: ['Files', 'Recall'],
  judge: ({ label = '' }, { prediction, probability = 1 }) => ({
    tally: [label, String(prediction)],
    error: label === String(prediction) ? 0 : probability,
    caption: `True: ${label}. Predicted: ${prediction}, with ${formatPercent(probability, 0)}.`,
  }),
  sum(pairs) {
    const hits = new Map<string, number[]>()
    for (const [truth, predicted] of pairs) hits.getOrInsertComputed(truth, () => []).push(Number(truth === predicted))
    const own = Array.from(hits, ([name, list]) => ({ name, count: list.length, score: meanOf(list) }))
    const scores = [
      higher('accuracy', meanOf([...hits.values()].flat()), 'the share of right predictions'),
      higher('balancedAccuracy', meanOf(own.map(({ score }) => score)), 'every class counts equally'),
    ]
    return { scores, classes: own }
  },
}

const values: Judge<number> = {
  judge({ label }, { prediction }) {
    const error = Math.abs(Number(prediction) - Number(label))
    return { tally: error, error, caption: `True: ${label}. Predicted: ${formatNumber(Number(prediction), 4)}.` }
  },
  sum: (errors) => ({
    scores: [
      lower('rmse', Math.sqrt(meanOf(errors.map((error) => error ** 2))), 'the root of the mean squared error'),
      lower('mae', meanOf(errors), 'the mean absolute error'),
    ],
  }),
}

const text: Judge<TextErrors> = {
  judge({ label = '' }, { prediction }) {
    const truth = spokenText(label)
    const tally = textErrors(truth, String(prediction))
    return { tally, error: tally.letterErrors / Math.max(1, tally.letters), caption: `True: “${truth}”. Predicted: “${prediction}”.` }
  },
  sum(tallies) {
    const total = (name: keyof TextErrors): number => sumOf(tallies.map((tally) => tally[name]))
    const scores = [
      lower('wordErrorRate', total('wordErrors') / total('words'), 'wrong, missing and extra words per true word'),
      lower('characterErrorRate', total('letterErrors') / total('letters'), 'the same for letters'),
    ]
    return { scores }
  },
}

/** The pixels of each class: those that are right, those that are predicted, and the true ones. */
type PixelCounts = Readonly<Record<'right' | 'predicted' | 'actual', number[]>>

function countPixels(truth: Int32Array, { classes, runs }: Mask): PixelCounts {
  const [right, predicted, actual] = [0, 1, 2].map(() => classes.map(() => 0))
  for (let run = 0, at = 0; run < runs.length; run += 2) {
    const found = runs[run]
    for (const end = at + runs[run + 1]; at < end;) {
      const own = truth[at]
      const pixels = runEnd(truth, at, end) - at
      at += pixels
      if (own < 0) continue
      actual[own] += pixels
      predicted[found] += pixels
      if (own === found) right[own] += pixels
    }
  }
  return { right, predicted, actual }
}

const mask: Judge<PixelCounts> = {
  columns: ['Pixels', 'IoU'],
  async judge(example, prediction, extent, target) {
    const tally = countPixels(await trueClasses(example, target, extent), prediction.mask!)
    const [{ value }] = mask.sum([tally], target).scores
    return { tally, error: 1 - value || 0, caption: `Mean IoU ${formatNumber(value)}.` }
  },
  sum(tallies, target) {
    const [right, predicted, actual] = (['right', 'predicted', 'actual'] as const).map((name) =>
      target.classes.map((_, at) => sumOf(tallies.map((tally) => tally[name][at]))),
    )
    const all = target.classes.map((name, at) => ({ name, count: actual[at], score: right[at] / (predicted[at] + actual[at] - right[at]) }))
    const own = all.filter(({ score }) => !Number.isNaN(score))
    const scores = [
      higher('meanIou', meanOf(own.map(({ score }) => score)), 'the overlap of true and predicted areas, from 0 to 1'),
      higher('pixelAccuracy', sumOf(right) / sumOf(actual), 'the share of right pixels'),
    ]
    return { scores, classes: own }
  },
}

const boxes: Judge<BoxMatches> = {
  columns: ['Boxes', 'AP at IoU 0.5'],
  judge(example, prediction, extent) {
    const tally = matchBoxes(trueBoxes(example, extent), prediction.boxes!)
    const shown = tally.matches.filter(({ score, ignored }) => score >= usualMinScore && !(ignored & 1))
    const [right, { length }] = [shown.filter((match) => match.right & 1).length, tally.truths]
    const caption = `Found ${right} of ${counted(length, 'object')}, and ${shown.length - right} more.`
    return { tally, error: 1 - (2 * right) / (shown.length + length) || 0, caption }
  },
  sum(tallies) {
    const own = averagePrecisions(tallies)
    const scores = [
      higher('meanAp50', meanOf(own.map(({ ap50 }) => ap50)), 'the average precision, from 0 to 1'),
      higher('meanAp', meanOf(own.map(({ ap }) => ap)), 'the same with stricter overlaps, as in COCO'),
    ]
    return { scores, classes: own.map(({ name, count, ap50 }) => ({ name, count, score: ap50 })) }
  },
}

export const judges: Readonly<Record<TargetName, Judge<unknown>>> = { classes, values, text, mask, boxes }
