import { Worker } from 'node:worker_threads'
import { BackendError } from '../errors.ts'
import type { Segment } from '../memory/segment.ts'
import { type KernelThreadData, threadStates, waitWhile } from './kernel-thread-data.ts'
import { kernelModule } from './load.ts'

/** A thread that runs one kernel on a segment whenever it is told to, while this one does something else. */
export class KernelThread {
  readonly #words = new Int32Array(new SharedArrayBuffer(8))
  readonly #kernel: string

  constructor(segment: Segment, kernel: string, argument: number) {
    this.#kernel = kernel
    const workerData: KernelThreadData = { module: kernelModule(), memory: segment.memory, kernel, argument, words: this.#words }
    try {
      const worker = new Worker(new URL('./kernel-thread-entry.js', import.meta.url), { workerData, execArgv: [] })
      // One that cannot start is never idle: whoever wanted its help does without.
      worker.on('error', () => undefined).unref()
    } catch {
      // Programs can be forbidden to start threads.
    }
  }

  /** Whether it has started, and waits to be told. To be asked while no kernel runs here on the segment. */
  get isIdle(): boolean {
    if (Atomics.load(this.#words, 0) === threadStates.loaded) {
      // With its kernels it lays down their constants anew.
      this.#tell(threadStates.joining)
      waitWhile(this.#words, threadStates.joining)
    }
    return Atomics.load(this.#words, 0) === threadStates.idle
  }

  /** Runs the kernel once; for a thread that is idle. */
  begin(): void {
    this.#tell(threadStates.running)
  }

  /** What the kernel returns, when it has. */
  end(): number {
    waitWhile(this.#words, threadStates.running)
    if (!this.isIdle) throw new BackendError(`kernels: ${this.#kernel} failed in its thread — expected it to return (report this)`)
    return this.#words[1]
  }

  /** Lets the thread end, now or when the kernel has returned. */
  close(): void {
    this.#tell(threadStates.ended)
  }

  #tell(state: number): void {
    Atomics.store(this.#words, 0, state)
    Atomics.notify(this.#words, 0)
  }
}
