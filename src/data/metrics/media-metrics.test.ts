import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import { averagePrecisions, matchBoxes } from './box-precision.ts'
import { type TextErrors, textErrors } from './word-errors.ts'

const { texts, boxes } = JSON.parse(readFileSync(new URL('../../../tests/golden/media.json', import.meta.url), 'utf8'))

it('has the error rates of jiwer', () => {
  const counts = upTo(20).map((row) => textErrors(texts.truths[row], texts.predictions[row]))
  const total = (name: keyof TextErrors) => sumOf(counts.map((each) => each[name]))
  expect([total('wordErrors') / total('words'), total('letterErrors') / total('letters')]).toEqual([texts.wer, texts.cer])
})

it('has the average precision of pycocotools, with crowds, equal scores and empty images', () => {
  const boxesOf = (rows: number[][], image: number) =>
    rows.filter(([id]) => id === image).map(([, kind, x, y, width, height, score]) => ({ class: String(kind), x, y, width, height, score }))
  const truthsOf = (image: number) => boxesOf(boxes.truths, image).map((box) => ({ ...box, isCrowd: box.score === 1 }))
  const classes = averagePrecisions(upTo(16).map((image) => matchBoxes(truthsOf(image), boxesOf(boxes.found, image))))
  for (const name of ['ap', 'ap50'] as const) expect(sumOf(classes.map((each) => each[name])) / classes.length).toBeCloseTo(boxes[name], 12)
})
