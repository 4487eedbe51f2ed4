/** Checks a request against the rules of the owner, and carries it out. */
import { errorToJSON } from '../../base/errors.ts'
import { listed } from '../../base/text/fault-text.ts'
import { counted, joinWords } from '../../base/text/format.ts'
import { offeredSystems, requireOffered, requireOfferedEstimator } from '../shared/offered.ts'
import type { Request, RequestFor } from '../shared/request.ts'
import type { Selection } from '../shared/selection.ts'
import type { Network } from '../shared/training.ts'
import { summarise } from '../shared/summary.ts'
import { awaitAnswer, isApproved, type Question, questionOf, shortId, smallestChange, writeQuestion } from './approvals.ts'
import type { Selected } from './own-table.ts'
import { Refusal, refuseUnless, type Rules } from './rules.ts'
import { countAtSite, describeAtSite } from './describe-at-site.ts'
import { profileAtSite } from './profile/profile-at-site.ts'
import { scoreAtSite } from './score-at-site.ts'
import { selectRows } from './select-rows.ts'
import type { Outcome, Task } from './task.ts'
import { trainAtSite } from './train-at-site.ts'

const modelsOfFamilies: Readonly<Record<string, string>> = {
  ...{ linear: 'a linear model', boosting: 'boosted trees', clustering: 'k-means' },
  ...{ bayes: 'naive Bayes', decomposition: 'principal components' },
}

function modelText(id: string): string {
  const family = offeredSystems().find((each) => each.id === id)?.family
  return family ? `${modelsOfFamilies[family] ?? 'a network'} (${id})` : id
}

/** Describes a request to the owner. */
export function requestText(request: Request): string {
  if (request.task === 'overview') return 'list the tables and the budget'
  const { table } = request
  if (request.task === 'describe') return `describe the columns of ${table}`
  const goal = request.target ? ` to predict ${request.target.name}` : ''
  const privacy = request.epsilon === undefined ? '' : `, with differential privacy at epsilon ${request.epsilon}`
  if (request.task === 'train') return `train ${modelText(request.training.system)} on ${table}${goal}${privacy}`
  if (request.task === 'score') return `score a model on ${table}${goal}${privacy}`
  if (request.task === 'profile') return `check the columns of ${table}${goal}`
  return request.task === 'count' ? `count the rows of ${table}` : `sum statistics of the columns of ${table}`
}

/** @throws {Refusal} if a rule forbids the request */
export async function carryOut(request: Exclude<Request, { task: 'overview' }>, task: Task): Promise<Outcome> {
  const { attempt, rules, table } = task
  const { leastCount } = rules
  const isPrivate = request.task === 'describe' ? request.isPrivate : request.epsilon !== undefined
  refuseUnless(isPrivate || rules.epsilon === null, 'it accepts only requests with differential privacy (pass --epsilon)')
  if (request.task === 'describe') return { description: describeAtSite(request, task) }

  refuseUnless(request.leastCount >= leastCount, `it describes no fewer than ${leastCount} rows at once`)
  const { train, test } = await approvedRows(request, task)
  if (request.task === 'count') return await countAtSite(request, task, { train, test })
  if (request.task === 'profile') return await profileAtSite(request, task, { train, test })
  if (request.task === 'score') return await score(request, task, { train, test })
  if (request.task === 'summarise') {
    refuseUnless(!isPrivate, 'statistics of the columns have no noise')
    const sum = await attempt.openSums()
    for (const term of summarise(request, table.rowsOf(request, train))) term.set(await sum(term))
    return {}
  }
  const { id } = openly(() => requireOffered(request))
  refuseUnless(rules.systems === 'any' || rules.systems.includes(id), `its rules do not allow the system ${id}`)
  refuseUnless(
    request.rows.length === attempt.start.members.length && request.rows[task.rank] === train.length,
    'its table has changed (start again)',
  )
  await ask(task, trainingQuestion(request))
  const { job } = request.training
  if (rules.approve) writeQuestion(task.dir, scoringQuestion(request, job.kind === 'train' ? job.network.model : undefined), 'approved')
  return await trainAtSite(request, task, train)
}

/** Runs a check that does not look at the rows, so that its error may leave. */
function openly<Result>(check: () => Result): Result {
  try {
    return check()
  } catch (error) {
    throw new Refusal(errorToJSON(error).message.replace('sites: ', ''))
  }
}

async function approvedRows(request: Selection, task: Task): Promise<Selected> {
  const { dir, table, rules } = task
  const { train, test } = selectRows(request, task)
  const usable = Uint32Array.from([...train, ...test], (row) => table.ids[row]!)
  const change = smallestChange(dir, usable)
  const risk = 'so the difference of the results can reveal them'
  const text = `use rows of ${request.table} that differ from those of an earlier request in only ${counted(change.rows, 'row')}, ${risk}`
  if (change.rows < rules.leastRows) await ask(task, questionOf(change.id, text))
  change.remember()
  return { train, test }
}

function columnsText({ columns, epsilon }: Selection): string {
  const texts = columns.map(({ name, words }) => (words && epsilon !== undefined ? `${name} (${listed(words)})` : name))
  return `, from the columns ${joinWords(texts)}`
}

type Modelling = RequestFor<'train' | 'score'>

/** With differential privacy, even a failure could reveal a row, so any change of the categories or the preprocessing is a new kind. */
function usedIn({ table, columns, target, epsilon, preparation }: Modelling): unknown {
  return epsilon === undefined ? [table, columns.map(({ name }) => name), target?.name] : [table, columns, target, epsilon, preparation]
}

/** A job is of a new kind if it has other columns, another system or another graph. */
function trainingQuestion(request: RequestFor<'train'>): Question {
  const { system, job } = request.training
  const graph = job.kind === 'train' ? job.network.model : job.input.learning?.model
  return questionOf([usedIn(request), system, graph], `${requestText(request)}${columnsText(request)}${graphText(graph)}`)
}

/** The approval of a training covers the scores of its network, or of any estimator, on the same columns. */
function scoringQuestion(request: Modelling, graph: Graph): Question {
  return questionOf([usedIn(request), 'score', graph], `score models on ${request.table}${columnsText(request)}${graphText(graph)}`)
}

type Graph = Network['model'] | undefined
const graphText = (graph: Graph): string => (graph ? `, with the network ${graph.name}` : '')

async function ask({ attempt, dir, rules, note }: Task, question: Question): Promise<void> {
  if (!rules.approve || isApproved(dir, question)) return
  const answered = awaitAnswer(dir, question, attempt.signal)
  note(`a request waits for you: ${question.text}. To allow it, run: tutti site approve ${shortId(question)}`)
  attempt.send({ type: 'waiting', reason: `its owner must approve the request ${shortId(question)}` })
  await answered
}

const allowsNetworks = ({ systems }: Rules): boolean =>
  offeredSystems().some(
    ({ id, kind, family }) => (kind === 'deep' || family === 'federated') && (systems === 'any' || systems.includes(id)),
  )

async function score(request: RequestFor<'score'>, task: Task, rows: Selected): Promise<Outcome> {
  const { rules } = task
  const { model, epsilon, target } = request
  refuseUnless(epsilon === undefined || target?.classes, 'with differential privacy, it scores only classes')
  if ('estimator' in model) openly(() => requireOfferedEstimator(model.estimator))
  else refuseUnless(allowsNetworks(rules), 'its rules allow no system for networks')
  await ask(task, scoringQuestion(request, 'estimator' in model ? undefined : model.model))
  return await scoreAtSite(request, task, rows)
}
