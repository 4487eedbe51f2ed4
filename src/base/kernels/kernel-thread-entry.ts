/** The entry point of a `KernelThread`. It imports nothing from tutti, because any code would load a whole bundle. */
import { type MessagePort, receiveMessageOnPort, workerData } from 'node:worker_threads'

/** The `workerData` of a `KernelThread`. */
export interface KernelThreadData {
  readonly module: WebAssembly.Module
  /** Holds the `WebAssembly.Memory` when the state becomes `joining`. */
  readonly port: MessagePort
  readonly kernel: string
  /** The arguments of the next call. The kernel ignores those that it does not take. */
  readonly values: Float64Array<SharedArrayBuffer>
  /** Two words: one of `states`, and the last result of the kernel. */
  readonly words: Int32Array<SharedArrayBuffer>
  readonly states: Readonly<Record<'starting' | 'loaded' | 'joining' | 'idle' | 'running' | 'ended', number>>
}

const { module, port, kernel, values, words, states } = workerData as KernelThreadData
const { starting, loaded, joining, idle, running, ended } = states

/** Changes the state from `from` to `state`, and waits for the next state. Returns false if the thread must end. */
function hasBecome(state: number, from: number): boolean {
  if (Atomics.compareExchange(words, 0, from, state) !== from) return false
  Atomics.notify(words, 0)
  while (Atomics.load(words, 0) === state) Atomics.wait(words, 0, state)
  return Atomics.load(words, 0) !== ended
}

try {
  if (hasBecome(loaded, starting)) {
    const memory = receiveMessageOnPort(port)!.message as WebAssembly.Memory
    const run = new WebAssembly.Instance(module, { env: { memory } }).exports[kernel] as (...values: number[]) => number
    for (let from: number = joining; hasBecome(idle, from); from = running) words[1] = run(...values)
  }
} finally {
  Atomics.store(words, 0, ended)
  Atomics.notify(words, 0)
}
