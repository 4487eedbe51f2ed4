/** A text that is longer than the input of an encoder is read in windows. Its embedding or its scores are their mean. */
import type { Model } from '../model.ts'
import { DataError } from '../../base/errors.ts'
import { type ModelTable, rowForm } from './model-rows.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { inputTexts, paddedRows } from '../pretrained/text-rows.ts'
import { sumOf } from '../../base/sums.ts'
import { isOfHead } from '../adapt.ts'
import { outputNamed } from '../graph/graph.ts'
import { stepsOf } from '../shorten.ts'
import { tokenizerOf } from '../pretrained/tokenizer.ts'
import type { Predictions } from '../predictor.ts'

/** A longer text is refused. Its mean would say little, and its cost would have no bound. */
const mostWindows = 64

/** Whether a model returns one vector for each text, instead of one for each token. */
export function sumsUpTexts({ graph }: Model, { text }: ModelTable): boolean {
  const { shape } = outputNamed(graph, 'output')
  return text !== undefined && shape.length === 2 && shape[0] === 'batch'
}

/** Whether a model returns one embedding for each text. */
export function embedsTexts(model: Model, table: ModelTable): boolean {
  const { shape } = outputNamed(model.graph, 'output')
  // The head of an imported ONNX file can have any name.
  const hasHead = table.classes !== undefined || shape[1] === 1 || model.parameters.some(({ name }) => isOfHead(name))
  return sumsUpTexts(model, table) && !hasHead
}

/** @param embed - Predicts padded rows of tokens @throws {DataError} naming a text that is too long */
export async function poolWindows(
  model: Model,
  table: ModelTable,
  rows: unknown,
  embed: (tokens: Int32Array) => Promise<Predictions>,
): Promise<Predictions> {
  const text = table.text!
  const steps = stepsOf(model)
  const tokenizer = tokenizerOf(text)
  const known = new Map<string, number[][]>()
  const windows = inputTexts(rows, text).map((each, row) => {
    const own = known.getOrInsertComputed(each, () => tokenizer.windows((text.prompt ?? '') + each, steps, mostWindows + 1))
    if (own.length <= mostWindows) return own
    const expected = `at most ${mostWindows} windows of ${steps} tokens`
    throw new DataError(
      faultText(`predict: the text in row ${row} is too long`, expected, 'more', `shorten it, or cut all texts with maxTokens ${steps}`),
      { row },
    )
  })
  const all = await embed(paddedRows(windows.flat(), steps, text.padding))
  if (all.shape[0] === windows.length) return all
  const width = all.shape[1]!
  const values = new Float32Array(windows.length * width)
  const isEmbedding = embedsTexts(model, table)
  let next = 0
  for (const [row, own] of windows.entries()) {
    const vectors = own.map(() => all.values.subarray(width * next, width * ++next))
    const lengths = own.map(({ length }) => length)
    const mean = own.length === 1 ? vectors[0]! : meanOf(vectors, lengths)
    values.set(isEmbedding && own.length > 1 ? withLengthOf(vectors, mean) : mean, row * width)
  }
  return rowForm(model, table).answer({ shape: [windows.length, width], values })
}

function meanOf(vectors: readonly Float32Array[], weights: readonly number[]): Float32Array {
  const total = sumOf(weights)
  return vectors[0]!.map((_, at) => sumOf(vectors.map((vector, i) => weights[i]! * vector[at]!)) / total)
}

/** Scales a vector to the mean length of others, so that embeddings of length 1 give another such one. */
function withLengthOf(others: readonly Float32Array[], vector: Float32Array): Float32Array {
  const length = sumOf(others.map((other) => Math.hypot(...other))) / others.length
  const scale = length / (Math.hypot(...vector) || 1)
  return vector.map((value) => value * scale)
}

/** Sets or removes `readsWhole`. */
export function readingWhole(table: ModelTable, isWhole: boolean): ModelTable {
  if (!table.text) return table
  const { readsWhole: _, ...text } = table.text
  return { ...table, text: isWhole ? { ...text, readsWhole: true } : text }
}
