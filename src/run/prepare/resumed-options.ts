import { readConfig } from '../../engine/records/run-folder.ts'
import type { AnySystem, OptionSpecs } from '../../systems/define.ts'

/** The options whose default has changed since a resumed run began, with the values that it had. */
export function resumedOptions(system: AnySystem, resume: string | undefined): Record<string, unknown> {
  const first = resume === undefined ? undefined : readConfig(resume)
  if (first?.system !== system.id) return {}
  const changed = Object.entries(system.options as OptionSpecs).filter(([, { formerDefault }]) => formerDefault !== undefined)
  const kept = changed.filter(([name, { formerDefault }]) => first.systemOptions[name] === formerDefault)
  return Object.fromEntries(kept.map(([name, { formerDefault }]) => [name, formerDefault]))
}
