import { PeerLostError } from '../../base/errors.ts'
import type { I32 } from '../../base/memory/dtype.ts'
import type { Segment } from '../../base/memory/segment.ts'

const word = { gate: 0, step: 1, scoredStep: 2, isCopied: 3 }
const gate = { whole: 0, writing: 1, frozen: 2 }

/** The content of the arrays of a rank. */
export interface MarkedState {
  /** The completed steps, or 0 if the state is not worth saving. */
  readonly step: number
  readonly scoredStep: number
  /** A sum is overwriting the parameters, and `scored` has their copy. */
  readonly isCopied: boolean
}

/** Tells the control thread whether the state of a rank is whole, and keeps the rank from changing it while that thread saves it. */
export class StateMark {
  readonly #words: Int32Array<SharedArrayBuffer>
  readonly #onWriting: ((isWriting: boolean) => void) | undefined
  #isWriting = false

  constructor(segment: Segment, words: I32, onWriting?: (isWriting: boolean) => void) {
    this.#words = segment.shared(segment.handleOf(words))
    this.#onWriting = onWriting
  }

  /** The rank calls this before it changes its state. @throws {PeerLostError} if the state is frozen */
  begin(): void {
    if (this.#isWriting) return
    if (Atomics.compareExchange(this.#words, word.gate, gate.whole, gate.writing) === gate.frozen)
      throw new PeerLostError('train: the run has ended, because a worker was lost')
    this.#isWriting = true
    this.#onWriting?.(true)
  }

  set(name: keyof MarkedState, value: number | boolean): void {
    this.#words[word[name]] = Number(value)
  }

  end(): void {
    if (!this.#isWriting) return
    this.#isWriting = false
    Atomics.store(this.#words, word.gate, gate.whole)
    this.#onWriting?.(false)
  }

  /** Forbids further changes. Returns undefined if the state is half written. */
  freeze(): MarkedState | undefined {
    const words = this.#words
    if (Atomics.compareExchange(words, word.gate, gate.whole, gate.frozen) === gate.writing) return undefined
    return { step: words[word.step] as number, scoredStep: words[word.scoredStep] as number, isCopied: words[word.isCopied] === 1 }
  }
}
