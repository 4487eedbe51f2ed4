import { causalBias } from '../../layers/attention.ts'
import { tanh } from '../../layers/index.ts'
import type { Settings } from '../settings.ts'
import type { Architecture } from './architecture.ts'
import { type Encoder, textEncoder } from './text-encoder.ts'

/**
 * BERT, which is also the architecture of MiniLM, e5 and BGE.
 * @see Devlin et al., BERT: pre-training of deep bidirectional transformers for language understanding, NAACL 2019
 */
export const bert: Architecture = (source) => textEncoder(source, bertEncoder(source.config))

/** The encoder that the `config.json` of a BERT describes. */
export function bertEncoder(config: Settings): Encoder {
  config.choice('position_embedding_type', 'absolute')
  const isCausal = config.flag('is_decoder', false) && config.flag('is_causal', true)
  return {
    ...(isCausal && { scoreBias: (tokens) => causalBias(tokens, 'causal') }),
    prefix: 'bert.',
    width: config.count('hidden_size'),
    layers: config.count('num_hidden_layers'),
    heads: config.count('num_attention_heads'),
    feedForward: config.count('intermediate_size'),
    activation: config.choice('hidden_act', 'gelu', 'relu'),
    epsilon: config.number('layer_norm_eps', 1e-12),
    dropout: config.number('hidden_dropout_prob', 0.1),
    firstPosition: 0,
    types: config.number('type_vocab_size', 2),
    names: [
      ['block*.attention.query', 'encoder.layer.*.attention.self.query'],
      ['block*.attention.key', 'encoder.layer.*.attention.self.key'],
      ['block*.attention.value', 'encoder.layer.*.attention.self.value'],
      ['block*.attention.out', 'encoder.layer.*.attention.output.dense'],
      ['block*.norm1', 'encoder.layer.*.attention.output.LayerNorm'],
      ['block*.ffn1', 'encoder.layer.*.intermediate.dense'],
      ['block*.ffn2', 'encoder.layer.*.output.dense'],
      ['block*.norm2', 'encoder.layer.*.output.LayerNorm'],
    ],
    classifier: { pooler: 'bert.pooler.dense', activation: tanh, head: 'classifier' },
  }
}
