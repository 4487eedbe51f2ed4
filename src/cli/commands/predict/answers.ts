import { cellText } from '../../../data/cell-text.ts'
import { probabilitiesOf, type Scores } from '../../../nn/scores.ts'
import type { KeptRow } from './kept-columns.ts'

export { cellText }

/**
 * The prediction for one row: the most likely classes with their probabilities, the output values, or generated text. `kept` has the
 * columns of `--keep`.
 */
export type Answer = { readonly kept?: KeptRow } & (
  | { readonly classes: readonly { readonly class: number | string; readonly probability?: number }[] }
  | { readonly values: readonly number[] }
  | { readonly text: string }
)

/** The `top` most likely classes for a row of scores, by name if there are names. Ties go to the first class. */
export function mostLikely(row: ArrayLike<number>, scores: Scores, top: number, names?: readonly (number | string)[]): Answer {
  const probabilities = probabilitiesOf(row, scores)
  const order = probabilities.map((_, k) => k).sort((a, b) => (probabilities[b] as number) - (probabilities[a] as number) || a - b)
  return { classes: order.slice(0, top).map((k) => ({ class: names?.[k] ?? k, probability: probabilities[k] as number })) }
}

/** Formats a prediction as one CSV line, such as `7,0.998231` or `0.25,-1.5`. */
export function answerText(answer: Answer): string {
  return [...Object.values(answer.kept ?? {}).map(cellText), ...cellsOf(answer)].join(',')
}

function cellsOf(answer: Answer): readonly (number | string)[] {
  if ('values' in answer) return answer.values
  // Without quotes, readers would skip an empty text as a blank line, and trim the spaces around a text.
  if ('text' in answer) return [cellText(answer.text).replace(/^(?!").*/s, '"$&"')]
  return answer.classes.flatMap(({ class: k, probability }) => [
    cellText(k),
    ...(probability === undefined ? [] : [Number(probability.toPrecision(6))]),
  ])
}

/** Names of the columns of {@link answerText}. */
export function answerColumns(answer: Answer): string {
  return [...Object.keys(answer.kept ?? {}).map(cellText), ...columnsOf(answer)].join(',')
}

function columnsOf(answer: Answer): readonly string[] {
  if ('values' in answer) return answer.values.map((_, k) => (answer.values.length === 1 ? 'value' : `value${k}`))
  if ('text' in answer) return ['continuation']
  return answer.classes.map(({ probability }, k) => {
    const place = k === 0 ? '' : k + 1
    return probability === undefined ? `class${place}` : `class${place},probability${place}`
  })
}

/** Rounds each value to the shortest decimal, of 6 to 9 digits, that converts back to the same float32. */
export function valuesOf(row: Float32Array | Float64Array): Answer {
  return { values: Array.from(row, shortest) }
}

function shortest(value: number): number {
  for (let digits = 6; digits < 9; digits++) {
    const rounded = Number(value.toPrecision(digits))
    if (Math.fround(rounded) === value) return rounded
  }
  return Number(value.toPrecision(9))
}
