import { setImmediate } from 'node:timers/promises'
import { deserialize, serialize } from 'node:v8'
import { AbortError, errorFromJSON, errorToJSON } from '../../base/errors.ts'
import { lendBlockArrays } from '../../data/disk/block-arrays.ts'
import { askDriverWith } from '../../data/files/file-refs.ts'
import { KeptForCall } from '../../data/splits/kept-for-call.ts'
import { SplitStore } from '../../data/splits/split-store.ts'
import { startTask } from '../../data/splits/start-task.ts'
import { thisWorker } from '../../data/splits/this-worker.ts'
import { closeUsage, usageNow } from '../../fabric/launchers/usage.ts'
import type { FromWorker, Outcome, ToWorker, WorkerSpec } from './messages.ts'
import { forwardWarnings } from '../../base/forward-warnings.ts'

/** Runs the items of one worker, one after the other. */
export class TaskServer {
  readonly #send: (message: FromWorker) => void
  readonly #spec: WorkerSpec
  /** The function of each open call. */
  readonly #calls = new Map<number, (item: unknown) => Promise<unknown>>()
  readonly #asked: ((answer: Outcome) => void)[] = []
  #work = Promise.resolve()
  #isClosed = false
  readonly #kept = new KeptForCall()
  readonly #store = new SplitStore()
  readonly #atEnd = new AsyncDisposableStack()

  constructor(spec: WorkerSpec, send: (message: FromWorker) => void) {
    this.#send = send
    this.#spec = spec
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
        this.#work = this.#work.then(() => this.#store.free(message.batch))
        return
      case 'end':
        this.#calls.delete(message.call)
        this.#work = this.#work.then(() => this.#kept[Symbol.dispose]())
        return
      case 'answer':
        this.#asked.shift()?.(message)
    }
  }

  /** Drops the waiting items. When the current one has ended, it frees all rows. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#calls.clear()
    for (const answer of this.#asked.splice(0)) answer({ error: new AbortError().toJSON() })
    await this.#work
    this.#kept[Symbol.dispose]()
    this.#store.freeAll()
    await this.#atEnd.disposeAsync()
  }

  async #run(call: number, items: readonly Uint8Array[]): Promise<void> {
    const started = performance.now()
    const outcomes: Outcome[] = []
    {
      using _role = this.#takeRole()
      for (const item of items) outcomes.push(await this.#outcomeOf(call, item))
    }
    const numWorkers = this.#spec.process?.numWorkers
    const memoryBytes = numWorkers === undefined ? 0 : process.memoryUsage.rss() / numWorkers
    const { cpuSeconds } = usageNow(numWorkers === 1)
    closeUsage()
    this.#send({ type: 'results', outcomes, elapsedMs: performance.now() - started, cpuSeconds, memoryBytes })
  }

  /** The thread is a task worker only while it has items. In a run, it may fit estimators as a driver does. */
  #takeRole(): Disposable {
    const before = { ...thisWorker }
    const ask = (question: unknown): Promise<unknown> => this.#ask(question)
    Object.assign(thisWorker, {
      id: this.#spec.id,
      place: this.#spec.process?.place,
      store: this.#store,
      kept: this.#kept,
      atEnd: this.#atEnd,
      ask,
    })
    askDriverWith(ask)
    forwardWarnings((text) => this.#send({ type: 'warning', text }))
    return {
      [Symbol.dispose]() {
        Object.assign(thisWorker, before)
        askDriverWith(undefined)
      },
    }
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
