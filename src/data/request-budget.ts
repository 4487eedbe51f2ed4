/** A few bytes can describe hours of work. So a request to a server has a budget, which each decoder pays from before it works. */
import { ConfigError } from '../base/errors.ts'
import { faultText } from '../base/text/fault-text.ts'
import { counted } from '../base/text/format.ts'

const limits = {
  seconds: { most: 600, noun: 'second', of: ' of sound' },
  samples: { most: 60_000_000, noun: 'sample', of: ' in all channels' },
  pixels: { most: 200_000_000, noun: 'pixel', of: '' },
  frames: { most: 10_000, noun: 'frame', of: '' },
  tokens: { most: 65_536, noun: 'token', of: ' to generate' },
} as const

type Work = keyof typeof limits

export class RequestBudget {
  /** Is aborted when the client has disconnected. */
  readonly signal: AbortSignal | undefined
  readonly #spent = { seconds: 0, samples: 0, pixels: 0, frames: 0, tokens: 0 }

  constructor(signal: AbortSignal | undefined) {
    this.signal = signal
  }

  left(work: Work): number {
    return limits[work].most - this.#spent[work]
  }

  /** @throws {ConfigError} if less is left */
  spend(work: Work, amount: number): void {
    this.#spent[work] += amount
    if (this.left(work) >= 0) return
    const { most, noun, of } = limits[work]
    const fix = 'send smaller requests, or use tutti predict'
    throw new ConfigError(faultText('serve: the request is too much work', `at most ${counted(most, noun)}${of}`, 'more', fix))
  }
}
