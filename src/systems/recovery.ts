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
