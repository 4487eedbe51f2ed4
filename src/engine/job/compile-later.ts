/**
 * V8 optimises JavaScript for each worker again, on background threads. Without an idle core, these threads interrupt one worker, and all
 * others wait for it. The code around the kernels repays this only after thousands of steps.
 */
import { setFlagsFromString } from 'node:v8'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { availableCores } from '../../base/memory/machine.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'

/** The bytes of bytecode that a function runs before V8 considers it for optimisation. */
const budgets = { usual: 67_584, raised: 1_000_000 }

// The threads of workers have an empty `execArgv`, so they inherit this mark.
const ownBudget = 'tutti: the user has set the interrupt budget'
if (process.execArgv.some((flag) => /interrupt.budget/.test(flag))) setEnvironmentData(ownBudget, true)

/** Later versions of V8 than that of Node 20 lack the flag. The user's own setting stays. */
const isAdjustable = process.versions.v8.startsWith('11.3.') && getEnvironmentData(ownBudget) !== true

/** Makes V8 optimise only very hot code if the workers fill all cores. This affects the whole process, until the result is disposed. */
export function compileLater({ worldSize, isVirtual }: Pick<RankEnvironment, 'worldSize' | 'isVirtual'>): Disposable | undefined {
  return isVirtual || worldSize === 1 || worldSize < availableCores() ? undefined : compileOnlyHotCode()
}

/** {@link compileLater} in any case. Load modules first, because their code cache is not valid meanwhile. */
export function compileOnlyHotCode(): Disposable | undefined {
  if (!isAdjustable) return undefined
  setFlagsFromString(`--interrupt-budget=${budgets.raised}`)
  return { [Symbol.dispose]: () => setFlagsFromString(`--interrupt-budget=${budgets.usual}`) }
}
