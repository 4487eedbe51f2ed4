/** Converts a block of answers to the columns of a table, without an object for each row. */
import { ConfigError } from '../../base/errors.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { upTo } from '../../base/up-to.ts'
import { findCategory } from '../../data/spellings.ts'
import { type FilledColumn, mapCells } from '../../data/tables/cells.ts'
import { type Column, distinctColumns } from '../../data/tables/columns.ts'
import { type Answers, decidedClass, predictionsOf, probabilitiesOfAll, shortest, toDigits } from '../../nn/inference/prediction.ts'
import type { Opened } from './open-answerer.ts'
import type { Finding } from '../../data/media/targets/target-kind.ts'
import { alikeFinder } from '../../data/readers/alike-classes.ts'

export interface AnswerShape {
  /** The number of most likely classes per row (default: 1). */
  readonly top?: number | undefined
  /** The class whose probability each row also gets. */
  readonly probabilityOf?: string | undefined
  /** Whether probabilities keep more than six digits (default: only with `probabilityOf`, because rounding would tie the best rows). */
  readonly keepsDigits?: boolean | undefined
}

type Classes = NonNullable<Answers['classes']>

/** One class for each row, with its probability if the model has one. */
interface Choice {
  readonly codes: Int32Array
  readonly shares: Float64Array | undefined
}

/** The most likely classes, the values or the texts. @throws {ConfigError} if `probabilityOf` does not fit the model */
export function answerTable(answers: Answers, { kind, answerer }: Opened, shape: AnswerShape): FilledColumn[] {
  const { scores, texts, classes, probability } = answers
  if (shape.probabilityOf !== undefined && !scores && !(classes?.length === 2 && probability && !Number.isNaN(probability[0]))) {
    const what = `predict: --probability-of does not apply to ${answerer.name}`
    throw new ConfigError(faultText(what, 'a classifier with a probability for each class', 'another model', 'leave the flag out'))
  }
  if (texts) return [{ column: { name: 'continuation', type: 'text', predicted: 'continuation' }, cells: { values: texts } }]
  if (answers.findings) return [findingColumn(answers.findings)]
  if (answers.labels) return labelColumns(answers, answers.labels)
  if (kind === 'links') return [numbers('score', answers.values)]
  if (!classes) return valueColumns(answers)
  // The classes of a network that are named 0, 1, 2, … are printed as numbers.
  const isNumbered = kind === 'network' && classes.every((name, at) => name === String(at))
  return classColumns(answers, isNumbered ? upTo(classes.length) : classes, shape)
}

/** The cells of boxes and masks are objects, which a table of texts gets as JSON. */
function findingColumn(findings: readonly Finding[]): FilledColumn {
  const name = Object.keys(findings[0])[0] as keyof Finding
  return { column: { name, type: 'text', predicted: name }, cells: { values: findings.map((finding) => finding[name]) } }
}

const numbers = (name: string, values: ArrayLike<unknown>): FilledColumn => ({ column: { name, type: 'number' }, cells: { values } })

function valueColumns({ rows, values }: Answers): FilledColumn[] {
  const width = values.length / rows
  return upTo(width).map((at) => {
    const own = columnOf(values, rows, at)
    if (values instanceof Float32Array) for (let row = 0; row < rows; row++) own[row] = shortest(own[row])
    return numbers(width === 1 ? 'value' : `value${at}`, own)
  })
}

function labelColumns(answers: Answers, labels: readonly string[]): FilledColumn[] {
  const values = predictionsOf(answers).map(({ prediction }) => prediction)
  const shares = valueColumns(answers).map(({ cells }, at) => numbers(`probability_${labels[at]}`, cells.values))
  return [{ column: { name: 'labels', type: 'text', predicted: 'labels' }, cells: { values } }, ...shares]
}

function columnOf(values: ArrayLike<number>, rows: number, at: number): Float64Array {
  const own = new Float64Array(rows)
  for (let row = 0, width = values.length / rows; row < rows; row++) own[row] = values[row * width + at]
  return own
}

function classColumns(answers: Answers, classes: Classes, { top = 1, probabilityOf, keepsDigits }: AnswerShape): FilledColumn[] {
  const { rows, scores } = answers
  const all = scores || probabilityOf !== undefined ? probabilitiesOfAll(answers) : []
  const type = typeof classes[0] === 'number' ? (classes.every(Number.isSafeInteger) ? 'integer' : 'number') : 'text'
  const table = (scores ? bestClasses(all, answers, top) : [onlyClass(answers)]).flatMap(({ codes, shares }, k): FilledColumn[] => {
    const place = k === 0 ? '' : k + 1
    const best = { column: { name: `class${place}`, type, predicted: 'class' }, cells: { values: [...classes, null], codes } } as const
    if (!shares) return [best]
    if (!keepsDigits && probabilityOf === undefined) for (let row = 0; row < rows; row++) shares[row] = toDigits(shares[row], 6)
    const known = scores ? shares : mapCells({ values: shares }, (share) => (Number.isNaN(share) ? null : share)).values
    return [best, numbers(`probability${place}`, known)]
  })
  if (probabilityOf === undefined) return table
  return [...table, numbers(`probability_${probabilityOf}`, columnOf(all, rows, classNumber(probabilityOf, classes)))]
}

/** A row without a prediction gets the code after the last class. */
function onlyClass({ values, classes = [], probability = [] }: Answers): Choice {
  const shares = Float64Array.from(probability)
  const codes = Int32Array.from(values, (code) => (code in classes ? code : classes.length))
  return { codes, shares: shares.every(Number.isNaN) ? undefined : shares }
}

/** The `top` most likely classes of each row, unless a threshold decides the first. Ties go to the first class. */
export function bestClasses(
  probabilities: ArrayLike<number>,
  { rows, decision }: Pick<Answers, 'rows' | 'decision'>,
  top: number,
): Choice[] {
  const width = probabilities.length / rows
  const left = new Float64Array(probabilities)
  return upTo(Math.min(top, width)).map((place) => {
    const codes = new Int32Array(rows)
    const shares = new Float64Array(rows)
    for (let row = 0, start = 0; row < rows; row++, start += width) {
      let best = start
      for (let at = start + 1; at < start + width; at++) if (left[at] > left[best] || left[best] === -Infinity) best = at
      if (decision && place === 0) best = start + decidedClass(decision, left, start)
      codes[row] = best - start
      shares[row] = left[best]
      left[best] = -Infinity
    }
    return { codes, shares }
  })
}

/** @throws {ConfigError} if the model has no such class */
function classNumber(name: string, classes: Classes): number {
  const names = Array.from(classes, String)
  const at = names.indexOf(findCategory(name, (each) => names.includes(each)) ?? name)
  const found = at >= 0 ? at : alikeFinder(names)(name)
  if (found !== undefined) return found
  throw new ConfigError(faultText('--probability-of: unknown class', `one of ${listed(names)}`, `'${name}'`, 'check the spelling'))
}

/** If one of `inputs` has the name of a prediction, the prediction gets `predicted_` in front. */
export function renamedBeside(inputs: readonly Column[], own: readonly Column[]): Column[] {
  // Databases and Excel's tables ignore the case of names.
  const taken = new Set(inputs.map(({ name }) => name.toLowerCase()))
  const renamed = own.map((column) => (taken.has(column.name.toLowerCase()) ? { ...column, name: `predicted_${column.name}` } : column))
  return distinctColumns([...inputs, ...renamed]).slice(inputs.length)
}
