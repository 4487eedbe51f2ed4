/**
 * tutti 0.4 found other parameters in a file from PyTorch, and its checkpoints have those. A script imports its file before `train` sees the
 * checkpoint. So a model remembers how to repeat that import, and the changes that the script has made since.
 */
import type { Model } from './model.ts'
import type { Weighted } from './replace-head.ts'

type Import = () => Weighted | Promise<Weighted>

/** Has no entry for a model that 0.4 built in the same way. */
export const olderImports = new WeakMap<Model, Import>()

/** Notes that `to` is the result of `change(from, ...settings)`. The settings are separate, because a closure would keep the weights alive. */
export function noteChange<Settings extends unknown[]>(
  from: Model,
  to: Model,
  change: (older: Weighted, ...settings: Settings) => Weighted,
  ...settings: Settings
): void {
  const older = olderImports.get(from)
  if (older) olderImports.set(to, async () => change(await older(), ...settings))
}
