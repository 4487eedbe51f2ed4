/** Prepares a training run on texts: the rows become tokens, and the model is shortened to the longest text. */
import { faultText, listed } from '../../base/text/fault-text.ts'
import type { RowRules } from '../../data/row-rules.ts'
import { sampleRows } from '../../data/text-column.ts'
import type { Dataset } from '../../data/dataset.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { takeOf } from '../../data/rows/take.ts'
import { roundedLength } from '../../data/text-length.ts'
import { ConfigError } from '../../base/errors.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { Model } from '../../nn/model.ts'
import type { TextJSON } from '../../nn/onnx/metadata.ts'
import { canShorten, predictsTokens, shorten, stepsOf } from '../../nn/shorten.ts'
import { exampleRows, runningRows, tokenDataset, type TokenRow } from '../../nn/pretrained/chat/example-rows.ts'
import { hasMessages } from '../../nn/pretrained/chat/example-tokens.ts'
import { answeringText, columnsOfExamples, continuingText, examplesOf } from '../../nn/pretrained/chat/find-examples.ts'
import { inputTexts, paddedRows, textOrder, textsOf, tokensOf } from '../../nn/pretrained/text-rows.ts'
import { readingWhole } from '../../nn/inference/pool-windows.ts'
import { counted } from '../../base/text/format.ts'
import { note } from '../../base/warn.ts'
import { upTo } from '../../base/up-to.ts'
import type { PreparedSpec } from './preprocess.ts'

/** The datasets of a run. */
type Sets = Pick<PreparedSpec, 'data' | 'validation'>

/**
 * A language model learns the answers if the rows have some, and otherwise every next token. Any other target of the rows is ignored.
 * @returns the model and the datasets for the workers, and `text` with the columns that were read
 */
export function tokenise(
  given: TrainedModel,
  known: TextJSON,
  { data, validation }: Sets,
  rules: RowRules,
): Sets & { model: TrainedModel; text: TextJSON } {
  const { text, read } = readerFor(given.model, known, data, rules)
  const [ofData = [], ofTest = [], ofValidation = []] = [data, data.test, validation].map((rows) => rows && read(rows))
  const longest = [ofData, ofTest, ofValidation].flat().reduce((length, { input }) => Math.max(length, input.length), 0)
  const isFixed = text.source !== undefined || !canShorten(given.model)
  const model = isFixed ? given.model : shorten(given.model, Math.min(stepsOf(given.model), roundedLength(longest)))

  const isCut = !predictsTokens(model) && text.readsWhole && noteCuts(data, text, [ofData, ofTest], stepsOf(given.model))

  const datasetOf = (rows: Labels, tokens: readonly TokenRow[], test?: Dataset): Dataset => {
    const { name, target, targetName, classes } = rows
    if (predictsTokens(model)) return tokenDataset(model, text, tokens, name, test)
    const [inputs, steps] = [tokens.map(({ input }) => input), stepsOf(model)]
    const features = { dtype: 'int32', shape: [inputs.length, steps], values: paddedRows(inputs, steps, text.padding) } as const
    return makeDataset({ name, features, target, targetName, classes, order: textOrder(text), test })
  }
  return {
    model: new TrainedModel(model, given.values),
    data: datasetOf(data, ofData, data.test && datasetOf(...byLength(data.test, ofTest))),
    ...(validation && { validation: datasetOf(...byLength(validation, ofValidation)) }),
    text: isCut ? readingWhole({ text }, false).text! : text,
  }
}

/** A head that has learned the starts of long texts also answers from them, so that its score holds. @returns whether a text was cut */
function noteCuts(data: Dataset, text: TextJSON, tokens: readonly (readonly TokenRow[])[], steps: number): boolean {
  const full = [data, data.test].flatMap((rows, at) =>
    rows && tokens[at]!.some(({ input }) => input.length === steps)
      ? inputTexts(rows, text).filter((_, row) => tokens[at]![row]!.input.length === steps)
      : [],
  )
  const count = tokensOf(full, text, steps + 1).filter(({ length }) => length > steps).length
  if (count > 0)
    note(`${counted(count, 'text')} of ${data.name} had more than ${steps} tokens, so the model reads only that many of any text`)
  return count > 0
}

interface Reader {
  readonly text: TextJSON
  readonly read: (rows: Dataset) => TokenRow[]
}

/** Chooses the columns by the training rows. @throws {ConfigError} if they have nothing that the model can learn */
function readerFor(model: Model, known: TextJSON, data: Dataset, { findsAnswers, isLenient }: RowRules): Reader {
  const isLanguageModel = predictsTokens(model)
  const columns = isLanguageModel && findsAnswers ? columnsOfExamples(data, known) : undefined
  if (columns) {
    const text = answeringText(known, columns, examplesOf(data, columns).some(hasMessages))
    return { text, read: (rows) => exampleRows(model, text, examplesOf(rows, columns), rows.name) }
  }
  if (known.source)
    throw new ConfigError(`train: ${model.name} learns only pairs of texts — expected the columns prompt and completion (rename them)`)
  if (!isLanguageModel && data.target === undefined)
    throw new ConfigError(`train: ${data.name} has no target — expected a label or a value for every text (name its column with target)`)
  if (isLanguageModel && !isLenient && known.column === undefined) requireOneText(data)
  const { column } = textsOf(data, known.column)
  const text = continuingText(known, column)
  const textsIn = (rows: Dataset): readonly string[] => inputTexts(rows, text)
  if (isLanguageModel) return { text, read: (rows) => runningRows(model, text, textsIn(rows)) }
  return { text, read: (rows) => tokensOf(textsIn(rows), text, stepsOf(model)).map((input) => ({ input, target: [] })) }
}

/** Learning the longest of several texts would teach a model the prompts without their answers, or the rejected answers. */
function requireOneText(data: Dataset): void {
  const names = data.featureNames ?? []
  const hasSentences = (at: number): boolean =>
    data.categories?.[at]?.slice(0, sampleRows).some((text) => /\S\s+\S+\s+\S/.test(text)) === true
  const texts = names.filter((name, at) => hasSentences(at) || name === 'chosen' || name === 'rejected')
  if (texts.length < 2 || names.includes('text')) return
  const fix = `for pairs, add --text ${texts[0]} --target ${texts[1]} --task text; for running text, name one column with --text`
  throw new ConfigError(
    faultText(`train: ${data.name} has several columns of text`, 'prompt and completion, or messages', listed(texts), fix),
  )
}

type Labels = Pick<Dataset, 'name' | 'target' | 'targetName' | 'classes'>

/** Scored rows are read in their order. Sorting them only in small blocks gives every worker both short and long ones. */
function byLength({ name, target, classes }: Labels, tokens: readonly TokenRow[]): [Labels, TokenRow[]] {
  const blockOf = (row: number): number => Math.floor(row / 256)
  const order = upTo(tokens.length).sort((a, b) => blockOf(a) - blockOf(b) || tokens[a]!.input.length - tokens[b]!.input.length)
  return [{ name, ...(classes && { classes }), ...(target && { target: takeOf(target, order) }) }, order.map((row) => tokens[row]!)]
}
