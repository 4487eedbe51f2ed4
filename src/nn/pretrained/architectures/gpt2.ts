import { causalBias } from '../../layers/attention.ts'
import {
  add,
  dense,
  dropout,
  embedding,
  layerNorm,
  parameter,
  rows,
  slice,
  transformerBlock,
  type TransformerBlockOptions,
} from '../../layers/index.ts'
import { type Model, model } from '../../model.ts'
import type { ParameterSpec } from '../../parameter.ts'
import { maxTokensOf, readTokenizer } from '../read-tokenizer.ts'
import { readSettings, type Settings } from '../settings.ts'
import type { Weights } from '../weights.ts'
import { type Architecture, type LayerNames, nameInFile } from './architecture.ts'
import { requireLanguageHead } from './language-head.ts'

const bodyNames: LayerNames = [
  ['embeddings.words', 'wte'],
  ['embeddings.positions', 'wpe'],
  ['block*.norm1', 'h.*.ln_1'],
  ['block*.attention.query', 'h.*.attn.c_attn'],
  ['block*.attention.key', 'h.*.attn.c_attn'],
  ['block*.attention.value', 'h.*.attn.c_attn'],
  ['block*.attention.out', 'h.*.attn.c_proj'],
  ['block*.norm2', 'h.*.ln_2'],
  ['block*.ffn1', 'h.*.mlp.c_fc'],
  ['block*.ffn2', 'h.*.mlp.c_proj'],
  ['norm', 'ln_f'],
]

const activations = { gelu_new: 'geluTanh', gelu_pytorch_tanh: 'geluTanh', gelu: 'gelu', relu: 'relu' } as const

/**
 * GPT-2: blocks with the norm first and causal attention. The output has the scores of the next token for every position, `[batch*steps,
 * vocabulary]`. Padding needs no mask, because it comes after the text.
 * @see Radford et al., Language models are unsupervised multitask learners, 2019
 */
export const gpt2: Architecture = async (source) => {
  const { name, config, weights, folder } = source
  requirePlain(config)
  requireLanguageHead(source, 'GPT2')
  const [vocabulary, width, positions] = [config.count('vocab_size'), config.count('n_embd'), config.count('n_positions')]
  const steps = await maxTokensOf(source, positions)
  const isToken = (id: unknown): boolean => Number.isInteger(id) && (id as number) >= 0 && (id as number) < vocabulary
  const end = config.get<number>('eos_token_id', { expected: `a token from 0 to ${vocabulary - 1}`, fits: isToken }, 50_256)
  const text = { ...(await readTokenizer(source, end)), end }
  const generation = await readSettings(folder, 'generation_config.json')
  if (String(generation?.json['eos_token_id']) === String(end)) generation?.skip(['eos_token_id'])
  const epsilon = config.number('layer_norm_epsilon', 1e-5)
  const block = {
    heads: config.count('n_head'),
    feedForward: config.count('n_inner', 4 * width),
    activation: activations[config.choice('activation_function', 'gelu_new', 'gelu_pytorch_tanh', 'gelu', 'relu')],
    dropout: config.number('resid_pdrop', 0.1),
    epsilon,
  }

  const layers = config.count('n_layer')
  const others = { dropout: config.number('embd_pdrop', 0.1), isTied: config.flag('tie_word_embeddings', true) }
  const built = gpt2Network(name, { vocabulary, width, positions, steps, layers, block, ...others })

  const prefix = weights.prefix('transformer.')
  const names: LayerNames = [...bodyNames.map(([ours, theirs]) => [ours, prefix + theirs] as const), ['next', 'lm_head']]
  return { model: built, table: { text }, names, valuesOf: readerOf(weights, names) }
}

interface Gpt2Size {
  readonly vocabulary: number
  readonly width: number
  readonly positions: number
  readonly steps: number
  readonly layers: number
  readonly block: Omit<TransformerBlockOptions, 'name'>
  /** The rate for the embeddings. */
  readonly dropout: number
  readonly isTied: boolean
}

export function gpt2Network(name: string, { vocabulary, width, positions, steps, layers, block, dropout: rate, isTied }: Gpt2Size): Model {
  const start = block.init && { init: block.init }
  return model(name, { tokens: { shape: [steps], dtype: 'int32' } }, ({ tokens }) => {
    const words = parameter(tokens, 'embeddings.words.weight', [vocabulary, width], start)
    const places = parameter(tokens, 'embeddings.positions.weight', [positions, width], start)
    let x = embedding(tokens, vocabulary, width, { name: 'embeddings.words', weight: words })
    x = add(x, slice(places, 0, 0, steps, { name: 'embeddings.positions' }))
    if (rate > 0) x = dropout(x, rate, { name: 'embeddings.dropout' })
    const scoreBias = causalBias(tokens, 'causal')
    for (let layer = 0; layer < layers; layer++) x = transformerBlock(x, { ...block, scoreBias, name: `block${layer}` })
    const normed = layerNorm(x, { name: 'norm', epsilon: block.epsilon ?? 1e-5 })
    return dense(rows(normed), vocabulary, { name: 'next', bias: false, ...(isTied && { weight: words }) })
  })
}

/** @throws {DataError} for a variant that would otherwise load, and then compute something else than it was trained for */
function requirePlain(config: Settings): void {
  const usual = { scale_attn_weights: true, scale_attn_by_inverse_layer_idx: false, add_cross_attention: false, is_causal: true }
  for (const [key, value] of Object.entries(usual)) config.only(key, value)
}

/** The file stores the dense layers of a block as `[in, out]`, with the query, the key and the value side by side in one tensor. */
function readerOf(weights: Weights, names: LayerNames): (parameter: ParameterSpec) => Float32Array {
  const joined = new Map<string, Float32Array>()
  // New memory costs as much as the transposition, so a tensor that was read becomes the next result of its length.
  const spare = new Map<number, Float32Array>()
  return ({ name, shape }) => {
    const inFile = nameInFile(name, names)
    if (!/^block\d+\.(attention|ffn)/.test(name)) return weights.read(inFile, shape)
    const part = ['query', 'key', 'value'].indexOf(name.split('.')[2]!)
    const [units, features] = shape as [number, number?]
    const columns = part < 0 ? units : 3 * units
    const stored = joined.get(inFile) ?? weights.read(inFile, features === undefined ? [columns] : [features, columns])
    if (part === 0) joined.set(inFile, stored)
    if (part === 2) joined.delete(inFile)
    const length = units * (features ?? 1)
    const result = spare.get(length) ?? new Float32Array(length)
    if (part < 0) spare.set(length, stored)
    else spare.delete(length)
    return transposeColumns(stored, columns, Math.max(part, 0) * units, result)
  }
}

/** This many columns are transposed together, so that their rows of the result stay in the processor's cache. */
const bandColumns = 64

/** Writes columns of a matrix, starting at `first`, as the rows of `result`. */
export function transposeColumns(matrix: Float32Array, columns: number, first: number, result: Float32Array): Float32Array {
  const height = matrix.length / columns
  const count = result.length / height
  for (let left = 0; left < count; left += bandColumns) {
    const right = Math.min(count, left + bandColumns)
    for (let top = 0; top < height; top += 4) {
      const rest = height - top
      for (let column = left; column < right; column++) {
        const from = top * columns + first + column
        const to = column * height + top
        result[to] = matrix[from]!
        if (rest > 1) result[to + 1] = matrix[from + columns]!
        if (rest > 2) result[to + 2] = matrix[from + 2 * columns]!
        if (rest > 3) result[to + 3] = matrix[from + 3 * columns]!
      }
    }
  }
  return result
}
