/** The questions of a site to its owner. Each is a file in `approvals/`, whose ending is its state. */
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ConfigError } from '../../base/errors.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { hashOf } from '../../engine/privacy/ciphers.ts'
import { makePrivateFolder } from '../link/private-files.ts'
import { Refusal } from './rules.ts'
import { appendLog } from './site-log.ts'

/** A question that waits for the owner. */
export interface Question {
  readonly id: string
  readonly text: string
}

type State = 'open' | 'approved'

const pathOf = (dir: string, id: string, state: State): string => join(dir, 'approvals', `${id}.${state}`)
const hex = (...parts: readonly (string | Uint8Array)[]): string => Buffer.from(hashOf(...parts)).toString('hex')

/** A question whose answer holds for all requests of the same `kind`. */
export const questionOf = (kind: unknown, text: string): Question => ({ id: hex(JSON.stringify(kind)), text })

/** The owner types only the start of an id. */
export const shortId = ({ id }: Question): string => id.slice(0, 6)

export const isApproved = (dir: string, { id }: Question): boolean => existsSync(pathOf(dir, id, 'approved'))

export function writeQuestion(dir: string, { id, text }: Question, state: State): void {
  makePrivateFolder(join(dir, 'approvals'))
  writeFileSync(pathOf(dir, id, state), shownText(text))
}

/** Waits until the owner has answered. @throws {Refusal} if the answer is no */
export async function awaitAnswer(dir: string, question: Question, signal: AbortSignal): Promise<void> {
  const open = pathOf(dir, question.id, 'open')
  writeQuestion(dir, question, 'open')
  try {
    while (existsSync(open)) await sleep(200, undefined, { signal })
  } finally {
    rmSync(open, { force: true })
  }
  if (!isApproved(dir, question)) throw new Refusal('its owner has not approved the request')
}

export function questionsIn(dir: string, state: State): Question[] {
  const names = existsSync(join(dir, 'approvals')) ? readdirSync(join(dir, 'approvals')) : []
  const ids = names.filter((name) => name.endsWith(`.${state}`)).map((name) => name.split('.')[0]!)
  return ids.map((id) => ({ id, text: readFileSync(pathOf(dir, id, state), 'utf8') }))
}

/** A refusal also withdraws an earlier approval. @throws {ConfigError} unless there is a question with this short id */
export function answer(dir: string, typed: string, isYes: boolean): Question {
  for (const state of ['open', 'approved'] as const) {
    const question = questionsIn(dir, state).find((each) => shortId(each) === typed.toLowerCase())
    if (!question) continue
    appendLog(dir, { text: `the owner has ${isYes ? 'approved' : 'refused'}: ${question.text}` })
    if (isYes) renameSync(pathOf(dir, question.id, state), pathOf(dir, question.id, 'approved'))
    else rmSync(pathOf(dir, question.id, state))
    return question
  }
  throw new ConfigError(`site approve: no request with the id ${typed} is waiting (tutti site approve lists the open ones)`)
}

/** A site remembers this many sets of rows. */
const mostSets = 50

/**
 * Two totals over nearly the same rows reveal the rows in which they differ. This finds the smallest difference to an earlier set.
 * @param ids - The rows of the new request
 * @returns the number of rows in that difference, or Infinity for the first set; and a function that remembers the new set
 */
export function smallestChange(dir: string, ids: Uint32Array): { readonly id: string; readonly rows: number; remember(): void } {
  const [folder, sorted] = [join(dir, 'rows'), ids.toSorted()]
  const id = hex(bytesOf(sorted))
  makePrivateFolder(folder)
  const paths = readdirSync(folder).map((name) => join(folder, name))
  if (paths.includes(join(folder, id))) return { id, rows: Infinity, remember() {} }
  const differences = paths.map((path) => difference(sorted, new Uint32Array(new Uint8Array(readFileSync(path)).buffer)))
  return {
    id,
    rows: Math.min(...differences),
    remember() {
      writeFileSync(join(folder, id), bytesOf(sorted))
      for (const old of paths.sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs).slice(mostSets - 1)) rmSync(old)
    },
  }
}

function difference(a: Uint32Array, b: Uint32Array): number {
  let common = 0
  for (let i = 0, j = 0; i < a.length && j < b.length; ) {
    const order = a[i]! - b[j]!
    if (order === 0) common++
    if (order <= 0) i++
    if (order >= 0) j++
  }
  return a.length + b.length - 2 * common
}
