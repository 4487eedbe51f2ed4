import { join } from 'node:path'
import type { Selection } from '../shared/selection.ts'
import type { Selected } from './own-table.ts'
import { refuseUnless } from './rules.ts'
import type { Task } from './task.ts'

/** @throws {Refusal} if the rows or persons of a request are too few */
export function selectRows(request: Selection, task: Task): Selected {
  const { table, rules } = task
  table.recallExports(join(task.dir, 'lots', request.table))
  const { train, test } = table.select(request, task.name, task.attempt.secretFor('held-out rows'))
  const { leastRows, leastCount } = rules
  const [trained, heldOut] = [table.countPersons(train), table.countPersons(test)]
  const unit = table.persons ? 'persons' : 'rows'
  refuseUnless(trained + heldOut >= leastRows, `it has fewer than ${leastRows} usable ${unit} in ${request.table}`)
  const isEnough = trained >= leastCount && (request.heldOut === 0 || heldOut >= leastCount)
  refuseUnless(isEnough, `it would train on or hold out fewer than ${leastCount} ${unit} (hold out another share)`)
  return { train, test }
}
