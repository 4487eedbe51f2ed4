/** The entry point of a `KernelThread`. It imports as little as possible, so that it starts quickly. */
import { workerData } from 'node:worker_threads'
import { type KernelThreadData, threadStates, waitWhile } from './kernel-thread-data.ts'

const { module, memory, kernel, values, words } = workerData as KernelThreadData
const { starting, loaded, joining, idle, running, ended } = threadStates

/** Changes the state from `from` to `state`, and waits for the next state. Returns false if the thread must end. */
function hasBecome(state: number, from: number): boolean {
  if (Atomics.compareExchange(words, 0, from, state) !== from) return false
  Atomics.notify(words, 0)
  waitWhile(words, state)
  return Atomics.load(words, 0) !== ended
}

try {
  if (hasBecome(loaded, starting)) {
    const run = new WebAssembly.Instance(module, { env: { memory } }).exports[kernel] as (...values: number[]) => number
    for (let from: number = joining; hasBecome(idle, from); from = running) words[1] = run(...values)
  }
} finally {
  Atomics.store(words, 0, ended)
  Atomics.notify(words, 0)
}
