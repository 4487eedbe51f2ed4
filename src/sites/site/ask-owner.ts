/** Waits for the approvals that a request needs, and ends the request if the owner withdraws one. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { hasPassed } from '../link/calendar.ts'
import {
  decisionsIn,
  hasKeptRefusal,
  hasState,
  hexOf,
  type Question,
  questionsIn,
  setAnswerDue,
  shortId,
  writeQuestion,
} from './approvals.ts'
import { readRules, refuseUnless } from './rules.ts'
import type { Task } from './task.ts'

/** A word, a risk or a job that the owner must allow. */
export interface Need {
  readonly id: string
  /** Whether another question covers it, too. */
  isCoveredBy?(question: Question): boolean
}

const mostOpenQuestions = 100

/** The approval that covers each need, unless the owner has withdrawn it since. */
function approvalsFor(dir: string, needs: readonly Need[]): (Question | undefined)[] {
  const current = decisionsIn(dir).filter(({ question: { plan }, isYes }) => !(isYes && plan && hasPassed(plan.until)))
  const decisions = current.map((each) => ({ ...each, ids: new Set([each.question.id, ...(each.question.grants ?? [])]) }))
  return needs.map((need) => {
    const latest = decisions.find(({ ids, question }) => ids.has(need.id) || need.isCoveredBy?.(question))
    return latest?.isYes ? latest.question : undefined
  })
}

function notAllowed<Kind extends Need>(dir: string, needs: readonly Kind[]): Kind[] {
  const approvals = approvalsFor(dir, needs)
  return needs.filter((_, at) => !approvals[at])
}

/** One question for several needs. */
export function questionFor(needs: readonly Need[], text: string): Question {
  const grants = needs.map(({ id }) => id)
  return { id: hexOf(grants.join()), text, grants }
}

/** Stores a question, and tells the owner. */
export function putQuestion({ dir, note }: Task, question: Question): void {
  const hasRoom = hasState(dir, question, 'open') || questionsIn(dir, 'open').length < mostOpenQuestions
  refuseUnless(hasRoom, `${mostOpenQuestions} requests wait for its owner already`)
  writeQuestion(dir, question, 'open')
  note(`a request waits for you: ${question.text}. To allow it, run: tutti site approve ${shortId(question)}`)
}

/** A refusal ends one request. If that request is repeated, the owner is asked again. */
async function awaitAnswer(task: Task, question: Question, needs: readonly Need[]): Promise<void> {
  const { attempt, dir, note } = task
  const id = shortId(question)
  try {
    if (hasKeptRefusal(dir, question)) return note(`you have refused this request. To allow it after all, run: tutti site approve ${id}`)
    setAnswerDue(dir, question, true)
    putQuestion(task, question)
    attempt.send({ type: 'waiting', reason: `its owner must approve the request ${id}` })
    // The owner may approve a plan instead.
    while (hasState(dir, question, 'open') && notAllowed(dir, needs).length > 0) await sleep(200, undefined, { signal: attempt.signal })
  } finally {
    if (!attempt.signal.aborted || attempt.isRefused) setAnswerDue(dir, question, false)
  }
}

/**
 * @param questionOf - Builds the question for the needs that are not allowed yet
 * @returns the approvals on which the request relies
 * @throws {Refusal} if the answer is no
 */
export async function askOwner<Kind extends Need>(
  task: Task,
  needs: readonly Kind[],
  questionOf: (missing: Kind[]) => Question,
): Promise<Question[]> {
  const { attempt, dir, rules } = task
  if (!rules.approve || needs.length === 0) return []
  const missing = notAllowed(dir, needs)
  if (missing.length > 0) await awaitAnswer(task, questionOf(missing), missing)
  const approvals = [...new Set(approvalsFor(dir, needs))]
  refuseUnless(
    approvals.every((each) => each !== undefined),
    'its owner has not approved the request',
  )
  // The question may have shown the owner a column that should not be offered.
  refuseUnless(missing.length === 0 || isDeepStrictEqual(readRules(dir), rules), 'its rules have changed (start again)')
  const ids = new Set(needs.map(({ id }) => id))
  const covers = (question: Question): boolean =>
    [question.id, ...(question.grants ?? [])].some((id) => ids.has(id)) || needs.some((need) => need.isCoveredBy?.(question))
  // Several approvals may cover a job, and the withdrawal of any one ends it.
  for (const approval of new Set([...approvals, ...questionsIn(dir, 'approved').filter(covers)]))
    attempt.guards.push(() => refuseUnless(hasState(dir, approval, 'approved'), 'its owner has withdrawn the approval'))
  return approvals
}
