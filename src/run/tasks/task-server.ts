import { setImmediate } from 'node:timers/promises'
import { deserialize, serialize } from 'node:v8'
import { AbortError, errorFromJSON, errorToJSON } from '../../base/errors.ts'
import { lendBlockArrays } from '../../data/disk/block-arrays.ts'
import { askDriverWith } from '../../data/files/file-refs.ts'
import { KeptForCall } from '../../data/splits/kept-for-call.ts'
import { startTask } from '../../data/splits/start-task.ts'
import { thisWorker } from '../../data/splits/this-worker.ts'
import { usageNow } from '../../fabric/launchers/usage.ts'
import type { FromWorker, Outcome, ToWorker } from './messages.ts'
import { forwardWarnings } from '../../base/forward-warnings.ts'

/** Runs the items of one worker, one after the other. */
export class TaskServer {
  readonly #send: (message: FromWorker) => void
  readonly #share: number
  /** The function of each open call. */
  readonly #calls = new Map<number, (item: unknown) => Promise<unknown>>()
  readonly #asked: ((answer: Outcome) => void)[] = []
  #work = Promise.resolve()
  #isClosed = false
  readonly #kept = new KeptForCall()

  /** @param share - The worker's share of its process, or 0 in that of the driver */
  constructor(id: number, share: number, send: (message: FromWorker) => void) {
    this.#send = send
    this.#share = share
    thisWorker.id = id
    thisWorker.kept = this.#kept
    thisWorker.ask = (question) => this.#ask(question)
    askDriverWith(thisWorker.ask)
    forwardWarnings((text) => send({ type: 'warning', text }))
  }

  receive(message: ToWorker): void {
    switch (message.type) {
      case 'begin': {
        let started: ReturnType<typeof startTask> | undefined
        this.#calls.set(message.call, async (item) => {
          started ??= startTask(message.task, deserialize(message.input))
          const handle = await started
          return await handle(item)
        })
        return
      }
      case 'items':
        this.#work = this.#work.then(() => this.#run(message.call, message.items))
        return
      case 'free':
        this.#work = this.#work.then(() => thisWorker.store.free(message.batch))
        return
      case 'end':
        this.#calls.delete(message.call)
        this.#work = this.#work.then(() => this.#kept[Symbol.dispose]())
        return
      case 'answer':
        this.#asked.shift()?.(message)
    }
  }

  /** Drops the waiting items, and resolves when the current one has ended. */
  close(): Promise<void> {
    this.#isClosed = true
    this.#calls.clear()
    for (const answer of this.#asked.splice(0)) answer({ error: new AbortError().toJSON() })
    return this.#work
  }

  async #run(call: number, items: readonly Uint8Array[]): Promise<void> {
    const started = performance.now()
    const outcomes: Outcome[] = []
    for (const item of items) outcomes.push(await this.#outcomeOf(call, item))
    const memoryBytes = this.#share && this.#share * process.memoryUsage.rss()
    const { cpuSeconds } = usageNow(this.#share === 1)
    this.#send({ type: 'results', outcomes, elapsedMs: performance.now() - started, cpuSeconds, memoryBytes })
  }

  async #outcomeOf(call: number, item: Uint8Array): Promise<Outcome> {
    // The call may have ended while the last item ran.
    await setImmediate()
    using _arrays = lendBlockArrays()
    try {
      return { bytes: serialize(await this.#calls.get(call)?.(deserialize(item))) }
    } catch (error) {
      return { error: errorToJSON(error, thisWorker.id) }
    }
  }

  async #ask(question: unknown): Promise<unknown> {
    if (this.#isClosed) throw new AbortError()
    this.#send({ type: 'question', question })
    const answer = await new Promise<Outcome>((resolve) => this.#asked.push(resolve))
    if ('error' in answer) throw errorFromJSON(answer.error)
    return deserialize(answer.bytes)
  }
}
