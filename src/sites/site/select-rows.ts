import { join } from 'node:path'
import type { Selection } from '../shared/selection.ts'
import type { Selected } from './own-table.ts'
import { refuseUnless } from './rules.ts'
import type { Task } from './task.ts'

export function requireLeastRows(count: number, name: string, { table, rules: { leastRows } }: Task): void {
  refuseUnless(count >= leastRows, `it has fewer than ${leastRows} usable ${table.persons ? 'persons' : 'rows'} in ${name}`)
}

/** @throws {Refusal} if the rows or persons of a request are too few */
export function selectRows(request: Selection, task: Task): Selected {
  const { table, rules } = task
  table.recallExports(join(task.dir, 'lots', request.table))
  const { train, test } = table.select(request, task.name, task.attempt.secretFor('held-out rows'))
  const { leastCount } = rules
  const [trained, heldOut] = [table.countPersons(train), table.countPersons(test)]
  const unit = table.persons ? 'persons' : 'rows'
  requireLeastRows(trained + heldOut, request.table, task)
  const isEnough = trained >= leastCount && (request.heldOut === 0 || heldOut >= leastCount)
  refuseUnless(isEnough, `it would train on or hold out fewer than ${leastCount} ${unit} (hold out another share)`)
  return { train, test }
}
