import { ConfigError } from '../../base/errors.ts'
import { integerIn, kinds, oneOf } from '../../base/option-checks.ts'
import { permutation } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { type CrossFitOptions, type CrossFitted, crossFitOptions, endingsOf, type FoldedTarget } from './cross-fitting.ts'
import { outputOf, type TargetRule } from './cross-fitting.ts'
import { crossFitter, type Encoded } from './cross-fitter.ts'
import { learnValues } from './passes/learn-column.ts'
import type { Learning } from './passes/pass.ts'
import { distinctTexts, encodeColumn, projectMany } from './strings/encode-column.ts'
import { elementKinds, type LearnedColumn } from './rule.ts'
import { lowerKept } from './selection/keep-columns.ts'
import { ridgeFitter, singularWeights } from './strings/directions.ts'
import { commonHashes, commonTokens, hashGrams, type Projection, renumber } from './strings/grams.ts'
import { lowerStrings } from './strings/lower-strings.ts'
import type { Column } from './table.ts'
import { Transformer } from './transformer.ts'
import { sampledShare } from '../splits/kept-texts.ts'

/** Options of {@link StringEncoder}. */
export interface StringEncoderOptions extends CrossFitOptions {
  /** `char` reads sequences of characters, and `word` reads words and their pairs (default: `auto`, which uses words for long texts). */
  readonly analyzer?: 'auto' | 'char' | 'word'
  /** Number of columns that describe the texts without the target, up to 300 (default: 8 beside scores, and otherwise 30). */
  readonly nComponents?: number
  /** Maximum number of columns that estimate the target, up to 300. With 0, the target is not used (default: 16). */
  readonly maxScores?: number
  /** Whether to save no word that only one row or person has. It then counts as unknown (default: false). */
  readonly hideRare?: boolean
}

const kind = 'StringEncoder'
/** Texts with more characters than this on average are split into words. */
const longText = 50
const mostTokens = 100_000
/** If a column of a large table has more different texts than this, a sample of as many rows is used. */
const mostTexts = 200_000

const stringEncoding: TargetRule<StringEncoderOptions, Projection> = {
  kind,
  takesTexts: true,

  crossFit(given, options) {
    const { maxScores, nComponents } = options
    if (maxScores === 0 && nComponents === 0)
      throw new ConfigError(`${kind}: no column is left — expected nComponents or maxScores above 0, got 0 for both`)
    const withoutScores = (column: LearnedColumn) => fitComponents(column, options)
    if (nComponents !== 0 && (maxScores === 0 || !given.exists)) return withoutScores
    return crossFitter(given, options, {
      kind,
      share: ({ words = [], rows }) => sampledShare(words) ?? (words.length > mostTexts ? mostTexts / rows : 1),
      fit: (column, target) => fitColumn(column, target, options),
      unlabelled: nComponents === 0 ? undefined : withoutScores,
    })
  },

  apply: (column, fact, _, training) =>
    encodeColumn(column, fact, training).map((values, at) => ({ name: column.name + fact.outputs[at].ending, values, isScratch: true })),

  lower(x, { onnx, dtype, columns, facts }) {
    const each = facts.map((fact, at) => lowerStrings(onnx, lowerKept(onnx, x, [at]), columns[at], fact))
    return onnx.emit('Cast', [onnx.emit('Concat', each, { axis: 1 })], { to: elementKinds[dtype] })
  },
}

/** Fits a column without the target, so all its rows form one fold. */
function* fitComponents(column: LearnedColumn, options: StringEncoderOptions): Learning<CrossFitted<Projection>> {
  const { isLarge, rows } = column
  const texts = isLarge ? { ...column, values: yield* learnValues(column) } : { ...column, ...column.whole() }
  const { fact, readers, ofFolds } = fitColumn(texts, undefined, options)
  return { fact, training: isLarge ? { plan: { by: 'time', numFolds: 1, seed: 0, rows }, ofFolds } : { readers } }
}

function fitColumn(
  column: Column & Pick<LearnedColumn, 'personal'>,
  target: FoldedTarget | undefined,
  options: StringEncoderOptions,
): Encoded<Projection> {
  const { analyzer: chosen = 'auto', nComponents = target ? 8 : 30, maxScores = 16, seed = options.randomState ?? 1 } = options
  const { texts, places } = distinctTexts(column)
  const areLong = texts.reduce((sum, { length }) => sum + length, 0) > longText * texts.length
  const analyzer = chosen === 'auto' ? (areLong ? 'word' : 'char') : chosen
  const least = options.hideRare && texts.length > 1 ? 2 : 1
  const ids = least > 1 ? commonTokens(texts, analyzer, mostTokens, column.personal) : new Map<string, number>()
  const rows = hashGrams(texts, analyzer, ids, least > 1 ? 0 : mostTokens)
  const { hashes, counts } = commonHashes(rows, least)
  renumber(rows, hashes)
  const rarity = new Float64Array(counts).map((count) => count && (Math.log(1 + texts.length / count) / Math.log(1 + texts.length)) ** 2)

  const outputs: Projection['outputs'][number][] = []
  const ofFolds: Float64Array[][] = []
  const readers: ((row: number) => number)[] = []
  if (target) {
    const fit = ridgeFitter(rows, rarity, places, target, seed)
    const isCapped = endingsOf(target).length > maxScores
    for (const [at, ending] of (isCapped ? upTo(maxScores) : endingsOf(target)).entries()) {
      const { weights, scores, ofFolds: own } = fit(isCapped ? randomHalf(target, at, seed) : outputOf(target, at))
      outputs.push({ ending: `_score${ending}`, weights: rounded(weights) })
      ofFolds.push(own)
      readers.push((row) => scores[row])
    }
  }
  const components = singularWeights(rows, rarity, nComponents, seed).map(rounded)
  const models = components.map((weights) => new Float64Array(weights))
  for (const [at, ofTexts] of projectMany(rows, models).entries()) {
    outputs.push({ ending: `_svd${at}`, weights: components[at] })
    ofFolds.push(Array(target?.numFolds ?? 1).fill(models[at]))
    readers.push((row) => ofTexts[places[row]])
  }
  return { fact: { analyzer, tokens: [...ids.keys()], hashes, outputs }, readers, ofFolds }
}

/** Whether each row is in a random half of the classes. A few such scores tell many classes apart. */
function randomHalf({ classes, values }: FoldedTarget, at: number, seed: number): Float64Array {
  const order = permutation(seed, 2, classes.length, at)
  return values.map((place) => order[place] % 2)
}

/** Short numbers keep saved models small. */
function rounded(weights: Float64Array): number[] {
  const short = new Array<number>(weights.length)
  for (let at = 0; at < short.length; at++) short[at] = Math.round(weights[at] * 1e4) / 1e4
  return short
}

/**
 * Encodes names, codes or free text as a few dense columns, in which similar texts are near each other. If there is a target, the first
 * columns estimate it. Use `fitTransform` for the training rows, because it encodes each row without its own target.
 * @example
 * ```ts
 * new StringEncoder({ nComponents: 2 }).fitTransform(['police officer', 'police sergeant', 'bus driver'])
 * ```
 */
export class StringEncoder extends Transformer {
  constructor(options: StringEncoderOptions = {}) {
    const known = { analyzer: oneOf('auto', 'char', 'word'), nComponents: integerIn(0, 300), maxScores: integerIn(0, 300) }
    super([{ rule: stringEncoding, options }], { ...known, hideRare: kinds.flag, ...crossFitOptions })
  }
}
