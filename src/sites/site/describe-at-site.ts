/** Carries out the requests with which the sites agree on a table. */
import type { RequestFor } from '../shared/request.ts'
import type { Description } from '../shared/selection.ts'
import type { Selected } from './own-table.ts'
import type { Outcome, Task } from './task.ts'

/** It sends nothing, so the caller can show the result to the owner first. */
export function describeAtSite({ target, isPrivate }: RequestFor<'describe'>, { table, rules: { leastCount } }: Task): Description {
  return isPrivate ? table.describeByRules(target, leastCount) : table.describe(target, leastCount)
}

export async function countAtSite(request: RequestFor<'count'>, { table, rules, note }: Task, { train, test }: Selected): Promise<Outcome> {
  for (const text of table.mismatches(request)) note(text)
  return { description: { columns: [], rows: [train.length, test.length], leastCount: rules.leastCount } }
}
