/** The questions that depend on the rows of a site. Their ids leave, so they are keyed with its secret. */
import { groupBy } from '../../base/group-by.ts'
import { foldCase } from '../../data/spellings.ts'
import type { RequestFor } from '../shared/request.ts'
import type { Description, Selection } from '../shared/selection.ts'
import { hexOf } from './approvals.ts'
import { askOwner, type Need, questionFor } from './ask-owner.ts'
import { declaredWords, type Selected } from './own-table.ts'
import { type Assessment, assessRisks, type Risk } from './risks.ts'
import { selectRows } from './select-rows.ts'
import { readSite } from './site-folder.ts'
import { appendLog } from './site-log.ts'
import type { Task } from './task.ts'

interface Word extends Need {
  readonly column: string
  readonly word: string
}

/** The words of a description, except those that the owner has written into the rules. */
export function wordsIn({ columns, classes = [] }: Description, request: RequestFor<'describe'>, { table, attempt }: Task): Word[] {
  const secret = attempt.secretFor('questions')
  const target = classes.length > 0 ? table.column(request.target!).name : undefined
  return columns.flatMap(({ name: column, words }) => {
    if (!words) return []
    const declared = new Set(declaredWords(table.column(column)))
    const all = [...new Set([...words, ...(column === target ? classes : [])])].filter((word) => !declared.has(word))
    return all.map((word) => ({ id: hexOf(secret, request.table, column, foldCase(word)), column, word }))
  })
}

/** It has every word, because the owner must see all that would leave. */
export const wordsText = (words: readonly Word[]): string =>
  groupBy(words, ({ column }) => column)
    .map((same) => `${same[0].column} (${same.map(({ word }) => word).join(', ')})`)
    .join('; ')

export async function approveWords(description: Description, request: RequestFor<'describe'>, task: Task): Promise<void> {
  await askOwner(task, wordsIn(description, request, task), (words) =>
    questionFor(words, `tell the group that ${request.table} has these categories: ${wordsText(words)}`),
  )
}

export function risksAtSite(selection: Selection, selected: Selected, { dir, rules, table, attempt }: Task): Assessment {
  const { trusted, firstTrusted } = readSite(dir)
  const group = { members: attempt.start.members, hasNewMembers: trusted !== firstTrusted }
  return assessRisks(selection, selected, { dir, rules, table, ...group, secret: attempt.secretFor('questions') })
}

/** Of the risks that differ only in their counts, it names the first. */
export function risksText(risks: readonly Risk[]): string {
  const texts = groupBy(risks, ({ text }) => text.replace(/ only \d.*/, '')).map(([first]) => first.text)
  return `results may describe single persons or sites: ${texts.join('; ')}`
}

/** Every request gets its rows here. @throws {Refusal} if they are too few, or if the owner does not accept their risks */
export async function approvedRows(selection: Omit<RequestFor<'count'>, 'task'>, task: Task): Promise<Selected> {
  const selected = selectRows(selection, task)
  const { risks, remember } = risksAtSite(selection, selected, task)
  await askOwner(task, risks, (missing) => questionFor(missing, `use the table ${selection.table}, although ${risksText(missing)}`))
  // A tally sums no values, and the classes may still change.
  if (!remember || selection.tally) return selected
  if (risks.length > 0 && !task.rules.approve)
    appendLog(task.dir, { text: `not asked, because approve is false, although ${risksText(risks)}` })
  remember()
  return selected
}
