/**
 * The questions of a site to its owner. Each is a file of text in `approvals/`, whose ending is its state. A file of JSON beside it says
 * what else it covers. A question stays until the owner answers it, also if its request has ended.
 */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { ConfigError } from '../../base/errors.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { hashOf } from '../../engine/privacy/ciphers.ts'
import { headOf } from '../../stored/format.ts'
import { approvalFormat } from '../../stored/site.ts'
import { makePrivateFolder, readChecked } from '../link/private-files.ts'
import { label } from '../shared/fields.ts'
import { plan } from '../shared/plan.ts'
import { appendLog } from './site-log.ts'

const details = v.object({
  /** The ids of the words, risks and jobs that an approval allows, besides its own. */
  grants: v.optional(v.array(v.string())),
  /** `firstJob` identifies the categories and the preprocessing of the first private job of the plan. */
  plan: v.optional(v.object({ ...plan, columns: v.array(label), firstJob: v.optional(v.string()) })),
  /** The id of the approval that came with this one, and is withdrawn with it. */
  implies: v.optional(v.string()),
  isImplied: v.optional(v.boolean()),
  /** The answers of the owner are numbered from 1, because a later one overrules an earlier one. */
  turn: v.optional(v.number()),
})

export interface Question extends Readonly<v.InferOutput<typeof details>> {
  readonly id: string
  readonly text: string
}

/** A question that is asked again is open, and also keeps its last state. */
const states = ['open', 'approved', 'withdrawn', 'refused'] as const
export type State = (typeof states)[number]

const pathOf = (dir: string, id: string, ending: State | 'json' | 'due'): string => join(dir, 'approvals', `${id}.${ending}`)

export const hexOf = (...parts: readonly (string | Uint8Array)[]): string => Buffer.from(hashOf(...parts)).toString('hex')

/** The owner types only the start of an id. */
export const shortId = ({ id }: Question): string => id.slice(0, 6)

export const hasState = (dir: string, { id }: Question, state: State): boolean => existsSync(pathOf(dir, id, state))

/** The coordinator is owed the answer to a question until its request is approved, or until any site has refused it. */
export function setAnswerDue(dir: string, { id }: Question, isDue: boolean): void {
  makePrivateFolder(join(dir, 'approvals'))
  if (isDue) replaceFile(pathOf(dir, id, 'due'), new Uint8Array(0))
  else rmSync(pathOf(dir, id, 'due'), { force: true })
}

/** Whether the owner has refused a question while no request was waiting for the answer. */
export const hasKeptRefusal = (dir: string, question: Question): boolean =>
  existsSync(pathOf(dir, question.id, 'due')) && !hasState(dir, question, 'open')

const readDetails = (dir: string, id: string) =>
  existsSync(pathOf(dir, id, 'json')) ? readChecked(approvalFormat, details, pathOf(dir, id, 'json')) : {}

/** Changes what a question covers, but not its state. */
export function writeDetails(dir: string, { id, text: _, ...more }: Question): void {
  makePrivateFolder(join(dir, 'approvals'))
  replaceFile(pathOf(dir, id, 'json'), Buffer.from(JSON.stringify({ ...headOf(approvalFormat), ...readDetails(dir, id), ...more })))
}

export function writeQuestion(dir: string, question: Question, state: State): void {
  writeDetails(dir, question)
  replaceFile(pathOf(dir, question.id, state), Buffer.from(shownText(question.text)))
}

export function questionsIn(dir: string, state: State): Question[] {
  const names = existsSync(join(dir, 'approvals')) ? readdirSync(join(dir, 'approvals')) : []
  const ids = names.filter((name) => name.endsWith(`.${state}`)).map((name) => name.split('.')[0]!)
  return ids.flatMap((id) => {
    try {
      return { id, text: readFileSync(pathOf(dir, id, state), 'utf8'), ...readDetails(dir, id) }
    } catch (error) {
      // The owner answers in another process.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
      throw error
    }
  })
}

export interface Decision {
  readonly question: Question
  readonly isYes: boolean
}

/** The approvals and withdrawals, the latest first. */
export function decisionsIn(dir: string): Decision[] {
  const decided = (state: State) => questionsIn(dir, state).map((question) => ({ question, isYes: state === 'approved' }))
  return [...decided('withdrawn'), ...decided('approved')].sort((a, b) => (b.question.turn ?? 0) - (a.question.turn ?? 0))
}

/** Gives a question one state. The site continues when a question is no longer open, so that file goes last. */
export function settle(dir: string, question: Question, next: State): void {
  writeQuestion(dir, question, next)
  if (next === 'approved') setAnswerDue(dir, question, false)
  for (const state of states.toReversed()) if (state !== next) rmSync(pathOf(dir, question.id, state), { force: true })
}

/** A refusal also withdraws an earlier approval. @throws {ConfigError} unless there is a question with this short id */
export function answer(dir: string, typed: string, isYes: boolean): Question {
  const question = states.flatMap((state) => questionsIn(dir, state)).find((each) => shortId(each) === typed.toLowerCase())
  if (!question) throw new ConfigError(`site approve: no request with the id ${typed} is waiting (tutti site approve lists the open ones)`)
  const wasApproved = hasState(dir, question, 'approved') || hasState(dir, question, 'withdrawn')
  const next = isYes ? 'approved' : wasApproved ? 'withdrawn' : 'refused'
  const log = (): void => appendLog(dir, { text: `the owner has ${next}: ${question.text}` })
  // The log must show an approval before its first message, and a withdrawal after the last one.
  if (next !== 'withdrawn') log()
  const turn = 1 + (decisionsIn(dir)[0]?.question.turn ?? 0)
  const implied = questionsIn(dir, 'approved').find((each) => each.id === question.implies && each.isImplied)
  if (implied && !isYes) settle(dir, implied, 'withdrawn')
  settle(dir, { ...question, turn, isImplied: false }, next)
  if (next === 'withdrawn') log()
  return question
}
