/** Explains a whole model on its background rows. */
import { resolve } from 'node:path'
import { listed } from '../../base/text/fault-text.ts'
import { constantColumns } from '../../estimators/explain/rare-rows.ts'
import { backgroundDependence, explainBackground } from '../../estimators/explain/whole-model.ts'
import { strongestCurve } from '../../estimators/explain/effect-text.ts'
import type { Explaining } from './explaining.ts'
import { modelPictures } from './pictures.ts'
import { showLongWork } from '../caller.ts'

export async function explainModel(explaining: Explaining) {
  const { flags, output, opened, background, options, target, table } = explaining
  const { method, unit, backgroundRows, importances, rows } = await showLongWork(
    output,
    { title: 'importances', unit: 'steps' },
    (onProgress) => explainBackground(opened.model, background, { ...options, onProgress, ...(flags.method && { method: flags.method }) }),
  )
  const constant = new Set(explaining.image ? [] : constantColumns(background))
  const unknown = importances.flatMap(({ column }) => (constant.has(column) ? [explaining.nameOf(column)] : []))
  if (unknown.length > 0)
    output.note(`the background rows have only one value of ${listed(unknown)}, so no effect is shown (for other rows, add --background)`)
  const columns = importances.flatMap(({ column, importance }, at) => (at < flags.top && importance > 0 ? [column] : []))
  const curves =
    columns.length === 0 || explaining.image
      ? []
      : await showLongWork(output, { title: 'partial dependence', unit: 'columns' }, (onProgress) =>
          backgroundDependence(opened.model, background, { ...options, columns, onProgress }),
        )
  const shown = columns.flatMap((column) => strongestCurve(curves, column) ?? [])
  const facts = {
    model: opened.answerer.name,
    method,
    unit,
    backgroundRows,
    rows: background.sample.rows,
    importances,
    partialDependence: curves,
  }
  await table?.write(
    [
      { name: 'column', type: 'text' },
      { name: 'importance', type: 'number' },
    ],
    importances.map(({ column, importance }) => [column, importance]),
  )
  await target?.sink.write(modelPictures(importances, shown, unit, explaining, target.format))
  await (table ?? target?.sink)?.finish()
  const explained = new Set(rows.map((row) => row.class)).size > 1 ? 'the predicted class' : rows[0]!.class
  const file = flags.output === undefined ? undefined : resolve(flags.output)
  return { kind: 'model', facts: { ...facts, file }, shown, explained } as const
}
