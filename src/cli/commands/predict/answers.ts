import { faultText, listed } from '../../../base/text/fault-text.ts'
import { findCategory } from '../../../data/spellings.ts'
import { ConfigError } from '../../../base/errors.ts'
import { type Answers, probabilitiesAt, valuesAt, bestProbabilityAt } from '../../../nn/inference/prediction.ts'
import { type Column, distinctColumns, type Row } from '../../tables/columns.ts'
import type { KeptRow } from '../../../estimators/predict/kept-columns.ts'
import { type ModelFlags, refuseFlags } from './model-flags.ts'
import type { Opened } from '../../../estimators/predict/open-answerer.ts'
import type { Answerer } from '../../../nn/inference/answerer.ts'

/**
 * The prediction for one row: the most likely classes with their probabilities, the output values, or generated text. `kept` has the
 * columns of `--keep`, and `probabilityOf` is for `--probability-of`.
 */
export type Answer = { readonly kept?: KeptRow; readonly probabilityOf?: number } & (
  | { readonly classes: readonly { readonly class: number | string; readonly probability?: number }[] }
  | { readonly values: readonly number[] }
  | { readonly text: string }
)

/** Converts a block to its `top` most likely classes or its values, row by row. Ties go to the first class. */
export function answersOf(answers: Answers, opened: Opened, flags: ModelFlags): Answer[] {
  const { top, probabilityOf } = flags
  const { scores, texts, probability } = answers
  // The classes of a network that are named 0, 1, 2, … are printed as numbers.
  const isNumbered = opened.kind === 'network' && answers.classes?.every((name, at) => name === String(at))
  const classes = isNumbered ? [...answers.classes!.keys()] : answers.classes
  if (!scores && !(classes?.length === 2 && probability && !Number.isNaN(probability[0])))
    refuseFlags(flags, ['probabilityOf'], opened.answerer.name, 'a classifier with a probability for each class')
  const wanted = classes && probabilityOf !== undefined ? classNumber(probabilityOf, classes) : undefined
  return Array.from({ length: answers.rows }, (_, row): Answer => {
    if (texts) return { text: texts[row]! }
    if (!classes) return { values: valuesAt(answers, row) }
    if (!scores) {
      const only = [{ class: classes[answers.values[row]!] ?? '', ...bestProbabilityAt(answers, row) }]
      return wanted === undefined ? { classes: only } : { classes: only, probabilityOf: probabilitiesAt(answers, row)[wanted]! }
    }
    const shares = probabilitiesAt(answers, row)
    const order = shares.map((_, k) => k).sort((a, b) => shares[b]! - shares[a]! || a - b)
    const best = order.slice(0, top).map((k) => ({ class: classes[k]!, probability: shares[k]! }))
    return wanted === undefined ? { classes: best } : { classes: best, probabilityOf: shares[wanted]! }
  })
}

/** Finds the class of `--probability-of`. @throws {ConfigError} if the model has no such class */
function classNumber(name: string, classes: NonNullable<Answers['classes']>): number {
  const names = Array.from(classes, String)
  const at = names.indexOf(findCategory(name, (each) => names.includes(each)) ?? name)
  if (at >= 0) return at
  throw new ConfigError(faultText('--probability-of: unknown class', `one of ${listed(names)}`, `'${name}'`, 'check the spelling'))
}

/** A prediction as a row of a table. With `probabilityOf`, probabilities keep all digits, because rounding would tie the best rows. */
export function answerCells(answer: Answer, kept: Row = Object.values(answer.kept ?? {})): Row {
  if (!('classes' in answer)) return kept.concat('values' in answer ? answer.values : answer.text)
  const cells = [...kept]
  for (const { class: name, probability } of answer.classes) {
    cells.push(name)
    if (probability !== undefined) cells.push(answer.probabilityOf === undefined ? Number(probability.toPrecision(6)) : probability)
  }
  if (answer.probabilityOf !== undefined) cells.push(answer.probabilityOf)
  return cells
}

/** The columns of {@link answerCells}. If one of `inputs` has the name of a prediction, the prediction gets `predicted_` in front. */
export function answerColumns(answer: Answer, model: Answerer, { probabilityOf }: ModelFlags, inputs?: readonly Column[]): Column[] {
  const own = columnsOf(answer, model)
  if (probabilityOf !== undefined) own.push({ name: `probability_${probabilityOf}`, type: 'number' })
  if (!inputs) return [...Object.keys(answer.kept ?? {}).map((name): Column => ({ name, type: 'text' })), ...own]
  // Databases and Excel's tables ignore the case of names.
  const taken = new Set(inputs.map(({ name }) => name.toLowerCase()))
  const renamed = own.map((column) => (taken.has(column.name.toLowerCase()) ? { ...column, name: `predicted_${column.name}` } : column))
  return [...inputs, ...distinctColumns([...inputs, ...renamed]).slice(inputs.length)]
}

function columnsOf(answer: Answer, { classes }: Answerer): Column[] {
  if ('values' in answer) return answer.values.map((_, k) => ({ name: answer.values.length === 1 ? 'value' : `value${k}`, type: 'number' }))
  if ('text' in answer) return [{ name: 'continuation', type: 'text', predicted: 'continuation' }]
  const hasFractionalClass = classes?.some((name) => typeof name === 'number' && !Number.isSafeInteger(name))
  return answer.classes.flatMap(({ class: name, probability }, k): Column[] => {
    const place = k === 0 ? '' : k + 1
    const type = typeof name === 'string' ? 'text' : hasFractionalClass ? 'number' : 'integer'
    const best = { name: `class${place}`, type, predicted: 'class' } as const
    return probability === undefined ? [best] : [best, { name: `probability${place}`, type: 'number' }]
  })
}
