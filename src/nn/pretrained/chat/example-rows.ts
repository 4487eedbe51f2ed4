/**
 * Lays out prompts and answers as the rows of a model. Only the tokens of answers are targets.
 *
 *     a decoder     input    two plus two ?    four         with an encoder    a dog <end> <pad> … │ <start> ein  Hund
 *                   target   −1  −1   −1  four <end>                                                 ein     Hund <end>
 */
import { DataError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { counted } from '../../../base/text/format.ts'
import { warn } from '../../../base/warn.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { makeDataset } from '../../../data/make-dataset.ts'
import { outputNamed, perSample } from '../../graph/graph.ts'
import type { Model } from '../../model.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import { stepsOf } from '../../shorten.ts'
import { paddedRows, textOrder, tokensOf } from '../text-rows.ts'
import { tokenizerOf } from '../tokenizer.ts'
import { type Example, exampleTokens, hasMessages, type MarkedTokens, noAnswer } from './example-tokens.ts'

/** A row without the padding at its end. */
export interface TokenRow {
  readonly input: readonly number[]
  readonly target: readonly number[]
  readonly isCut?: boolean
  readonly losesAnswer?: boolean
}

/** The number of positions at which a model predicts a token. */
export const answerSteps = ({ graph }: Model): number => perSample(outputNamed(graph, 'output').shape[0]!)

/** The number of tokens that the encoder of a model reads, or 0 if it has none. */
export const sourceSteps = (model: Model): number => stepsOf(model) - answerSteps(model)

/** The rows for learning whole texts. The model reads one more token, which is the target of the last one. */
export function runningRows(model: Model, text: TextJSON, texts: readonly string[]): TokenRow[] {
  // The padding of a language model is its token for the end of a text.
  return tokensOf(texts, text, stepsOf(model) + 1).map((input) => ({ input, target: input.map((_, at) => input[at + 1] ?? text.padding) }))
}

/** Warns of rows that are cut. @param name - That of the table @throws {DataError} naming a row that cannot be used */
export function exampleRows(model: Model, text: TextJSON, examples: readonly Example[], name: string): TokenRow[] {
  const steps = answerSteps(model)
  const rows = examples.map((example, row) => {
    if (example.answer?.trim() === '') throw noAnswer('an empty text', row)
    return text.source ? pairRow(model, text, example, row) : continuedRow(exampleTokens(text, example, row, steps), steps)
  })
  const row = text.readsWhole ? rows.findIndex(({ losesAnswer }) => losesAnswer) : -1
  if (row >= 0) {
    const choices = `raise --max-tokens if the model allows it, or cut such rows with --max-tokens ${steps}`
    throw new DataError(faultText(`${name}: the answer in row ${row} would lose its end`, `at most ${steps} tokens`, 'more', choices), {
      row,
    })
  }
  const { length } = rows.filter(({ isCut }) => isCut)
  const fix = 'raise --max-tokens if the model allows it, or shorten the texts'
  if (length > 0) warn(`${name}: the model reads only a part of ${counted(length, 'long row')} of ${rows.length} (${fix})`)
  return rows
}

/** A long row loses the start of its prompt, until the answers have half of the positions. Then it loses its end. */
function continuedRow({ tokens, counts }: MarkedTokens, steps: number): TokenRow {
  const excess = tokens.length - 1 - steps
  const skipped = Math.max(0, Math.min(excess, counts.indexOf(true) - Math.ceil(steps / 2)))
  // The first token stays, because many models need their start token.
  const kept = [tokens[0]!, ...tokens.slice(1 + skipped, 1 + skipped + steps)]
  const target = kept.slice(1).map((token, at) => (counts[1 + skipped + at] ? token : -1))
  return { input: kept.slice(0, -1), target, isCut: excess > 0, losesAnswer: excess > skipped }
}

function pairRow(model: Model, text: TextJSON, example: Example, row: number): TokenRow {
  const { input, isCut } = sourceRow(model, text, example, row)
  const answer = [...tokenizerOf(text).ids(example.answer ?? ''), text.end!]
  const target = answer.slice(0, answerSteps(model))
  return { input: [...input, ...target.slice(0, -1)], target, isCut: isCut || target.length < answer.length }
}

/** For a model with an encoder: the padded prompt, and the first token of the decoder. @param most - The most tokens of the prompt */
export function sourceRow(model: Model, text: TextJSON, example: Example, row: number, most = Number.POSITIVE_INFINITY) {
  if (hasMessages(example, row)) {
    const what = `text: ${model.name} reads no conversations`
    throw new DataError(faultText(what, 'plain texts', `messages in row ${row}`, 'use a language model with a chat template'), { row })
  }
  const { start, tokenizer: json = text.tokenizer } = text.source!
  const tokenizer = tokenizerOf({ ...text, tokenizer: json })
  const steps = sourceSteps(model)
  const whole = tokenizer.encode(example.prompt, Math.min(most, steps + 1))
  const isCut = whole.length > steps
  const tokens = isCut ? tokenizer.encode(example.prompt, steps) : whole
  return { input: [...paddedRows([tokens], steps, text.padding), start], isCut }
}

/** The rows as a dataset for this model, which may be a shortened one. */
export function tokenDataset(model: Model, text: TextJSON, rows: readonly TokenRow[], name: string, test?: Dataset): Dataset {
  const tensor = (part: 'input' | 'target', width: number, filler: number) => {
    const lists = rows.map((row) => row[part].slice(0, width))
    return { dtype: 'int32', shape: [rows.length, width], values: paddedRows(lists, width, filler) } as const
  }
  const [features, target] = [tensor('input', stepsOf(model), text.padding), tensor('target', answerSteps(model), -1)]
  return makeDataset({ name, features, target, order: text.source ? undefined : textOrder(text), test })
}
