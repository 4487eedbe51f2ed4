/** The questions about a kind of job. They depend only on the request. */
import { listed } from '../../base/text/fault-text.ts'
import { joinWords } from '../../base/text/format.ts'
import { upTo } from '../../base/up-to.ts'
import type { RequestFor } from '../shared/request.ts'
import { effectOf, type Selection } from '../shared/selection.ts'
import type { Network } from '../shared/training.ts'
import { hexOf, type Question, questionsIn, settle, writeDetails } from './approvals.ts'
import { askOwner } from './ask-owner.ts'
import { heldOutText, modelKindOf, requestText } from './request-text.ts'
import { appendLog } from './site-log.ts'
import type { Task } from './task.ts'

type Job = RequestFor<'train' | 'score' | 'profile'>
type Graph = Network['model'] | undefined

/** An id leaves out this share, in tenths. Stored approvals are named by their ids, so it must not follow the default of `--test`. */
const usualHeldOut = 2

const idOf = (kind: readonly unknown[], heldOut: number): string =>
  hexOf(JSON.stringify(heldOut === usualHeldOut ? kind : [...kind, heldOut]))

const namesIn = ({ table, columns, target }: Selection): unknown => [table, columns.map(({ name }) => name), target?.name]

/** With differential privacy, even a failure could reveal a row, so any change of the categories or the preprocessing is a new kind. */
function usedIn(job: RequestFor<'train' | 'score'>): unknown {
  const { table, columns, target, epsilon } = job
  return epsilon === undefined ? namesIn(job) : [table, columns, target, epsilon, effectOf(job)]
}

function rowsText({ columns, epsilon, heldOut }: Selection, graph?: Graph): string {
  const texts = columns.map(({ name, words }) => (words && epsilon !== undefined ? `${name} (${listed(words)})` : name))
  return `, from the columns ${joinWords(texts)}${graph ? `, with the network ${graph.name}` : ''}, with ${heldOutText(heldOut)}`
}

/** A job is of a new kind if it has other columns, another system, another graph or another share of held-out rows. */
export async function approveTraining(request: RequestFor<'train'>, task: Task): Promise<void> {
  const { system, job } = request.training
  const graph = job.kind === 'train' ? job.network.model : job.input.learning?.model
  const again = request.heldOut > 0 && request.epsilon === undefined ? ', and again on all rows' : ''
  const text = `${requestText(request)}${rowsText(request, graph)}${again}`
  const approval = await approveKind(request, [usedIn(request), system, graph], text, task)
  const isOwnApproval = approval?.id === idOf([usedIn(request), system, graph], request.heldOut)
  if (isOwnApproval) allowScoring(request, job.kind === 'train' ? graph : undefined, approval, task)
}

const scoringStart = ({ table }: Selection): string => `score models on ${table}`

export async function approveScoring(request: RequestFor<'score'>, task: Task): Promise<void> {
  const graph = 'estimator' in request.model ? undefined : request.model.model
  await approveKind(request, [usedIn(request), 'score', graph], `${scoringStart(request)}${rowsText(request, graph)}`, task)
}

/** Sums for each class reveal as much as a simple model does. */
export async function approveProfile(request: RequestFor<'profile'>, task: Task): Promise<void> {
  if (request.target && request.epsilon === undefined)
    await approveKind(request, [namesIn(request), 'profile'], `${requestText(request)}${rowsText(request)}`, task)
}

/** The approval of a training covers the scores of its network, or of any estimator, unless the owner has withdrawn those of this table. */
function allowScoring(request: RequestFor<'train'>, graph: Graph, training: Question, { dir }: Task): void {
  if (questionsIn(dir, 'withdrawn').some(({ text, isImplied }) => !isImplied && text.startsWith(`${scoringStart(request)},`))) return
  const question = {
    id: idOf([usedIn(request), 'score', graph], request.heldOut),
    text: `${scoringStart(request)}${rowsText(request, graph)}`,
    grants: request.epsilon === undefined ? [idOf([namesIn(request), 'profile'], request.heldOut)] : [],
  }
  writeDetails(dir, { ...training, implies: question.id })
  const earlier = questionsIn(dir, 'approved').find(({ id }) => id === question.id)
  const turn = Math.max(earlier?.turn ?? 0, training.turn ?? 0)
  if (earlier) return writeDetails(dir, { ...question, turn, isImplied: earlier.isImplied ?? true })
  appendLog(dir, { text: `the approval of the training also allows: ${question.text}` })
  settle(dir, { ...question, turn, isImplied: true }, 'approved')
}

/** @returns the approval that covers the job, unless the owner is never asked */
async function approveKind(job: Job, kind: readonly unknown[], text: string, task: Task): Promise<Question | undefined> {
  const id = idOf(kind, job.heldOut)
  // A fit ends with a second one on all rows.
  const ofShares = new Set(job.heldOut === 0 && job.epsilon === undefined ? upTo(10).map((tenths) => idOf(kind, tenths)) : [])
  const firstJob = job.epsilon === undefined || job.task === 'profile' ? undefined : hexOf(JSON.stringify(usedIn(job)))
  const isCoveredBy = ({ id: other, grants = [], plan }: Question): boolean =>
    plan ? isPlanned(job, plan, task) && (plan.firstJob ?? firstJob) === firstJob : [other, ...grants].some((each) => ofShares.has(each))
  const [approval] = await askOwner(task, [{ id, isCoveredBy }], () => ({ id, text }))
  if (approval?.plan && firstJob) writeDetails(task.dir, { ...approval, plan: { ...approval.plan, firstJob } })
  return approval
}

function isPlanned(job: Job, plan: NonNullable<Question['plan']>, { table }: Task): boolean {
  const columns = new Set(plan.columns)
  const isNetwork = job.task === 'score' && !('estimator' in job.model)
  const model = job.task === 'train' ? modelKindOf(job.training.system) : isNetwork ? 'network' : undefined
  return (
    job.table === plan.table &&
    job.epsilon === plan.epsilon &&
    (job.target === undefined || table.column(job.target.name).name === plan.target) &&
    (job.heldOut === 0 || job.heldOut === plan.heldOut) &&
    job.columns.every(({ name }) => columns.has(table.column(name).name)) &&
    (model === undefined || plan.models.includes(model))
  )
}
