import { mean } from '../../base/statistics.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { termsIn } from '../../data/preprocessing/terms.ts'
import { label, quantityText } from './effect-text.ts'
import { type Explainable, openOutputs, outputWidth } from './model-outputs.ts'

/** A word must occur in `fewestRows`, whose mean prediction must be `leastErrors` standard errors from that of the other rows. */
const [fewestRows, leastErrors, mostWords] = [5, 3, 3]

/** A sentence with the words of a column that go with high and low predictions, for the clearest class. Undefined if no word does. */
export async function tellingWords(model: Explainable, rows: Dataset, at: number): Promise<string | undefined> {
  await using outputs = await openOutputs(model, rows)
  const [table, width, predictions] = [tableOf(rows), outputWidth(outputs), await outputs.of(rows)]
  const rowsWith = new Map<string, number[]>()
  for (const [row, code] of table.read(at, 0, rows.rows).entries())
    for (const word of new Set(termsIn(table.columns[at].words?.[code] ?? '', { analyzer: 'multilingual' })))
      (rowsWith.get(word) ?? rowsWith.set(word, []).get(word)!).push(row)
  const common = [...rowsWith].filter(([, { length }]) => length >= fewestRows && length < rows.rows)
  const effects = (width === 2 ? [1] : upTo(width)).flatMap((output) => {
    const values = upTo(rows.rows).map((row) => predictions[row * width + output])
    const middle = mean(values)
    const variance = mean(values.map((value) => (value - middle) ** 2))
    return common.map(([word, own]) => {
      const error = Math.sqrt(variance * (1 / own.length - 1 / rows.rows))
      return { word, output, errors: (mean(own.map((row) => values[row])) - middle) / error }
    })
  })
  const clear = effects.filter(({ errors }) => Math.abs(errors) > leastErrors).sort((a, b) => Math.abs(b.errors) - Math.abs(a.errors))
  if (clear.length === 0) return undefined
  const sides = Object.entries({ higher: 1, lower: -1 }).flatMap(([side, sign]) => {
    const best = clear.filter(({ output, errors }) => output === clear[0].output && sign * errors > 0).slice(0, mostWords)
    return best.length > 0 ? [`${side} in rows with ${best.map(({ word }) => `'${label(word)}'`).join(' or ')}`] : []
  })
  return `The ${quantityText(outputs.unit, outputs.classes[clear[0].output])} is ${sides.join(', and ')}.`
}
