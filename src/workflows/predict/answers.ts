import { cellAt, type FilledColumn, rowCount } from '../../data/tables/cells.ts'
import { distinctColumns, textOf } from '../../data/tables/columns.ts'
import type { KeptRow } from './kept-columns.ts'
import { labelPrediction, type Prediction } from '../../nn/inference/prediction.ts'
import type { Finding } from '../../data/media/targets/target-kind.ts'

interface LikelyClass {
  readonly class: number | string
  probability?: number
}

/**
 * The prediction for one row: the most likely classes with their probabilities, the output values, or generated text. `kept` has the
 * columns of `--keep`, and `probabilityOf` is for `--probability-of`.
 */
export type Answer = { readonly kept?: KeptRow; readonly probabilityOf?: number; readonly rank?: number } & (
  | { readonly classes: readonly LikelyClass[] }
  | ({ readonly values: readonly number[] } & Pick<Prediction, 'labels' | 'probabilities'>)
  | Finding
)

/** Converts the result of `answerTable` to the objects of `--json` and of the server. Kept cells become texts. */
export function answersOf(table: readonly FilledColumn[], kept: readonly FilledColumn[] = []): Answer[] {
  const columns = distinctColumns(kept.map(({ column }) => column))
  const keptAt = (row: number): KeptRow => Object.fromEntries(columns.map(({ name }, at) => [name, textOf(cellAt(kept[at]!.cells, row))]))
  return Array.from({ length: rowCount(table[0]!.cells) }, (_, row) =>
    kept.length > 0 ? { kept: keptAt(row), ...answerAt(table, row) } : answerAt(table, row),
  )
}

function answerAt(table: readonly FilledColumn[], row: number): Answer {
  const { predicted } = table[0]!.column
  if (predicted === 'continuation') return { text: cellAt(table[0]!.cells, row) as string }
  if (predicted === 'text' || predicted === 'boxes' || predicted === 'mask') return { [predicted]: cellAt(table[0]!.cells, row) }
  if (table[1]?.column.isRank) return { ...answerAt(table.slice(0, 1), row), rank: cellAt(table[1].cells, row) as number }
  if (!predicted) return { values: table.map(({ cells }) => cellAt(cells, row) as number) }
  if (predicted === 'labels') {
    const names = table.slice(1).map(({ column }) => column.name.replace(/^(predicted_)?probability_/, ''))
    const values = table.slice(1).map(({ cells }) => cellAt(cells, row) as number)
    const { prediction: _, ...named } = labelPrediction(names, values)
    return { ...named, values }
  }
  const classes: LikelyClass[] = []
  for (const { column, cells } of table) {
    const cell = cellAt(cells, row)
    if (column.name.startsWith('probability_')) return { classes, probabilityOf: cell as number }
    if (column.predicted) classes.push({ class: (cell as LikelyClass['class'] | null) ?? '' })
    else if (cell !== null) classes.at(-1)!.probability = cell as number
  }
  return { classes }
}
