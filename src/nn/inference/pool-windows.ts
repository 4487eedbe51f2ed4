/** A text that is longer than the input of an encoder is read in windows. Its embedding is their mean. */
import type { Model } from '../model.ts'
import type { TextJSON } from '../onnx/metadata.ts'
import { DataError } from '../../base/errors.ts'
import type { ModelTable } from './model-rows.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { inputTexts, paddedRows } from '../pretrained/text-rows.ts'
import { isOfHead } from '../adapt.ts'
import { outputNamed } from '../graph/graph.ts'
import { stepsOf } from '../shorten.ts'
import { tokenizerOf } from '../pretrained/tokenizer.ts'
import type { Predictions } from '../predictor.ts'

/** A longer text is refused. Its mean would say little, and its cost would have no bound. */
const mostWindows = 64

/** Whether a model returns one embedding for each text. */
export function embedsTexts({ graph, parameters }: Model, { text, classes }: ModelTable): boolean {
  const { shape } = outputNamed(graph, 'output')
  // The head of an imported ONNX file can have any name.
  const hasHead = classes !== undefined || shape[1] === 1 || parameters.some(({ name }) => isOfHead(name))
  return text !== undefined && shape.length === 2 && shape[0] === 'batch' && !hasHead
}

/** @param embed - Predicts padded rows of tokens @throws {DataError} naming a text that is too long */
export async function poolWindows(
  model: Model,
  text: TextJSON,
  rows: unknown,
  embed: (tokens: Int32Array) => Promise<Predictions>,
): Promise<Predictions> {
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
  let next = 0
  for (const [row, own] of windows.entries()) {
    const vectors = own.map(() => all.values.subarray(width * next, width * ++next))
    values.set(
      own.length === 1
        ? vectors[0]!
        : meanOf(
            vectors,
            own.map(({ length }) => length),
          ),
      row * width,
    )
  }
  return { shape: [windows.length, width], values }
}

/** The mean has the mean length of the vectors, so that those of length 1 give another such one. */
function meanOf(vectors: readonly Float32Array[], weights: readonly number[]): Float32Array {
  const sum = vectors[0]!.map((_, at) => vectors.reduce((total, vector, i) => total + weights[i]! * vector[at]!, 0))
  const length = vectors.reduce((total, vector) => total + Math.hypot(...vector), 0) / vectors.length
  const scale = length / (Math.hypot(...sum) || 1)
  return sum.map((value) => value * scale)
}

/** Sets or removes `readsWhole`. */
export function readingWhole(table: ModelTable, isWhole: boolean): ModelTable {
  if (!table.text) return table
  const { readsWhole: _, ...text } = table.text
  return { ...table, text: isWhole ? { ...text, readsWhole: true } : text }
}
