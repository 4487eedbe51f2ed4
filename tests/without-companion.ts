/** Copies of built-in systems whose worker 0 runs no tasks, as in earlier versions. So faults can end all workers that do. */
import type { RoleSystem } from 'tutti/systems'
import { findSystem } from '../dist/systems/index.js'

function withoutCompanion(id: string): RoleSystem {
  const system = findSystem(id) as RoleSystem
  return { ...system, module: import.meta.url, code: { ...system.code, hasCompanion: () => false } }
}

export const plainFedavg = withoutCompanion('fl-fedavg')
export const plainAmqp = withoutCompanion('km-amqp')
export const plainKe = withoutCompanion('svm-ke')
