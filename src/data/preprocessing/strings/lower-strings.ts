import type { OnnxBuilder } from '../../../base/files/onnx.ts'
import { lowerTokens, spellingsInGraph } from '../lower-terms.ts'
import { elementKinds } from '../rule.ts'
import type { ColumnInfo } from '../table.ts'
import { analyzers, emptyTexts, gramsOf, project, weightsOf, hashFactor, numHashes, type Projection, tokenIds } from './grams.ts'

/** Adds the nodes of {@link encodeTexts} for one text column, `[batch, 1]`. The result is float32 `[batch, outputs]`. */
export function lowerStrings(onnx: OnnxBuilder, x: string, column: ColumnInfo, fact: Projection): string {
  const { emit } = onnx
  const { hashes, outputs } = fact
  const { pattern, longest } = analyzers[fact.analyzer]
  const integers = (...values: number[]): string => onnx.constant(values, [values.length], 'int64')
  const lookUp = (texts: string, known: ReadonlyMap<string, number>, other: number): string =>
    emit(
      'LabelEncoder',
      [texts],
      { keys_strings: [...known.keys()], values_int64s: [...known.values()], default_int64: other },
      'ai.onnx.ml',
    )

  const known = new Map(
    fact.tokens.flatMap((token, at) => spellingsInGraph(token, true).map((form) => [form, tokenIds.first + at] as const)),
  )
  known.set('\u0000', tokenIds.padding).set('\u0002', tokenIds.start).set('\u0003', tokenIds.end)
  let ids = lookUp(lowerTokens(onnx, x, pattern, { lowercase: true, mark: 1 }), known, tokenIds.unknown)
  const length = emit('ReduceSum', [emit('Cast', [emit('Sign', [ids])], { to: elementKinds.float32 }), integers(1)])

  const byHash = Float32Array.from(hashes.flatMap((_, place) => outputs.map(({ weights }) => weights[place])))
  const weights = onnx.stored(byHash, [hashes.length, outputs.length])
  const grams: string[] = []
  for (let hash = integers(0); grams.length < longest;) {
    hash = emit('Mod', [emit('Mul', [emit('Add', [hash, ids]), integers(hashFactor)]), integers(numHashes)])
    grams.push(emit('Where', [emit('Equal', [ids, integers(tokenIds.padding)]), integers(-1), hash]))
    // Move the tokens to the left, so that each n-gram gets its next one.
    ids = emit('Pad', [ids, integers(0, -1, 0, 1)])
  }
  const byPlace = { keys_int64s: hashes, values_int64s: [...hashes.keys()], default_int64: 0 }
  const places = emit('LabelEncoder', [emit('Concat', grams, { axis: 1 })], byPlace, 'ai.onnx.ml')
  const sums = emit('ReduceSum', [emit('Gather', [weights, places]), integers(1)], { keepdims: 0 })

  const isMissing = emit('Equal', [lookUp(x, new Map(emptyTexts(column).map((text) => [text, 1])), 0), integers(1)])
  // If no text of a batch has a token, the Tokenizer also leaves out the start and the end.
  const isEmpty = emit('Or', [isMissing, emit('Equal', [length, onnx.constant([0], [1], 'float32')])])
  const ofEmpty = weightsOf(fact).map(([weights]) => project(gramsOf([''], fact), 0, weights))
  return emit('Where', [isEmpty, onnx.constant(ofEmpty, [1, outputs.length], 'float32'), emit('Div', [sums, emit('Sqrt', [length])])])
}
