/** The `config.json` of each pretrained model, and the tensors that transformers expects for it. */
import { endToken, paddingToken } from './words.ts'

/** The shape of each tensor, by its name. */
export type Shapes = Readonly<Record<string, readonly number[]>>

export type ModelConfig = ReturnType<typeof gpt2Config | typeof bertConfig | typeof llamaConfig>

/** GPT-2 124M without dropout. `gelu_pytorch_tanh` equals the usual `gelu_new`, but is one kernel in PyTorch. */
export function gpt2Config(quick: boolean) {
  return {
    model_type: 'gpt2',
    architectures: ['GPT2LMHeadModel'],
    dtype: 'float32',
    vocab_size: quick ? 500 : 50_257,
    n_positions: quick ? 16 : 1024,
    n_embd: quick ? 32 : 768,
    n_layer: quick ? 1 : 12,
    n_head: quick ? 2 : 12,
    activation_function: 'gelu_pytorch_tanh',
    attn_pdrop: 0,
    embd_pdrop: 0,
    resid_pdrop: 0,
    bos_token_id: endToken,
    eos_token_id: endToken,
  } as const
}

/** BERT-base with two classes. tutti has no dropout on attention weights. */
export function bertConfig(quick: boolean) {
  return {
    model_type: 'bert',
    architectures: ['BertForSequenceClassification'],
    dtype: 'float32',
    vocab_size: quick ? 500 : 30_522,
    max_position_embeddings: 512,
    hidden_size: quick ? 32 : 768,
    intermediate_size: quick ? 128 : 3072,
    num_hidden_layers: quick ? 1 : 12,
    num_attention_heads: quick ? 2 : 12,
    hidden_dropout_prob: 0.1,
    attention_probs_dropout_prob: 0,
    pad_token_id: paddingToken,
  } as const
}

/** The shape of Llama 3.2 1B. */
export function llamaConfig(quick: boolean) {
  return {
    model_type: 'llama',
    architectures: ['LlamaForCausalLM'],
    dtype: 'bfloat16',
    vocab_size: quick ? 500 : 128_256,
    max_position_embeddings: 131_072,
    hidden_size: quick ? 64 : 2048,
    intermediate_size: quick ? 128 : 8192,
    num_hidden_layers: quick ? 1 : 16,
    num_attention_heads: quick ? 4 : 32,
    num_key_value_heads: quick ? 2 : 8,
    rms_norm_eps: 1e-5,
    rope_parameters: { rope_type: 'default', rope_theta: 500_000 },
    tie_word_embeddings: true,
    bos_token_id: endToken,
    eos_token_id: endToken,
  } as const
}

export function shapesOf(config: ModelConfig): Shapes {
  if (config.model_type === 'gpt2') return gpt2Shapes(config)
  return config.model_type === 'bert' ? bertShapes(config) : llamaShapes(config)
}

/** @param outputs - The length of the bias (default: the first dimension of the weight) */
function withBias(name: string, weight: readonly number[], outputs = weight[0]): Shapes {
  return { [`${name}.weight`]: weight, [`${name}.bias`]: [outputs] }
}

/** Repeats the tensors of a block under `prefix.0`, `prefix.1` and so on. */
function blocks(prefix: string, count: number, block: Shapes): Shapes {
  const ofLayer = (layer: number) => Object.entries(block).map(([name, shape]) => [`${prefix}.${layer}.${name}`, shape] as const)
  return Object.fromEntries(Array.from({ length: count }, (_, layer) => ofLayer(layer)).flat())
}

function gpt2Shapes(config: ReturnType<typeof gpt2Config>): Shapes {
  const width = config.n_embd
  const dense = (name: string, inputs: number, outputs: number): Shapes => withBias(name, [inputs, outputs], outputs)
  return {
    'transformer.wte.weight': [config.vocab_size, width],
    'transformer.wpe.weight': [config.n_positions, width],
    ...blocks('transformer.h', config.n_layer, {
      ...withBias('ln_1', [width]),
      ...dense('attn.c_attn', width, 3 * width),
      ...dense('attn.c_proj', width, width),
      ...withBias('ln_2', [width]),
      ...dense('mlp.c_fc', width, 4 * width),
      ...dense('mlp.c_proj', 4 * width, width),
    }),
    ...withBias('transformer.ln_f', [width]),
  }
}

function bertShapes(config: ReturnType<typeof bertConfig>): Shapes {
  const { hidden_size: width, intermediate_size: inner } = config
  return {
    'bert.embeddings.word_embeddings.weight': [config.vocab_size, width],
    'bert.embeddings.position_embeddings.weight': [config.max_position_embeddings, width],
    'bert.embeddings.token_type_embeddings.weight': [2, width],
    ...withBias('bert.embeddings.LayerNorm', [width]),
    ...blocks('bert.encoder.layer', config.num_hidden_layers, {
      ...withBias('attention.self.query', [width, width]),
      ...withBias('attention.self.key', [width, width]),
      ...withBias('attention.self.value', [width, width]),
      ...withBias('attention.output.dense', [width, width]),
      ...withBias('attention.output.LayerNorm', [width]),
      ...withBias('intermediate.dense', [inner, width]),
      ...withBias('output.dense', [width, inner]),
      ...withBias('output.LayerNorm', [width]),
    }),
    ...withBias('bert.pooler.dense', [width, width]),
    ...withBias('classifier', [2, width]),
  }
}

function llamaShapes(config: ReturnType<typeof llamaConfig>): Shapes {
  const { hidden_size: width, intermediate_size: inner } = config
  const keyWidth = (width / config.num_attention_heads) * config.num_key_value_heads
  return {
    'model.embed_tokens.weight': [config.vocab_size, width],
    ...blocks('model.layers', config.num_hidden_layers, {
      'input_layernorm.weight': [width],
      'self_attn.q_proj.weight': [width, width],
      'self_attn.k_proj.weight': [keyWidth, width],
      'self_attn.v_proj.weight': [keyWidth, width],
      'self_attn.o_proj.weight': [width, width],
      'post_attention_layernorm.weight': [width],
      'mlp.gate_proj.weight': [inner, width],
      'mlp.up_proj.weight': [inner, width],
      'mlp.down_proj.weight': [width, inner],
    }),
    'model.norm.weight': [width],
  }
}
