/** Explains a whole model on its background rows. */
import { resolve } from 'node:path'
import { listed } from '../../../base/text/fault-text.ts'
import { constantColumns } from '../../../estimators/explain/rare-rows.ts'
import { backgroundDependence, explainBackground } from '../../../estimators/explain/whole-model.ts'
import { strongestCurve } from '../../../estimators/explain/effect-text.ts'
import { showLongWork } from '../../terminal/progress.ts'
import type { Explaining } from './explaining.ts'
import { modelPictures } from './pictures.ts'
import { dependenceText, importanceText, methodText } from './wording.ts'

export async function explainModel(explaining: Explaining): Promise<void> {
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
  if (table ?? target) {
    const cells = importances.map(({ column, importance }) => [column, importance])
    await table?.write(
      [
        { name: 'column', type: 'text' },
        { name: 'importance', type: 'number' },
      ],
      cells,
    )
    await target?.sink.write(modelPictures(importances, shown, unit, explaining, target.format))
    await (table ?? target?.sink)?.finish()
    output.result({ ...facts, file: resolve(flags.output!) }, () => `${flags.output}: the explanation of ${explaining.title}`)
    return
  }
  const classes = new Set(rows.map((row) => row.class))
  const explained = classes.size > 1 ? 'the predicted class' : rows[0]!.class
  output.result(facts, () =>
    [importanceText(importances, unit, explained, explaining), dependenceText(shown, explaining), methodText(method, unit, backgroundRows)]
      .filter(Boolean)
      .join('\n\n'),
  )
}
