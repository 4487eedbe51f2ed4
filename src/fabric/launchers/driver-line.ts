import { serialize } from 'node:v8'
import { PeerLostError } from '../../base/errors.ts'
import type { ProcessInfo } from '../launch.ts'
import type { ProcessSpec, RunSpec, UpMessage } from './messages.ts'

/** Connects the control thread of a process with the driver. */
export class DriverLine {
  readonly info: ProcessInfo
  readonly #waiting = new Map<number, (answer: unknown) => void>()
  #asked = 0
  #isLost = false
  readonly #end = new AbortController()

  constructor({ worldSize }: RunSpec, { ranks, host, ranksOnHost }: ProcessSpec, up: (message: UpMessage) => void) {
    const emit = (event: unknown): void => up({ type: 'event', rank: ranks[0] as number, bytes: serialize(event) })
    const ask = async (question: unknown): Promise<unknown> => {
      const answer = await new Promise((resolve) => {
        if (this.#isLost) return resolve(undefined)
        this.#waiting.set(++this.#asked, resolve)
        up({ type: 'question', id: this.#asked, question })
      })
      if (this.#isLost) throw new PeerLostError('the driver is lost')
      return answer
    }
    this.info = { worldSize, ranks, host, ranksOnHost, emit, ask, closed: this.#end.signal }
  }

  answer(id: number, answer: unknown): void {
    this.#waiting.get(id)?.(answer)
    this.#waiting.delete(id)
  }

  /** Rejects all open and later questions. */
  loseDriver(): void {
    this.#isLost = true
    for (const id of this.#waiting.keys()) this.answer(id, undefined)
  }

  close(): void {
    this.#end.abort()
  }
}
