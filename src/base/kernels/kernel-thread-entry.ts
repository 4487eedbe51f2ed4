/** The entry point of a `KernelThread`. It imports only types from tutti, because any code would load a whole bundle. */
import { receiveMessageOnPort, workerData } from 'node:worker_threads'
import type { KernelThreadData } from './kernel-thread.ts'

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
