// Tasks for the tests of this folder.
import { readFileSync, rmSync } from 'node:fs'
import { threadId } from 'node:worker_threads'
import { bytesFromDriver } from '../../dist/data/files/file-refs.js'
import { askBlocking } from '../../dist/fabric/launchers/blocking-question.js'

const task = (name, start) => ({ module: import.meta.url, name, start })

/** Doubles a number. An object makes the worker fail; with `once`, only the first worker that finds this file. */
export const double = task('double', () => (item) => {
  if (typeof item === 'number') return 2 * item
  if (item.throws) throw new Error(item.throws)
  try {
    if (item.once) rmSync(item.once)
  } catch {
    return 'survived'
  }
  return process.pid === item.driver ? process.exit() : process.kill(process.pid, 'SIGKILL')
})

/** Each row has its number plus the number in the file, and the code 0. */
export const numbers = task('numbers', (path) => ([first, rows]) => {
  const shift = Number(readFileSync(path, 'utf8'))
  const values = new Float32Array(2 * rows).map((_, at) => (at % 2 ? 0 : first + at / 2 + shift))
  return { features: { dtype: 'float32', shape: [rows, 2], values }, summary: rows }
})

export const firstRow = task('firstRow', () => (split) => [...split.rows.features.values.subarray(0, 2)])

/** Computes for some milliseconds. */
export const pause = task('pause', () => (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms))

const here = () => ({ pid: process.pid, threadId })
export const whereabouts = task('whereabouts', () => here)

/** Asks the driver for the first bytes of a file. Unless it `waits`, the item ends before the answer arrives. */
export const firstBytes = task('firstBytes', () => async ({ ref, waits }) => {
  const asked = bytesFromDriver(ref, 0, 4)
  return waits ? Buffer.from(await asked).toString() : ''
})

/** Fills the heap of its thread. */
export const hoard = task('hoard', () => () => {
  for (const all = []; ;) all.push({ value: Math.random() })
})

/** Each rank returns its thread. With `asks`, it first blocks until the driver has answered. */
export const rankModule = {
  *run({ job }) {
    yield Promise.resolve()
    return { ...here(), answer: job.asks && askBlocking('rows')() }
  },
}
