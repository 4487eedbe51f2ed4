/** Checks a request against the rules of the owner, and carries it out. */
import { errorToJSON } from '../../base/errors.ts'
import { upTo } from '../../base/up-to.ts'
import { offeredSystems, requireOffered, requireOfferedEstimator } from '../shared/offered.ts'
import type { Request, RequestFor } from '../shared/request.ts'
import { scoringCost } from '../shared/scores.ts'
import { summarise } from '../shared/summary.ts'
import { approveProfile, approveScoring, approveTraining } from './approve-job.ts'
import { approvedRows, approveWords } from './approve-rows.ts'
import { considerPlan } from './consider-plan.ts'
import { countAtSite, describeAtSite } from './describe-at-site.ts'
import { requireBudget } from './ledger.ts'
import type { Selected } from './own-table.ts'
import { profileAtSite } from './profile/profile-at-site.ts'
import { expectModel } from './received-models.ts'
import { modelKindOf } from './request-text.ts'
import { Refusal, refuseUnless, type Rules } from './rules.ts'
import { scoreAtSite } from './score-at-site.ts'
import { requireLeastRows } from './select-rows.ts'
import type { Outcome, Task } from './task.ts'
import { trainAtSite } from './train-at-site.ts'

/** @throws {Refusal} if a rule forbids the request */
export async function carryOut(request: Extract<Request, { table: string }>, task: Task): Promise<Outcome> {
  const { attempt, rules, table } = task
  const isPrivate = request.task === 'describe' ? request.isPrivate : request.epsilon !== undefined
  refuseUnless(isPrivate || rules.epsilon === null, 'it accepts only requests with differential privacy (pass --epsilon)')
  if (request.task === 'propose' || request.task === 'describe') for (const text of table.warnings) task.note(text)
  if (request.task === 'propose') return { planAnswer: considerPlan(request, task) }
  if (request.task === 'describe') {
    requireLeastRows(table.countPersons(upTo(table.ids.length)), request.table, task)
    const description = describeAtSite(request, task)
    await approveWords(description, request, task)
    return { description }
  }

  refuseUnless(request.leastCount >= rules.leastCount, `it describes no fewer than ${rules.leastCount} rows at once`)
  const rows = await approvedRows(request, task)
  switch (request.task) {
    case 'count':
      return await countAtSite(request, task, rows)
    case 'profile':
      await approveProfile(request, task)
      return await profileAtSite(request, task, rows)
    case 'score':
      return await score(request, task, rows)
    case 'train':
      return await train(request, task, rows)
    case 'summarise': {
      refuseUnless(!isPrivate, 'statistics of the columns have no noise')
      const sum = await attempt.openSums()
      for (const term of summarise(request, table.rowsOf(request, rows.train), table.personsOf(rows.train))) term.set(await sum(term))
      return {}
    }
  }
}

/** Runs a check that does not look at the rows, so that its error may leave. */
function openly<Result>(check: () => Result): Result {
  try {
    return check()
  } catch (error) {
    throw new Refusal(errorToJSON(error).message.replace('sites: ', ''))
  }
}

const allows = ({ systems }: Rules, id: string): boolean => systems === 'any' || systems.includes(id)

async function train(request: RequestFor<'train'>, task: Task, rows: Selected): Promise<Outcome> {
  const { id } = openly(() => requireOffered(request))
  refuseUnless(allows(task.rules, id), `its rules do not allow the system ${id}`)
  refuseUnless(
    request.rows.length === task.attempt.start.members.length && request.rows[task.rank] === rows.train.length,
    'its table has changed (start again)',
  )
  // The exact cost depends on the prepared rows, so it is checked after the approval.
  const [budget, epsilon = 0] = [task.rules.epsilon, request.epsilon]
  refuseUnless(budget === null || epsilon <= budget, `its privacy budget is ${budget}, and the request alone needs epsilon ${epsilon}`)
  await approveTraining(request, task)
  const outcome = await trainAtSite(request, task, rows.train)
  expectModel(task.dir)
  return outcome
}

async function score(request: RequestFor<'score'>, task: Task, rows: Selected): Promise<Outcome> {
  const { model, epsilon, target } = request
  refuseUnless(epsilon === undefined || target?.classes, 'with differential privacy, it scores only classes')
  const allowsNetworks = offeredSystems().some(({ id }) => modelKindOf(id) === 'network' && allows(task.rules, id))
  if ('estimator' in model) openly(() => requireOfferedEstimator(model.estimator))
  else refuseUnless(allowsNetworks, 'its rules allow no system for networks')
  if (epsilon !== undefined) requireBudget(task.dir, task.rules, scoringCost(epsilon))
  await approveScoring(request, task)
  return await scoreAtSite(request, task, rows)
}
