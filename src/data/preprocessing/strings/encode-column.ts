/** Applies a fitted `StringEncoder`. If the column has few different texts, each is encoded only once. */
import { gramLanes, numLanes } from '../../../base/kernels/gram-lanes.ts'
import type { OutOfFold } from '../cross-fitting.ts'
import { remembered } from '../remembered.ts'
import type { Column } from '../table.ts'
import { textsOf } from '../terms.ts'
import { emptyTexts, type Grams, gramsAt, gramsOf, project, projectAll, type Projection, weightsOf } from './grams.ts'
import { withTexts } from '../../splits/kept-texts.ts'

/** For each output column, the weights of each fold. */
type Weights = OutOfFold['ofFolds']

/** The encodings of a column are kept if they are at most this many numbers, and if a block has enough rows to pay for the room. */
const [mostKept, fewestRows] = [2 ** 21, 64]

/** The texts of the rows in order of appearance, and the position of each row's text. A missing value is an empty text. */
export function distinctTexts(given: Column): { readonly texts: readonly string[]; readonly places: Int32Array } {
  const column = withTexts(given)
  const { values } = column
  const words = values.every(Number.isNaN) ? [] : textsOf('StringEncoder', column)
  const [empty, found] = [new Set(emptyTexts(column)), new Map<string, number>()]
  const places = new Int32Array(values.length)
  for (let row = 0; row < values.length; row++) {
    const code = values[row]
    const text = Number.isNaN(code) || empty.has(words[code]) ? '' : words[code]
    places[row] = found.get(text) ?? found.set(text, found.size).size - 1
  }
  return { texts: [...found.keys()], places }
}

/** Like {@link distinctTexts}, but a text may repeat. If most rows have their own text, finding the repeats would cost more than it saves. */
function listedTexts(given: Column): ReturnType<typeof distinctTexts> {
  const column = withTexts(given)
  const { words, values } = column
  if (!words || words.length > values.length) return distinctTexts(column)
  const empty = emptyTexts(column)
  const longest = Math.max(...empty.map(({ length }) => length))
  const texts = [...words.map((word) => (word.length <= longest && empty.includes(word) ? '' : word)), '']
  const places = new Int32Array(values.length)
  for (let row = 0; row < values.length; row++) places[row] = Number.isNaN(values[row]) ? words.length : values[row]
  return { texts, places }
}

function encodeRows(column: Column, fact: Projection, weights: Weights, folds?: ArrayLike<number>): Float64Array[] {
  const { texts, places } = listedTexts(column)
  const grams = gramsOf(texts, fact)
  // A text that few rows share is not needed in the models of all folds.
  if (folds && weights.length * places.length < 2 * texts.length)
    return weights.map((ofFolds) => new Float64Array(places.length).map((_, row) => project(grams, places[row], ofFolds[folds[row]])))
  const models = [...new Set(weights.flat())]
  const projected = projectMany(grams, models)
  return weights.map((ofFolds) => {
    const [values, ofTexts] = [new Float64Array(places.length), ofFolds.map((own) => projected[models.indexOf(own)])]
    for (let row = 0; row < values.length; row++) values[row] = ofTexts[folds ? folds[row] : 0][places[row]]
    return values
  })
}

/** The value of each text in each model. The kernel must first load the weights, which pays only for many texts. */
export function projectMany(rows: Grams, models: readonly Float64Array[]): Float64Array[] {
  const [{ scales }, numGrams] = [rows, models[0]?.length]
  if (models.length < 2 || rows.grams.length < 2 * numGrams) return models.map((own) => projectAll(rows, own))
  const [lanes, results] = [gramLanes(), models.map(() => new Float64Array(scales.length))]
  for (let first = 0; first < models.length; first += numLanes) {
    const some = models.slice(first, first + numLanes)
    lanes.load(some, numGrams)
    for (let text = 0; text < scales.length; text++) {
      lanes.sum(gramsAt(rows, text))
      for (let lane = 0; lane < some.length; lane++) results[first + lane][text] = lanes.values[lane] * scales[text]
    }
  }
  return results
}

/** The slot of a text is `(code + 1) · folds + fold`. A missing value has the code −1. */
const keptFor = remembered((weights: Weights) =>
  remembered((words: readonly string[]) => {
    const slots = (words.length + 1) * weights[0].length
    return { isKnown: new Uint8Array(slots), outputs: weights.map(() => new Float64Array(slots)) }
  }),
)

/** The values of each output column. */
export function encodeColumn(column: Column, fact: Projection, training?: OutOfFold): Float64Array[] {
  const { words, values } = column
  const [weights, folds] = [training?.ofFolds ?? weightsOf(fact), training?.folds]
  const numFolds = weights[0].length
  const numSlots = ((words?.length ?? 0) + 1) * numFolds
  const kept = words?.length && values.length >= fewestRows && numSlots * weights.length <= mostKept ? keptFor(weights)(words) : undefined
  // A reader may have added words since the last block.
  if (kept?.isKnown.length !== numSlots) return encodeRows(column, fact, weights, folds)
  const { isKnown, outputs } = kept
  const slots = slotsOf(values, numFolds, folds)
  const fresh = markFresh(slots, isKnown)
  if (fresh.length > 0) {
    const codes = new Float64Array(fresh.map((row) => values[row]))
    const encoded = encodeRows({ ...column, values: codes }, fact, weights, folds && fresh.map((row) => folds[row]))
    for (const [at, own] of encoded.entries()) for (let i = 0; i < own.length; i++) outputs[at][slots[fresh[i]]] = own[i]
  }
  return outputs.map((ofSlots) => valuesAt(ofSlots, slots))
}

function slotsOf(codes: Float64Array, numFolds: number, folds: ArrayLike<number> | undefined): Int32Array {
  const slots = new Int32Array(codes.length)
  for (let row = 0; row < codes.length; row++) slots[row] = ((codes[row] + 1) | 0) * numFolds + (folds ? folds[row] : 0)
  return slots
}

/** Marks the slots as known, and returns the first row of each new one. */
function markFresh(slots: Int32Array, isKnown: Uint8Array): number[] {
  const fresh: number[] = []
  for (let row = 0; row < slots.length; row++) {
    if (isKnown[slots[row]] === 1) continue
    fresh.push(row)
    isKnown[slots[row]] = 1
  }
  return fresh
}

function valuesAt(ofSlots: Float64Array, slots: Int32Array): Float64Array {
  const own = new Float64Array(slots.length)
  for (let row = 0; row < own.length; row++) own[row] = ofSlots[slots[row]]
  return own
}
