import { type AnySystem, type ClassicalSystem, codeOf } from './define.ts'
import type { Recovery } from './metadata.ts'
import { agentFormOf } from './reinforcement/parts/agent-form.ts'

/** How a system continues after a restart. The field `recovery` of its metadata overrides what is derived here. */
export function recoveryOf(system: AnySystem): Recovery {
  return { ...(system.kind === 'deep' ? { state: 'checkpoint' } : ofRoles(system)), ...system.recovery }
}

function ofRoles(system: ClassicalSystem): Recovery {
  const { replicated, stateFrom, mayLose, replaces } = codeOf(system)
  if (replicated && stateFrom !== 'rank 0') return { state: 'replicas' }
  // Agents and systems without collectives call `site.save`, which writes one state for all workers.
  if (stateFrom || mayLose || replaces || agentFormOf(system)) return { state: 'checkpoint' }
  return { state: 'checkpoint', fixedWorkers: 'each worker saves its own state' }
}

const lossCosts: Readonly<Record<Recovery['state'], string>> = {
  replicas: 'the run continues from the memory of a survivor, and repeats at most one step',
  survivors: 'the run repeats the steps since its last checkpoint; with fewer workers, it continues from the memory of the survivors',
  journal: 'the run continues from its journal, and repeats only unfinished work',
  checkpoint: 'the run repeats the steps since its last checkpoint',
  none: 'the run starts again',
}

/** Says what a restart costs, for `tutti systems` and the manual. */
export function recoveryText(system: AnySystem): string {
  const { state, fixedWorkers } = recoveryOf(system)
  const workers = fixedWorkers ? `it needs the same number of workers (${fixedWorkers})` : 'the number of workers may change'
  return `${lossCosts[state]}; ${workers}`
}
