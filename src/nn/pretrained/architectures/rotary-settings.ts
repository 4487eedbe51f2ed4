/** Reads the rotary positions of `config.json`: `rope_theta` and `rope_scaling`, or `rope_parameters` since transformers 5. */
import { kinds, oneOf } from '../../../base/option-checks.ts'
import { upTo } from '../../../base/up-to.ts'
import { Settings, useOnnx } from '../settings.ts'

export interface RotarySettings {
  /** For each pair of elements in a head: its angle per position, in radians. */
  readonly frequencies: readonly number[]
  /** The factor for both the queries and the keys. */
  readonly gain: number
}

/**
 * @param width - The width of a head
 * @param positions - The most tokens of a text
 * @throws {DataError} for a kind of scaling that tutti does not implement
 */
export function readRotary(config: Settings, width: number, positions: number): RotarySettings {
  const key = Object.keys(config.value('rope_scaling') ?? {}).length > 0 ? 'rope_scaling' : 'rope_parameters'
  const rope = new Settings(`${config.where}: ${key}`, config.get(key, kinds.object, {}))
  for (const settings of [config, rope]) settings.only('partial_rotary_factor', 1)
  for (const ofLayers of ['full_attention', 'sliding_attention']) rope.none(ofLayers)
  config.only('rope_interleaved', false)
  const base = rope.get<number>('rope_theta', kinds.positive, config.get('rope_theta', kinds.positive, 10_000))
  const type = rope.get('rope_type', oneOf('default', 'linear', 'dynamic', 'llama3', 'yarn'), rope.value('type') ?? 'default', useOnnx)
  const trained = config.count('original_max_position_embeddings', rope.count('original_max_position_embeddings', positions))
  const factor = type === 'default' ? 1 : rope.get<number>('factor', kinds.positive, type === 'yarn' ? positions / trained : undefined)

  const plain = upTo(width / 2).map((pair) => 1 / Math.fround(base ** ((2 * pair) / width)))
  const slowedShare = (frequency: number, pair: number): number => {
    if (type === 'llama3') return llama3Share(rope, (trained * frequency) / (2 * Math.PI))
    if (type === 'yarn') return yarnShare(rope, pair, { width, base, trained })
    // Dynamic scaling begins only after the last position.
    return type === 'linear' ? 1 : 0
  }
  const frequencies = plain.map((frequency, pair) => Math.fround(frequency * (1 - slowedShare(frequency, pair) * (1 - 1 / factor))))
  const gain = type === 'yarn' ? yarnGain(rope, factor) : 1
  if (rope.unread().length > 0) rope.warn(`tutti does not apply ${rope.unread().join(', ')}`)
  return { frequencies, gain }
}

/** Rises from 0 at `low` to 1 at `high`. */
const ramp = (value: number, low: number, high: number): number => Math.min(1, Math.max(0, (value - low) / (high - low || 0.001)))

/** Llama 3 slows down the pairs that made few `turns` within a text of its pretraining. */
function llama3Share(rope: Settings, turns: number): number {
  return 1 - ramp(turns, rope.number('low_freq_factor'), rope.number('high_freq_factor'))
}

/** @see Peng et al., YaRN: efficient context window extension of large language models, ICLR 2024 */
function yarnShare(rope: Settings, pair: number, { width, base, trained }: Record<'width' | 'base' | 'trained', number>): number {
  const pairWith = (turns: number): number => (width * Math.log(trained / (2 * Math.PI * turns))) / (2 * Math.log(base))
  const [fast, slow] = [pairWith(rope.number('beta_fast', 0) || 32), pairWith(rope.number('beta_slow', 0) || 1)]
  const [low, high] = rope.flag('truncate', true) ? [Math.floor(fast), Math.ceil(slow)] : [fast, slow]
  return ramp(pair, Math.max(low, 0), Math.min(high, width - 1))
}

function yarnGain(rope: Settings, factor: number): number {
  const gainOf = (slope: number): number => 1 + 0.1 * slope * Math.log(Math.max(1, factor))
  const [above, below] = [rope.number('mscale', 0), rope.number('mscale_all_dim', 0)]
  return rope.number('attention_factor', above && below ? gainOf(above) / gainOf(below) : gainOf(1))
}
