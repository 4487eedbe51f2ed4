import { probabilitiesOf, type Scores } from '../../../nn/scores.ts'
import type { KeptRow } from './kept-columns.ts'

/** What is said of one row: the most likely classes with their probabilities, or the values of the model; and by what the row is known again. */
export type Answer = { readonly kept?: KeptRow } & (
  | { readonly classes: readonly { readonly class: number | string; readonly probability?: number }[] }
  | { readonly values: readonly number[] }
)

/** The `top` most likely classes of a row of scores, by their names where they have some; of equal ones the first. */
export function mostLikely(row: ArrayLike<number>, scores: Scores, top: number, names?: readonly (number | string)[]): Answer {
  const probabilities = probabilitiesOf(row, scores)
  const order = probabilities.map((_, k) => k).sort((a, b) => (probabilities[b] as number) - (probabilities[a] as number) || a - b)
  return { classes: order.slice(0, top).map((k) => ({ class: names?.[k] ?? k, probability: probabilities[k] as number })) }
}

/** `7,0.998231`, or `0.25,-1.5`: one line of text. */
export function answerText(answer: Answer): string {
  const cells =
    'values' in answer
      ? answer.values
      : answer.classes.flatMap(({ class: k, probability }) => [
          cellText(k),
          ...(probability === undefined ? [] : [Number(probability.toPrecision(6))]),
        ])
  return [...Object.values(answer.kept ?? {}).map(cellText), ...cells].join(',')
}

/** What a spreadsheet would compute: a sign with something behind it that is no number. Signs alone, such as the classes + and -, are text anyway. */
const formula = /^[=+\-@\t\r].*[\p{L}\p{N}]/su

/** A class as a cell of a table. An apostrophe keeps a spreadsheet from computing it. */
export function cellText(name: number | string): string {
  const text = typeof name === 'string' && formula.test(name) && !Number.isFinite(Number(name)) ? `'${name}` : String(name)
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}

/** Names of the columns of {@link answerText}. */
export function answerColumns(answer: Answer): string {
  const cells =
    'values' in answer
      ? answer.values.map((_, k) => (answer.values.length === 1 ? 'value' : `value${k}`))
      : answer.classes.map(({ probability }, k) => {
          const place = k === 0 ? '' : k + 1
          return probability === undefined ? `class${place}` : `class${place},probability${place}`
        })
  return [...Object.keys(answer.kept ?? {}).map(cellText), ...cells].join(',')
}

/** The values of a row, each as the shortest decimal number (of six digits or more) that is this float32: nine digits tell all of them apart. */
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
