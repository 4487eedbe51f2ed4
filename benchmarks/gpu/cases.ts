/** The cases as plain data, which every side reads. The four small ones have the models and batches of tutti's workloads. */
import { type nn, optim } from 'tutti'
import { bertConfig, gpt2Config, llamaConfig, type ModelConfig } from './files/model-configs.ts'

/** `eager`, `compile` and `graph` are ways to run PyTorch. */
export const sides = ['tutti', 'eager', 'compile', 'graph', 'jax'] as const
export type Side = (typeof sides)[number]

export interface GpuCase {
  readonly name: 'gpt2' | 'llama' | 'bert' | 'resnet-50' | 'resnet-20' | 'mlp' | 'lstm' | 'clicks'
  /** The sides that time its step. */
  readonly sides: readonly Side[]
  readonly batchSize: number
  /** The number of batches in an epoch. */
  readonly batches: number
  readonly rowShape: readonly number[]
  /** Images are bytes. All other rows are int32 ids. */
  readonly rowKind: 'image' | 'running text' | 'padded text' | 'fields'
  /** The number of different ids. */
  readonly ids?: number
  /** The number of classes. Running text has one for each id. */
  readonly classes: number
  readonly optimizer: nn.OptimizerSpec
  readonly gradClipNorm?: number
  readonly augmentation?: { readonly flip: true; readonly shift: number }
  /** The `config.json` of a model that all sides but JAX load from a folder. */
  readonly config?: ModelConfig
  /** The rank of the adapters. */
  readonly rank?: number
  /** The whole command: its training rows, its test rows and its epochs. */
  readonly command?: { readonly rows: number; readonly testRows: number; readonly epochs: number }
  readonly generation?: { readonly prompts: readonly number[]; readonly promptTokens: number; readonly tokens: number }
}

/** The input of a model is `byte * scale + shift`, as tutti reads CIFAR-10. */
export const imageScale = { scale: 1 / 64, shift: -120 / 64 }

// The rates are low, so that no side diverges on random rows.
const adamW = optim.adamW({ learningRate: 1e-4 })
const sgd = (weightDecay: number) => optim.sgd({ learningRate: 0.001, momentum: 0.9, weightDecay })

/**
 * The slowest cases come first.
 * @param quick - Tiny sizes, which only show that every side runs
 * @param scale - Multiplies the length of the whole commands
 */
export function gpuCases(quick: boolean, scale: number): readonly GpuCase[] {
  const size = <Value>(full: Value, tiny: Value): Value => (quick ? tiny : full)
  const scaled = (count: number): number => Math.max(1, Math.round(scale * count))
  const [gpt2, llama, bert] = [gpt2Config(quick), llamaConfig(quick), bertConfig(quick)]
  // `tutti run` holds out a fifth of the prompts, but at most 200.
  const prompts = 10 * scaled(size(80, 4))
  const testPrompts = Math.min(200, prompts / 5)
  return [
    {
      name: 'llama',
      sides: ['tutti', 'eager', 'compile'],
      batchSize: 8,
      batches: 64,
      rowShape: [size(512, 16)],
      rowKind: 'running text',
      ids: llama.vocab_size,
      classes: llama.vocab_size,
      optimizer: adamW,
      config: llama,
      rank: 8,
      command: { rows: prompts - testPrompts, testRows: testPrompts, epochs: 3 },
      generation: { prompts: [1, 16], promptTokens: size(64, 4), tokens: size(128, 8) },
    },
    {
      name: 'gpt2',
      sides: ['tutti', 'eager', 'compile', 'jax'],
      batchSize: size(16, 2),
      batches: 64,
      rowShape: [size(1024, 16)],
      rowKind: 'running text',
      ids: gpt2.vocab_size,
      classes: gpt2.vocab_size,
      optimizer: adamW,
      config: gpt2,
    },
    {
      name: 'resnet-50',
      sides: ['tutti', 'eager', 'compile', 'jax'],
      batchSize: size(128, 4),
      batches: 16,
      rowShape: size([3, 224, 224], [3, 64, 64]),
      rowKind: 'image',
      classes: 1000,
      optimizer: sgd(1e-4),
    },
    {
      name: 'bert',
      sides: ['tutti', 'eager', 'compile', 'jax'],
      batchSize: size(64, 4),
      batches: 64,
      rowShape: [size(128, 16)],
      rowKind: 'padded text',
      ids: bert.vocab_size,
      classes: 2,
      optimizer: adamW,
      config: bert,
    },
    {
      name: 'resnet-20',
      sides: ['tutti', 'eager', 'graph', 'jax'],
      batchSize: size(64, 4),
      batches: size(781, 16),
      rowShape: [3, 32, 32],
      rowKind: 'image',
      classes: 10,
      optimizer: sgd(1e-4),
      augmentation: { flip: true, shift: 4 },
      command: { rows: size(50_000, 40), testRows: size(10_000, 20), epochs: scaled(size(8, 2)) },
    },
    {
      name: 'lstm',
      sides: ['tutti', 'eager', 'graph'],
      batchSize: size(20, 2),
      batches: 332,
      rowShape: [size(35, 4)],
      rowKind: 'running text',
      ids: size(10_000, 100),
      classes: size(10_000, 100),
      optimizer: optim.adam({ learningRate: 2e-3 }),
      gradClipNorm: 5,
    },
    {
      name: 'clicks',
      sides: ['tutti', 'eager', 'graph'],
      batchSize: size(256, 8),
      batches: 781,
      rowShape: [20],
      rowKind: 'fields',
      ids: size(1_000_000, 1000),
      classes: 2,
      optimizer: optim.adagrad({ learningRate: 0.1, initialAccumulator: 0.1 }),
    },
    {
      name: 'mlp',
      sides: ['tutti', 'eager', 'graph', 'jax'],
      batchSize: size(128, 8),
      batches: 468,
      rowShape: [784],
      rowKind: 'image',
      classes: 10,
      optimizer: sgd(0),
    },
  ]
}
