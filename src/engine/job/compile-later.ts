/**
 * V8 optimises JavaScript for each worker again, on background threads. Without an idle core, these threads interrupt one worker, and all
 * others wait for it. The code around the kernels repays this only after thousands of steps.
 */
import { availableCores } from '../../base/memory/machine.ts'
import { compileOnlyHotCode } from '../../base/v8-flags.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'

/** Makes V8 optimise only very hot code if the workers fill all cores. This affects the whole process, until the result is disposed. */
export function compileLater({ worldSize, isVirtual }: Pick<RankEnvironment, 'worldSize' | 'isVirtual'>): Disposable | undefined {
  return isVirtual || worldSize === 1 || worldSize < availableCores() ? undefined : compileOnlyHotCode()
}
