import { ConfigError } from '../../../base/errors.ts'
import { faultText, listed } from '../../../base/text/fault-text.ts'
import { columnIndex } from '../../../data/readers/table-columns.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import { type ExampleColumns, exampleColumns } from './find-examples.ts'

/** The columns that the user has named, by name or by number. */
export interface NamedColumns {
  readonly text?: string | undefined
  readonly target?: string | undefined
  /** Whether the table must have answers, because the task or the model allows nothing else. */
  readonly isRequired: boolean
}

/**
 * Like {@link exampleColumns}, but the user's choice comes first.
 * @returns undefined if the table has running text, or a target that is no answer
 * @throws {ConfigError} if a column is unknown, or the choice is not clear
 */
export function chooseColumns(
  names: readonly string[],
  { text, target, isRequired }: NamedColumns,
  known: Pick<TextJSON, 'column' | 'answerColumn'>,
  isChat: (name: string) => boolean,
): ExampleColumns | undefined {
  const nameOf = (flag: string, column: string): string => {
    const place = names.includes(column) ? column : column === 'first' ? 0 : column === 'last' ? -1 : column
    return names[columnIndex(flag, place, names.length, names)]!
  }
  const usualPair = exampleColumns(names, {}, () => false)
  if (text === undefined && target !== undefined && target === usualPair?.answerColumn && known.column === undefined) return usualPair
  const usualAnswer = [known.answerColumn, 'completion'].find((name) => names.includes(name!))
  if (target === undefined) {
    if (!isRequired && text !== undefined && !names.includes(text)) return undefined
    const found = exampleColumns(names, text === undefined ? known : { column: nameOf('--text', text) }, isChat)
    if (found || !isRequired) return found
  } else if (!isRequired && (target !== usualAnswer || (target !== known.answerColumn && !names.includes('prompt')))) return undefined

  const answerColumn = nameOf('--target', target ?? usualAnswer ?? 'last')
  const others = names.filter((name) => name !== answerColumn)
  const usual = others.length === 1 ? others[0] : [known.column, 'prompt'].find((name) => others.includes(name!))
  const column = text === undefined ? usual : nameOf('--text', text)
  if (column !== undefined && column !== answerColumn) return { column, answerColumn }
  const expected = 'one column of prompts and another of answers'
  throw new ConfigError(faultText('text: the pairs are not clear', expected, listed(names), 'name them with --text and --target'))
}
