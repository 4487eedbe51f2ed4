import type { Selection } from '../shared/selection.ts'
import type { Selected } from './own-table.ts'
import { refuseUnless } from './rules.ts'
import type { Task } from './task.ts'

/** @throws {Refusal} if the rows of a request are too few */
export function selectRows(request: Selection, task: Task): Selected {
  const { table, rules } = task
  const { train, test } = table.select(request, task.name, task.attempt.secretFor('held-out rows'))
  const { leastRows, leastCount } = rules
  refuseUnless(train.length + test.length >= leastRows, `it has fewer than ${leastRows} usable rows in ${request.table}`)
  const isEnough = train.length >= leastCount && (request.heldOut === 0 || test.length >= leastCount)
  refuseUnless(isEnough, `it would train on or hold out fewer than ${leastCount} rows (hold out another share)`)
  return { train, test }
}
