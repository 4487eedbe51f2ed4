/** Turns a plan into one question, which also has the words and the risks that its jobs would ask about. */
import { joinWords } from '../../base/text/format.ts'
import { modelKinds, type PlanAnswer } from '../shared/plan.ts'
import type { RequestFor } from '../shared/request.ts'
import { hasState, hexOf, type Question, shortId } from './approvals.ts'
import { risksAtSite, risksText, wordsIn, wordsText } from './approve-rows.ts'
import { putQuestion } from './ask-owner.ts'
import { describeAtSite } from './describe-at-site.ts'
import { heldOutText, privacyText } from './request-text.ts'
import { selectRows } from './select-rows.ts'
import type { Task } from './task.ts'

/** It does not wait for the owner. The coordinator repeats the plan to learn the answer. */
export function considerPlan(request: RequestFor<'propose'>, task: Task): PlanAnswer {
  const { dir, rules } = task
  const question = questionOf(request, task)
  if (!rules.approve || hasState(dir, question, 'approved')) return { state: 'approved' }
  const id = shortId(question)
  if (hasState(dir, question, 'refused') || hasState(dir, question, 'withdrawn')) return { state: 'refused', id }
  // The owner may be reading an open question, so its words and risks must not change.
  if (!hasState(dir, question, 'open')) putQuestion(task, question)
  return { state: 'waiting', id }
}

function questionOf({ task: _, ignore, ...given }: RequestFor<'propose'>, task: Task): Question {
  const { table, heldOut, epsilon, models, until } = given
  const target = given.target === undefined ? undefined : task.table.column(given.target).name
  const describing = { task: 'describe', table, target, ignore, isPrivate: epsilon !== undefined } as const
  const description = describeAtSite(describing, task)
  const columns = description.columns.filter(({ name }) => name !== target)
  // A class that is rare here is used if it is frequent elsewhere. That is not known yet, so the plan has the risks of both cases.
  const risks = [description, describeAtSite(describing, { ...task, rules: { ...task.rules, leastCount: 1 } })].flatMap(({ classes }) => {
    const { leastCount } = task.rules
    const rows = { table, columns, target: target === undefined ? undefined : { name: target, classes }, leastCount, epsilon }
    // `tutti group describe` holds out no rows.
    const selections = [...new Set([heldOut, 0])].map((tenths) => ({ ...rows, heldOut: tenths }))
    return selections.flatMap((selection) => risksAtSite(selection, selectRows(selection, task), task).risks)
  })
  const words = wordsIn(description, describing, task)

  const plan = { ...given, target, columns: columns.map(({ name }) => name) }
  const goal = `${target === undefined ? '' : ` to predict ${target}`}${privacyText(epsilon)}`
  const sentences = [
    `until ${until}, train and score ${joinWords(models.map((kind) => modelKinds[kind]))} on ${table}${goal}, any number of times`,
    `The jobs use some of the columns ${joinWords(plan.columns)}, with ${heldOutText(heldOut)}${heldOut > 0 ? ' for scoring, or with all rows' : ''}`,
    ...(words.length > 0 ? [`The group learns these categories: ${wordsText(words)}`] : []),
    ...(risks.length > 0 ? [`The ${risksText(risks)}`] : []),
  ]
  const id = hexOf(task.attempt.secretFor('questions'), JSON.stringify(plan))
  return { id, text: sentences.join('. '), plan, grants: [...words, ...risks].map((each) => each.id) }
}
