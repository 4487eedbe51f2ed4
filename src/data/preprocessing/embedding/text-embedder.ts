import { existsSync } from 'node:fs'
import { faultText } from '../../../base/text/fault-text.ts'
import { ConfigError, DataError } from '../../../base/errors.ts'
import type { Origin } from '../../origin.ts'
import { kinds } from '../../../base/option-checks.ts'
import type { Part, Rule } from '../rule.ts'
import { textsOf } from '../terms.ts'
import { Transformer } from '../transformer.ts'
import { Encoder, type EncoderFacts } from './encoder.ts'
import { type NeededEncoder, receivedEncoder } from './sent-encoders.ts'

/** Options of {@link TextEmbedder}. */
export interface TextEmbedderOptions {
  /** The pretrained encoder: `hf:NAME`, `hf:NAME@REVISION` or a folder (default: `hf:sentence-transformers/all-MiniLM-L6-v2`). */
  readonly model?: string
  /** Texts are cut after this many tokens (default: as many as the model was trained for). */
  readonly maxTokens?: number
}

const kind = 'TextEmbedder'
const defaultModel = 'hf:sentence-transformers/all-MiniLM-L6-v2'

const embeddingRule = (isBasic: boolean): Rule<TextEmbedderOptions, EncoderFacts> => ({
  kind,
  takesTexts: true,
  costlyWidth: ({ width }) => width,

  *learn(column, { model = defaultModel, maxTokens }) {
    yield* []
    const { length } = textsOf(kind, column)
    const encoder = Encoder.of(model, { maxTokens, isBasic })
    encoder.reserve(column.name, length)
    return encoder.facts
  },

  apply(column, facts, options) {
    const { name, values: codes } = column
    const all = new Float64Array(codes.length * facts.width)
    const rows = [...codes.keys()].filter((row) => !Number.isNaN(codes[row]))
    // Callers pass no rows to get the names of the columns, which must work without the encoder.
    if (rows.length > 0) {
      const texts = textsOf(kind, column)
      const vectors = encoderOf(facts, options).vectorsOf(rows.map((row) => texts[codes[row]]))
      for (const [i, row] of rows.entries()) for (let at = 0; at < facts.width; at++) all[at * codes.length + row] = vectors[i][at]
    }
    return Array.from({ length: facts.width }, (_, at) => ({
      name: `${name}_${at}`,
      values: all.subarray(at * codes.length, (at + 1) * codes.length),
      isScratch: true,
    }))
  },

  lower() {
    throw new ConfigError(`${kind}: text embeddings cannot be written as ONNX, which has no tokenizer (use a .safetensors file)`)
  },
})

const embedding = embeddingRule(false)

/** @throws {DataError} if the encoder is missing, or is not the one of the fit */
function encoderOf(facts: EncoderFacts, { model = defaultModel, maxTokens }: TextEmbedderOptions): Encoder {
  const isLost = facts.origin.commit === undefined && !existsSync(facts.source) && !receivedEncoder(facts.source)
  const fault = (what: string, got: string): DataError =>
    new DataError(faultText(`${kind}: the encoder ${what}`, `the model of the fit in ${facts.source}`, got, 'restore it, or fit again'))
  // A folder that was given by a relative path may have moved together with the project.
  if (isLost && !existsSync(model)) throw fault('is missing', 'no such folder')
  const encoder = Encoder.of(isLost ? model : facts.source, { maxTokens, isBasic: facts.isBasic, cutsLong: !facts.poolsLong })
  const { width, probe } = encoder.facts
  // Another processor changes only the last digits.
  if (width === facts.width && probe.every((value, at) => Math.abs(value - facts.probe[at]) < 1e-4)) return encoder
  throw fault('has changed', 'other embeddings')
}

/** The encoders of fitted preprocessing. */
export function fittedEncoders(parts: readonly Pick<Part, 'steps'>[]): NeededEncoder[] {
  const embedders = parts.flatMap(({ steps }) => steps.filter(({ rule }) => rule.kind === kind))
  return embedders.flatMap(({ facts, options }) =>
    (facts as readonly EncoderFacts[]).map((each): NeededEncoder => [each.source, () => encoderOf(each, options).files]),
  )
}

/** The encoders that the recipes of unfitted models name. */
export function recipeEncoders(recipe: unknown): NeededEncoder[] {
  if (typeof recipe !== 'object' || recipe === null) return []
  if (Reflect.get(recipe, 'kind') !== kind) return Object.values(recipe).flatMap(recipeEncoders)
  const { model = defaultModel, maxTokens } = Reflect.get(recipe, 'options') as TextEmbedderOptions
  return [[model, () => Encoder.of(model, { maxTokens }).files]]
}

/**
 * Converts texts to their embeddings from a pretrained encoder, scaled to length 1. A missing text gives zeros. The encoder is not trained,
 * and a saved model contains only its name and commit.
 * @example
 * ```ts
 * new Pipeline([new TextEmbedder({ model: 'hf:sentence-transformers/all-MiniLM-L6-v2' }), new LogisticRegression()])
 * ```
 */
export class TextEmbedder extends Transformer {
  constructor(options: TextEmbedderOptions = {}) {
    super([{ rule: embedding, options }], { model: kinds.text, maxTokens: kinds.count })
  }

  /** The name, the commit and the licence of the encoder. */
  get origin_(): Origin {
    return this.facts<EncoderFacts>()[0].origin
  }
}

/** Reads its encoder with only the basic settings. It is saved as a {@link TextEmbedder}. */
export class BasicEmbedder extends Transformer {
  constructor(options: Pick<TextEmbedderOptions, 'model'>) {
    super([{ rule: embeddingRule(true), options }], { model: kinds.text })
  }
}
