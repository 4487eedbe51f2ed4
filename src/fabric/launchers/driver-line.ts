import { serialize } from 'node:v8'
import type { ProcessInfo } from '../launch.ts'
import type { ProcessSpec, RunSpec, UpMessage } from './messages.ts'

/** Connects the `prepare` function of a process with the driver. */
export class DriverLine {
  readonly info: ProcessInfo
  /** The driver answers questions in order. */
  readonly #waiting: ((answer: unknown) => void)[] = []
  readonly #end = new AbortController()

  constructor({ worldSize }: RunSpec, { ranks, host, ranksOnHost }: ProcessSpec, up: (message: UpMessage) => void) {
    const emit = (event: unknown): void => up({ type: 'event', rank: ranks[0] as number, bytes: serialize(event) })
    const ask = (question: unknown): Promise<unknown> =>
      new Promise((resolve) => {
        this.#waiting.push(resolve)
        up({ type: 'question', question })
      })
    this.info = { worldSize, ranks, host, ranksOnHost, emit, ask, closed: this.#end.signal }
  }

  answer(answer: unknown): void {
    this.#waiting.shift()?.(answer)
  }

  close(): void {
    this.#end.abort()
  }
}
