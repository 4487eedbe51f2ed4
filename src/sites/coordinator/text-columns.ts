/** Chooses the columns that a model of texts reads at the sites. */
import { ConfigError } from '../../base/errors.ts'
import { listed } from '../../base/text/fault-text.ts'
import { sideColumns } from '../../data/prompt-text.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { chooseColumns, type NamedColumns } from '../../nn/pretrained/chat/choose-columns.ts'
import { answeringText, continuingText } from '../../nn/pretrained/chat/find-examples.ts'
import type { AgreedColumn, Selection } from '../shared/selection.ts'
import type { SiteTable } from './site-table.ts'

/**
 * @returns the model with the names of its columns, and the columns of a request in their order
 * @throws {ConfigError} if the table does not suit a language model
 */
export function languageColumns({ selection, chats }: SiteTable, given: TrainedModel, named: Partial<NamedColumns> = {}) {
  const { columns, target, epsilon } = selection
  if (epsilon !== undefined) throw new ConfigError('sites: a language model cannot learn with differential privacy (leave out epsilon)')
  if (target) throw new ConfigError('sites: a language model needs a table without a target (leave it out, or call replaceHead)')
  if (!given.origin) throw new ConfigError('sites: the owners lack the tokenizer of this model (start from a pretrained one)')
  const known = given.table.text!
  const names = columns.map(({ name }) => name)
  const isRequired = named.isRequired === true || named.target !== undefined || known.source !== undefined
  const isChat = (name: string): boolean => chats.includes(name)
  const found = chooseColumns(names, { ...named, isRequired }, known, isChat)
  const [side] = Object.values(sideColumns(found?.column, names, known)).filter((name) => name !== found?.answerColumn)
  if (found && side)
    throw new ConfigError(`sites: a prompt has only one column — got ${found.column} and ${side} (join them, or ignore ${side})`)
  const text = found
    ? answeringText(known, found, Object.values(found).some(isChat))
    : continuingText(known, textColumn(columns, named.text ?? known.column))
  if (!found && (named.text ?? text.column) !== text.column)
    throw new ConfigError(`--text: the sites offer no such column of text — expected ${listed(textNames(columns))}, got ${named.text}`)
  const asked: Selection['columns'] = [{ name: text.column!, words: [], ...(found && { holds: 'prompts' }) }]
  if (found?.answerColumn !== undefined) asked.push({ name: found.answerColumn, words: [], holds: 'answers' })
  if (found && isChat(found.column) && names.includes('tools')) asked.push({ name: 'tools', words: [], holds: 'tools' })
  return { network: new TrainedModel(given.model, given.values, { ...given.table, text }), columns: asked }
}

const textNames = (columns: readonly AgreedColumn[]): string[] => columns.filter(({ words }) => words).map(({ name }) => name)

/** The column that a text model reads. @param known - The one that it has read before */
export function textColumn(columns: readonly AgreedColumn[], known: string | undefined): string {
  const names = textNames(columns)
  if (known !== undefined && names.includes(known)) return known
  if (names.length === 1) return names[0]!
  throw new ConfigError(
    `sites: a text model reads one column of text — got ${listed(names) || 'none'} (ignore the others; owners must offer free text in their rules)`,
  )
}
