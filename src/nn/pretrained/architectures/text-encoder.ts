/** What the encoders of the BERT family have in common: embeddings, blocks with the norm last, and a classifier or a pooled embedding. */
import { add, dense, dropout, embedding, isPadding, layerNorm, parameter, slice, transformerBlock } from '../../layers/index.ts'
import { model } from '../../model.ts'
import type { Tensor } from '../../trace.ts'
import { maxTokensOf, readEncoderTokenizer } from '../read-tokenizer.ts'
import { type Built, type LayerNames, nameInFile, type Source } from './architecture.ts'
import { firstToken, readEmbedding } from './pooling.ts'

/** The ways in which the encoders differ. */
export interface Encoder {
  /** The prefix of the body in a file that also has a head, such as `bert.`. */
  readonly prefix: string
  readonly width: number
  readonly layers: number
  readonly heads: number
  readonly feedForward: number
  readonly activation: 'gelu' | 'relu'
  readonly epsilon: number
  readonly dropout: number
  /** The row of the position table for the first token. */
  readonly firstPosition: number
  /** The number of token types, or 0 for none. A single text has the first type. */
  readonly types: number
  /** Builds the bias that all blocks add to their attention scores. */
  scoreBias?(tokens: Tensor): Tensor
  /** The layers of the body in the file, without the prefix. */
  readonly names: LayerNames
  /** A classifier reads the first token, through a dense layer and this activation. The names in the file are complete. */
  readonly classifier: { readonly pooler: string; readonly activation: (x: Tensor) => Tensor; readonly head: string }
}

const embeddingNames: LayerNames = [
  ['embeddings.words', 'embeddings.word_embeddings'],
  ['embeddings.positions', 'embeddings.position_embeddings'],
  ['embeddings.types', 'embeddings.token_type_embeddings'],
  ['embeddings.norm', 'embeddings.LayerNorm'],
]

/** Builds a classifier if the file has one. Any other head is left out, and the model then returns one embedding for each text. */
export async function textEncoder(source: Source, encoder: Encoder): Promise<Built> {
  const { name, config, weights, folder } = source
  const { width, heads, feedForward, activation, epsilon, firstPosition, types, classifier } = encoder
  const prefix = weights.prefix(encoder.prefix)
  const body = [...embeddingNames, ...encoder.names].map(([ours, theirs]) => [ours, prefix + theirs] as const)
  const names: LayerNames = [...body, ['pooler', classifier.pooler], ['head', classifier.head]]
  const positions = config.count('max_position_embeddings')
  // Building a model of an absurd size would take for ever, so the sizes are compared with the file first.
  weights.require(nameInFile(`block${encoder.layers - 1}.norm2.bias`, names), [width])
  weights.require(nameInFile('embeddings.positions.weight', names), [positions, width])
  const steps = await maxTokensOf(source, positions - firstPosition)
  const text = await readEncoderTokenizer(source)
  const outputs = isClassifier(source, encoder) ? (weights.shapeOf(`${classifier.head}.weight`)?.[0] ?? 1) : undefined
  const { pool, prompt } = outputs === undefined ? await readEmbedding(folder) : {}

  const built = model(name, { tokens: { shape: [steps], dtype: 'int32' } }, ({ tokens }) => {
    const dropped = (x: Tensor, layer: string): Tensor => (encoder.dropout > 0 ? dropout(x, encoder.dropout, { name: layer }) : x)
    const rowsOf = (layer: string, rows: number, start: number, count: number): Tensor =>
      slice(parameter(tokens, `${layer}.weight`, [rows, width]), 0, start, start + count, { name: layer })
    let x = embedding(tokens, config.count('vocab_size'), width, { name: 'embeddings.words' })
    x = add(x, rowsOf('embeddings.positions', positions, firstPosition, steps))
    if (types > 0) x = add(x, rowsOf('embeddings.types', types, 0, 1))
    x = dropped(layerNorm(x, { name: 'embeddings.norm', epsilon }), 'embeddings.dropout')
    const keyMask = isPadding(tokens, text.padding, { name: 'padding' })
    const scoreBias = encoder.scoreBias?.(tokens)
    const block = { heads, feedForward, activation, epsilon, keyMask, dropout: encoder.dropout, ...(scoreBias && { scoreBias }) }
    for (let layer = 0; layer < encoder.layers; layer++) x = transformerBlock(x, { ...block, norm: 'post', name: `block${layer}` })
    if (pool) return pool(x, keyMask)
    const features = classifier.activation(dense(firstToken(x), width, { name: 'pooler' }))
    return dense(dropped(features, 'pooler.dropout'), outputs!, { name: 'head' })
  })

  return {
    model: built,
    table: { text: { ...text, ...(prompt && { prompt }) }, ...config.outputNames(outputs) },
    names,
    valuesOf: (spec) => weights.read(nameInFile(spec.name, names), spec.shape),
  }
}

/** A subclass has its own name, so the weights decide. Heads for tokens and for choices have the same weights, though. */
function isClassifier({ config, weights }: Source, { classifier, width }: Encoder): boolean {
  if (config.isClass('ForSequenceClassification')) return true
  if (config.value('architectures') && !config.ownClass()) return false
  if (config.isClass('ForTokenClassification') || config.isClass('ForMultipleChoice')) return false
  return [classifier.pooler, classifier.head].every((layer) => weights.shapeOf(`${layer}.weight`)?.[1] === width)
}
