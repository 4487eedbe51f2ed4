import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { type Kind, kinds } from '../../../base/option-checks.ts'
import { upTo } from '../../../base/up-to.ts'
import { dense, embedding, parameter, rows } from '../../layers/index.ts'
import { model } from '../../model.ts'
import { maxTokensOf, readTokenizer } from '../read-tokenizer.ts'
import { type Settings, useOnnx } from '../settings.ts'
import { type Built, type LayerNames, nameInFile, type Source } from './architecture.ts'
import { requireLanguageHead } from './language-head.ts'
import { type LlamaBlock, llamaBlock, rmsNorm } from './llama-block.ts'
import { readRotary } from './rotary-settings.ts'
import { readTokenIds } from '../read-token-ids.ts'

/** The start of the names of the classes in transformers. */
type Family = 'Llama' | 'Mistral' | 'Qwen2' | 'Qwen3'

const bodyNames: LayerNames = [
  ['embeddings.words', 'embed_tokens'],
  ['block*.norm1', 'layers.*.input_layernorm'],
  ['block*.attention.query', 'layers.*.self_attn.q_proj'],
  ['block*.attention.key', 'layers.*.self_attn.k_proj'],
  ['block*.attention.value', 'layers.*.self_attn.v_proj'],
  ['block*.attention.queryNorm', 'layers.*.self_attn.q_norm'],
  ['block*.attention.keyNorm', 'layers.*.self_attn.k_norm'],
  ['block*.attention.out', 'layers.*.self_attn.o_proj'],
  ['block*.norm2', 'layers.*.post_attention_layernorm'],
  ['block*.gate', 'layers.*.mlp.gate_proj'],
  ['block*.ffn1', 'layers.*.mlp.up_proj'],
  ['block*.ffn2', 'layers.*.mlp.down_proj'],
  ['norm', 'norm'],
]

const headWeight = 'lm_head.weight'

const activations = {
  silu: 'silu',
  swish: 'silu',
  gelu_new: 'geluTanh',
  gelu_pytorch_tanh: 'geluTanh',
  gelu: 'gelu',
  relu: 'relu',
} as const

/** The longest input without `maxTokens`. With 131,072 tokens, the scores of one row would need over 60 GB. Generation has all positions. */
const usualTokens = 2048

/**
 * Llama and the families that differ from it only in biases, norms and sliding windows. The output has the scores of the next token for
 * every position, `[batch*steps, vocabulary]`. Padding needs no mask, because it comes after the text.
 * @see Touvron et al., LLaMA: open and efficient foundation language models, arXiv 2302.13971, 2023
 */
export async function llama(source: Source, family: Family): Promise<Built> {
  const { name, config, weights, folder, options } = source
  requireLanguageHead(source, family)
  config.only('is_causal', true)
  if (await folder.file('modules.json')) config.warn('tutti leaves out the pooling of modules.json, so the model continues texts')
  const [vocabulary, width, layers] = [config.count('vocab_size'), config.count('hidden_size'), config.count('num_hidden_layers')]
  const prefix = weights.prefix('model.')
  const names: LayerNames = [...bodyNames.map(([ours, theirs]) => [ours, prefix + theirs] as const), ['next', 'lm_head']]
  // Building a model of an absurd size would take for ever, so the sizes are compared with the file first.
  weights.require(nameInFile(`block${layers - 1}.norm2.gain`, names), [width])
  const heads = readHeads(config, family)
  weights.require(nameInFile('block0.attention.query.weight', names), [heads.heads * heads.headWidth, width])

  const positions = config.count('max_position_embeddings', { Llama: 2048, Mistral: 131_072, Qwen2: 32_768, Qwen3: 32_768 }[family])
  const steps = Math.min(await maxTokensOf(source, positions), options.maxTokens ?? usualTokens)
  const ends = await readTokenIds(source, 'eos_token_id')
  const text = { ...(await readTokenizer(source, ends[0])), end: ends[0], ...(ends.length > 1 && { ends }), positions }
  const block = { ...heads, ...readLayers(config, family), rotary: readRotary(config, heads.headWidth, positions) }
  const windows = readWindows(config, family, layers, positions)
  const table = nameInFile('embeddings.words.weight', names)
  const isTied = readTied(source, table, [vocabulary, width])

  const built = model(name, { tokens: { shape: [steps], dtype: 'int32' } }, ({ tokens }) => {
    const words = parameter(tokens, 'embeddings.words.weight', [vocabulary, width])
    let x = embedding(tokens, vocabulary, width, { name: 'embeddings.words', weight: words })
    for (const [layer, window] of windows.entries()) x = llamaBlock(x, `block${layer}`, { ...block, window })
    return dense(rows(rmsNorm(x, 'norm', block.epsilon)), vocabulary, { name: 'next', bias: false, ...(isTied && { weight: words }) })
  })
  // A file has tied weights under either of their names.
  const stored = (tensor: string): string => (tensor === table && isTied && !weights.shapeOf(table) ? headWeight : tensor)
  return { model: built, table: { text }, names, valuesOf: (spec) => weights.read(stored(nameInFile(spec.name, names)), spec.shape) }
}

function readHeads(config: Settings, family: Family): Pick<LlamaBlock, 'heads' | 'keyHeads' | 'headWidth'> {
  const heads = config.count('num_attention_heads')
  const divisor: Kind = { expected: `a divisor of ${heads}`, fits: (value) => kinds.count.fits(value) && heads % (value as number) === 0 }
  const even: Kind = { expected: 'an even number', fits: (value) => kinds.count.fits(value) && (value as number) % 2 === 0 }
  return {
    heads,
    keyHeads: config.get('num_key_value_heads', divisor, heads),
    headWidth: config.get('head_dim', even, family === 'Qwen3' ? 128 : Math.floor(config.count('hidden_size') / heads)),
  }
}

function readLayers(config: Settings, family: Family): Omit<LlamaBlock, 'heads' | 'keyHeads' | 'headWidth' | 'rotary' | 'window'> {
  // transformers ignores each of these two settings in the other families.
  const out = config.flag('attention_bias', false) && (family === 'Llama' || family === 'Qwen3')
  const feedForward = config.flag('mlp_bias', false) && family === 'Llama'
  return {
    feedForward: config.count('intermediate_size'),
    activation: activations[config.choice('hidden_act', 'silu', 'swish', 'gelu_new', 'gelu_pytorch_tanh', 'gelu', 'relu')],
    epsilon: config.number('rms_norm_eps', 1e-6),
    biases: { projections: out || family === 'Qwen2', out, feedForward },
    normalisesHeads: family === 'Qwen3',
  }
}

/** For each layer, the number of keys that a query sees. Most files of Qwen name a window, but turn it off. */
function readWindows(config: Settings, family: Family, layers: number, positions: number): number[] {
  if (family === 'Llama') {
    // transformers ignores this window in training, but applies it to the cache when it generates.
    const hasNoEffect = (value: unknown): boolean => value === null || (typeof value === 'number' && value >= positions)
    config.get('sliding_window', { expected: 'none', fits: hasNoEffect }, null, 'remove it from config.json')
    return upTo(layers).map(() => positions)
  }
  const slides = family === 'Mistral' || config.flag('use_sliding_window', false)
  config.skip(['sliding_window'])
  const window = slides && config.json['sliding_window'] !== null ? config.count('sliding_window', 4096) : positions
  const first = family === 'Mistral' ? 0 : config.number('max_window_layers', 28)
  const usual = upTo(layers).map((layer) => (layer < first ? 'full_attention' : 'sliding_attention'))
  const kind: Kind = {
    expected: `full_attention or sliding_attention for each of ${layers} layers`,
    fits: (value) => Array.isArray(value) && value.length === layers && value.every((type) => /^(full|sliding)_attention$/.test(type)),
  }
  return config.get('layer_types', kind, usual, useOnnx).map((type) => (type === 'sliding_attention' ? window : positions))
}

/** Whether the last layer uses the embedding table. As in transformers, a file with two different tensors overrules the setting. */
function readTied({ config, weights }: Source, table: string, shape: readonly number[]): boolean {
  if (!config.flag('tie_word_embeddings', false)) return false
  if (!weights.shapeOf(table) || !weights.shapeOf(headWeight)) return true
  const [first, last] = [weights.read(table, shape), weights.read(headWeight, shape)]
  return Buffer.compare(bytesOf(first), bytesOf(last)) === 0
}
