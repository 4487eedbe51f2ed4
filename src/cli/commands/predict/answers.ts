import type { CsvCells } from '../../../data/cell-text.ts'
import { ConfigError } from '../../../base/errors.ts'
import { type Answers, probabilitiesAt, valuesAt } from '../../../nn/inference/prediction.ts'
import type { KeptRow } from './kept-columns.ts'

/**
 * The prediction for one row: the most likely classes with their probabilities, the output values, or generated text. `kept` has the
 * columns of `--keep`.
 */
export type Answer = { readonly kept?: KeptRow } & (
  | { readonly classes: readonly { readonly class: number | string; readonly probability?: number }[] }
  | { readonly values: readonly number[] }
  | { readonly text: string }
)

/** Converts a block to its `top` most likely classes or its values, row by row. Ties go to the first class. */
export function answersOf(answers: Answers, top: number): Answer[] {
  const { classes, scores } = answers
  return Array.from({ length: answers.rows }, (_, row): Answer => {
    if (!classes) return { values: valuesAt(answers, row) }
    if (!scores) return { classes: [{ class: classes[answers.values[row]!]! }] }
    const shares = probabilitiesAt(answers, row)
    const order = shares.map((_, k) => k).sort((a, b) => shares[b]! - shares[a]! || a - b)
    return { classes: order.slice(0, top).map((k) => ({ class: classes[k]!, probability: shares[k]! })) }
  })
}

/** @throws {ConfigError} if a classifier has fewer classes than `--top` asks for */
export function requireTop(top: number, classes: Answers['classes'] = []): void {
  if (classes.length > 0 && top > classes.length)
    throw new ConfigError(`predict: --top is larger than the number of classes — expected --top up to ${classes.length}, got ${top}`)
}

/** Formats a prediction as one CSV line, such as `7,0.998231` or `0.25,-1.5`. */
export function answerText(answer: Answer, cells: CsvCells, keptCells: CsvCells): string {
  return [...Object.values(answer.kept ?? {}).map(keptCells.text), ...cellsOf(answer, cells)].join(',')
}

function cellsOf(answer: Answer, cells: CsvCells): readonly (number | string)[] {
  if ('values' in answer) return answer.values
  // Without quotes, readers would skip an empty text as a blank line, and trim the spaces around a text.
  if ('text' in answer) return [cells.text(answer.text).replace(/^(?!").*/s, '"$&"')]
  return answer.classes.flatMap(({ class: k, probability }) => [
    cells.text(k),
    ...(probability === undefined ? [] : [Number(probability.toPrecision(6))]),
  ])
}

/** Names of the columns of {@link answerText}. */
export function answerColumns(answer: Answer, cells: CsvCells): string {
  return [...Object.keys(answer.kept ?? {}).map(cells.text), ...columnsOf(answer)].join(',')
}

function columnsOf(answer: Answer): readonly string[] {
  if ('values' in answer) return answer.values.map((_, k) => (answer.values.length === 1 ? 'value' : `value${k}`))
  if ('text' in answer) return ['continuation']
  return answer.classes.map(({ probability }, k) => {
    const place = k === 0 ? '' : k + 1
    return probability === undefined ? `class${place}` : `class${place},probability${place}`
  })
}
