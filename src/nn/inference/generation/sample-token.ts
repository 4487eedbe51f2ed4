import { sumOf } from '../../../base/sums.ts'

/** The settings for drawing one token. */
export interface Drawing {
  readonly temperature: number
  readonly topK: number
  readonly topP: number
}

/** Always takes the most likely token. */
export const greedy: Drawing = { temperature: 0, topK: 1, topP: 1 }

/** Lowers the scores of the tokens that a text already has. @see Keskar et al., CTRL, 2019 */
export function penalise(logits: Float32Array, seen: ReadonlySet<number>, penalty: number): void {
  for (const token of seen) logits[token] = logits[token]! < 0 ? logits[token]! * penalty : logits[token]! / penalty
}

/**
 * Draws a token from the softmax of `logits / temperature`, among the `topK` most likely tokens and any that tie with the last of them.
 * `topP` narrows these further.
 * @param chance - A uniform random number from 0 to 1
 * @returns the token, or −1 if a score is NaN or the best one is infinite
 */
export function sampleToken(logits: Float32Array, { temperature, topK, topP }: Drawing, chance: number): number {
  let best = 0
  for (let token = 0, highest = logits[0]!; token < logits.length; token++) {
    const logit = logits[token]!
    if (Number.isNaN(logit)) return -1
    if (logit > highest) [best, highest] = [token, logit]
  }
  if (!Number.isFinite(logits[best])) return -1
  if (temperature === 0) return best
  const [highest, ofTop] = [logits[best]!, lowestOfTop(logits, topK)]
  const lowest =
    topP < 1
      ? lowestOfShare(
          logits.filter((logit) => logit >= ofTop),
          temperature,
          topP,
        )
      : ofTop
  const weightOf = (token: number): number => (logits[token]! < lowest ? 0 : Math.exp((logits[token]! - highest) / temperature))
  let total = 0
  for (let token = 0; token < logits.length; token++) total += weightOf(token)
  let left = chance * total
  for (let token = 0; token < logits.length; token++) {
    left -= weightOf(token)
    if (left < 0) return token
  }
  return best
}

/** The last of the highest logits that together reach this probability. It sorts `logits`. */
function lowestOfShare(logits: Float32Array, temperature: number, share: number): number {
  const falling = logits.sort().reverse()
  const weights = Float64Array.from(falling, (logit) => Math.exp((logit - falling[0]!) / temperature))
  let left = share * sumOf(weights)
  for (const [at, weight] of weights.entries()) {
    left -= weight
    if (left <= 0) return falling[at]!
  }
  return falling.at(-1)!
}

/** The k-th largest value. Only values above the k-th largest so far are collected, so few are sorted. */
function lowestOfTop(values: Float32Array, k: number): number {
  let lowest = Number.NEGATIVE_INFINITY
  if (k >= values.length) return lowest
  const kept = new Float32Array(2 * k).fill(lowest)
  let free = kept.length
  for (let i = 0; i < values.length; i++) {
    if (values[i]! <= lowest) continue
    kept[--free] = values[i]!
    if (free > 0) continue
    lowest = kept.sort()[k]!
    free = k
  }
  return kept.sort()[k]!
}
