import { once } from 'node:events'
import { setFlagsFromString } from 'node:v8'
import { Worker } from 'node:worker_threads'
import { expect, it } from 'vitest'
import { withOwnCompiler } from '../../src/fabric/launchers/own-compiler.ts'

setFlagsFromString('--allow-natives-syntax')

const script = "require('node:worker_threads').parentPort.postMessage(eval('%IsConcurrentRecompilationSupported()'))"
const start = (): Worker => new Worker(script, { eval: true, execArgv: [] })
const usesBackground = async (worker: Worker): Promise<unknown> => (await once(worker, 'message'))[0]

it('turns off background compilation only for the threads that it starts', async () => {
  expect(await Promise.all([start, start].map(withOwnCompiler).map(usesBackground))).toEqual([false, false])
  expect(await usesBackground(start())).toBe(true)
})

it('resets the flag if a thread cannot be started', async () => {
  expect(() => withOwnCompiler(() => new Worker('no path'))).toThrow('path')
  expect(await usesBackground(start())).toBe(true)
})
