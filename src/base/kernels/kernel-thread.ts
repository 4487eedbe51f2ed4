import { MessageChannel, Worker } from 'node:worker_threads'
import { BackendError } from '../errors.ts'
import type { Segment, SharedMemory } from '../memory/segment.ts'
import type { KernelThreadData } from './kernel-thread-entry.ts'
import { kernelModule } from './load.ts'

/** The states of the kernel thread. In `loaded`, it waits for permission to instantiate the module. */
const threadStates = { starting: 0, loaded: 1, joining: 2, idle: 3, running: 4, ended: 5 } as const

const mostArguments = 16

/** A second thread that runs one kernel on a segment on request, while the calling thread does other work. */
export class KernelThread implements Disposable {
  readonly #words = new Int32Array(new SharedArrayBuffer(8))
  readonly #values = new Float64Array(new SharedArrayBuffer(mostArguments * Float64Array.BYTES_PER_ELEMENT))
  readonly #channel = new MessageChannel()
  readonly #kernel: string

  /** @param segment - If undefined, call {@link attach} first. Starting takes about 30 ms, so it can begin before the memory exists. */
  constructor(segment: Segment | undefined, kernel: string) {
    this.#kernel = kernel
    const port = this.#channel.port2
    if (segment) this.attach(segment.memory)
    const workerData: KernelThreadData = {
      module: kernelModule(),
      port,
      kernel,
      values: this.#values,
      words: this.#words,
      states: threadStates,
    }
    try {
      const worker = new Worker(new URL('./kernel-thread-entry.js', import.meta.url), { workerData, transferList: [port], execArgv: [] })
      // A thread that cannot start is never idle, so the caller does the work itself.
      worker.on('error', () => undefined).unref()
    } catch {
      // The permissions of the process may forbid threads.
    }
  }

  /** Sets the memory that the kernel works on. */
  attach(memory: SharedMemory): void {
    this.#channel.port1.postMessage(memory)
  }

  /** Whether the thread has started and waits for a request. Read this only while the calling thread runs no kernel on the segment. */
  get isIdle(): boolean {
    if (Atomics.load(this.#words, 0) === threadStates.loaded) {
      // Instantiating the module rewrites the kernels' constants, so it must happen now.
      this.#tell(threadStates.joining)
      this.#waitWhile(threadStates.joining)
    }
    return Atomics.load(this.#words, 0) === threadStates.idle
  }

  /** Runs the kernel once with these arguments. The thread must be idle. */
  begin(values: readonly number[]): void {
    this.#values.set(values)
    this.#tell(threadStates.running)
  }

  /** Waits for the kernel, and returns its result. */
  end(): number {
    this.#waitWhile(threadStates.running)
    if (!this.isIdle) throw new BackendError(`kernels: ${this.#kernel} failed in its thread — expected it to return (report this)`)
    return this.#words[1]
  }

  /** Lets the thread end, now or when the kernel has returned. */
  close(): void {
    this.#tell(threadStates.ended)
    this.#channel.port1.close()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  /** Waits until the state changes. This loops, because a notification may belong to an earlier change. */
  #waitWhile(state: number): void {
    while (Atomics.load(this.#words, 0) === state) Atomics.wait(this.#words, 0, state)
  }

  #tell(state: number): void {
    Atomics.store(this.#words, 0, state)
    Atomics.notify(this.#words, 0)
  }
}
