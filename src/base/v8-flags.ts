/** Changes flags of V8 for the whole process, until the result is disposed. Load modules first: the usual code cache is not valid meanwhile. */
import { setFlagsFromString } from 'node:v8'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

interface Flag {
  readonly name: string
  readonly usual: number
  readonly changed: number
}

/** The bytes of bytecode that a function runs before V8 considers it for optimisation. */
const budget: Flag = { name: 'interrupt-budget', usual: 67_584, changed: 1_000_000 }
/** The growth that starts the next full collection. Typed arrays count too, so a small heap would be collected several times a second. */
const growth: Flag = { name: 'heap-growing-percent', usual: 0, changed: 200 }

// The threads of workers have an empty `execArgv`, so they inherit this mark.
const ownFlags = 'tutti: the user has tuned V8'
if (process.execArgv.some((flag) => /interrupt.budget|heap.growing/.test(flag))) setEnvironmentData(ownFlags, true)

/** Later versions of V8 than that of Node 20 have other flags. The user's own settings stay. */
const isAdjustable = process.versions.v8.startsWith('11.3.') && getEnvironmentData(ownFlags) !== true

/** Makes V8 optimise only very hot code. */
export const compileOnlyHotCode = (): Disposable | undefined => change([budget])

/** Tunes V8 for a pass over many rows, which has a few hot loops and many short-lived arrays. */
export const tuneForPass = (): Disposable | undefined => change([budget, growth])

function change(flags: readonly Flag[]): Disposable | undefined {
  if (!isAdjustable) return undefined
  const set = (value: 'usual' | 'changed'): void => setFlagsFromString(flags.map((flag) => `--${flag.name}=${flag[value]}`).join(' '))
  set('changed')
  return { [Symbol.dispose]: () => set('usual') }
}
