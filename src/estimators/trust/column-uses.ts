import { shellWord } from '../../base/text/shell-word.ts'
import { type ColumnKind, columnKinds } from '../../data/preprocessing/column-kinds.ts'
import type { Dataset } from '../../data/dataset.ts'
import { namesInFile, tableOf } from '../../data/preprocessing/table.ts'
import type { HeldOut } from '../model-selection/hold-out.ts'
import { Transformer } from '../../data/preprocessing/transformer.ts'
import type { Pipeline } from '../pipeline.ts'
import { fileColumns, filesAdvice } from '../../data/preprocessing/file-columns.ts'
import { personColumns } from '../../data/preprocessing/persons.ts'

/** How a fit has used one column of the user's table. */
export interface ColumnUse {
  readonly column: string
  readonly use: Exclude<ColumnKind, 'id'> | 'dropped'
  /** Why the column was dropped, with the flag that changes this. */
  readonly reason?: string
}

/** Lists the columns of a table. @param source - The table before it was split @param model - Fitted on `parts.train` */
export function columnUses(
  { source, assumed = [] }: Dataset,
  { train, rule, weights }: HeldOut,
  model: Pipeline,
  groups = 'the groups of --split',
): ColumnUse[] {
  const [table, nameOf, [first]] = [tableOf(train), namesInFile(train), model.steps_]
  const used = first instanceof Transformer ? new Set(first.fitted.parts.flatMap((part) => part.columns)) : undefined
  const dropped = (column: unknown, reason: string): ColumnUse => ({ column: String(column), use: 'dropped', reason })
  const features = columnKinds(table).map(({ name, kind, reason }, at): ColumnUse => {
    const { words } = table.columns[at]
    if (used?.has(at) !== false) return { column: nameOf(name), use: kind !== 'id' ? kind : words ? 'text' : 'number' }
    const flag = `${words ? '--categorical' : '--numeric'} ${shellWord(String(train.columnNumbers?.[at] ?? name))}`
    if (fileColumns(table).includes(at)) return dropped(nameOf(name), `it names files; ${filesAdvice}`)
    const identifies = kind === 'id' ? reason : personColumns(table).includes(at) && 'it identifies persons'
    return dropped(nameOf(name), identifies ? `${identifies}; to use it, add ${flag}` : (reason ?? 'this model does not use it'))
  })
  return [
    ...features,
    ...[source?.options['ignore'] ?? []].flat().map((column) => dropped(column, 'it is listed in --ignore')),
    ...assumed.filter(({ kind }) => kind === 'index').map(({ column }) => dropped(`column ${column}`, 'it only numbers the rows')),
    ...(rule.column !== undefined && rule.reason === undefined ? [dropped(rule.column, `it has ${groups}`)] : []),
    ...(weights ? [dropped(weights.column, 'it has the weights of --weight')] : []),
  ]
}
