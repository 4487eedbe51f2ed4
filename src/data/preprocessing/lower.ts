/**
 * Exports preprocessing as standard ONNX nodes, with one input `[batch, 1]` for each raw column.
 *
 *     age  float  ────────────────────────┐      (dates are days since 1970-01-01)
 *     job  string  →  category code       ┤→ steps of the part → x [batch, features]
 *
 * An unknown category gets the code −1. A missing value is NaN, or in a text column one of the texts that mark missing values in files.
 */
import { spellingsOf } from '../spellings.ts'
import { ConfigError } from '../../base/errors.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import { applySteps, areInOrder } from './apply-steps.ts'
import type { Fitted } from './fitted.ts'
import { usualCases } from './letter-cases.ts'
import { elementKinds, type Part, type Rule } from './rule.ts'
import { lowerKept } from './selection/keep-columns.ts'
import { type ColumnInfo, missingTexts, numbersIn } from './table.ts'

/**
 * Adds the inputs and nodes of fitted preprocessing to a graph.
 * @param nameOf - Returns the input name of a column
 * @param to - The dtype of the output
 * @returns the name of the output tensor, `[batch, features]`
 */
export function lowerPreparation(
  fitted: Fitted,
  onnx: OnnxBuilder,
  nameOf: (column: ColumnInfo) => string,
  to: ElementKind = 'float32',
): string {
  const { columns, parts, dtype } = fitted
  const used = new Set(parts.flatMap((part) => part.columns))
  const inputs = columns.map((column, at) => {
    if (!used.has(at)) return ''
    const name = nameOf(column)
    onnx.input(name, ['batch', 1], column.words ? 'string' : dtype)
    return name
  })
  const numbers = columns.map((column, at) => {
    const { words } = column
    if (!used.has(at)) return inputs[at]
    if (!words) {
      const constant = (value: number): string => onnx.constant([value], [1], dtype)
      return numbersIn(column.missing).reduce(
        (x, gap) => onnx.emit('Where', [onnx.emit('Equal', [x, constant(gap)]), constant(Number.NaN), x]),
        inputs[at],
      )
    }
    const known = new Set(words)
    const codes = new Map(missingTexts([column]).map((text) => [text, Number.NaN]))
    for (const [code, word] of words.entries())
      for (const spelling of spellingsOf(word)) if (spelling === word || !known.has(spelling)) codes.set(spelling, code)
    // ONNX has no portable way to ignore case, so the graph lists the usual forms.
    if (column.ignoresCase)
      for (const [code, word] of words.entries()) for (const form of usualCases(word)) if (!codes.has(form)) codes.set(form, code)
    const attributes = { keys_strings: [...codes.keys()], values_floats: { floats: [...codes.values()] }, default_float: { float: -1 } }
    const code = onnx.emit('LabelEncoder', [inputs[at]], attributes, 'ai.onnx.ml')
    return dtype === 'float32' ? code : onnx.emit('Cast', [code], { to: elementKinds[dtype] })
  })
  const inputsOf = ({ columns: places, steps }: Part): string[] => places.map((at) => (steps[0]?.rule.takesTexts ? inputs : numbers)[at])
  return lowerParts(fitted, onnx, to, (part) => joined(onnx, inputsOf(part)))
}

const joined = (onnx: OnnxBuilder, names: readonly string[]): string =>
  names.length === 1 ? names[0] : onnx.emit('Concat', names, { axis: 1 })

/**
 * {@link lowerPreparation} for rows that are already a numeric tensor of the graph.
 * @param x - Name of that tensor, `[batch, columns]`, in float32 or the dtype of the training rows
 * @param to - The dtype of the output
 */
export function lowerNext(fitted: Fitted, onnx: OnnxBuilder, x: string, to: ElementKind = 'float32'): string {
  const { columns, dtype } = fitted
  const numbers = dtype === 'float32' ? x : onnx.emit('Cast', [x], { to: elementKinds[dtype] })
  const isWhole = (places: readonly number[]): boolean => places.length === columns.length && areInOrder(places)
  return lowerParts(fitted, onnx, to, (part) => (isWhole(part.columns) ? numbers : lowerKept(onnx, numbers, part.columns)))
}

type ElementKind = Fitted['dtype']

/** @param read - Adds the nodes that join the columns of a part into one tensor, and returns its name */
function lowerParts({ columns, parts, dtype }: Fitted, onnx: OnnxBuilder, to: ElementKind, read: (part: Part) => string): string {
  const prepared = parts.map((part) => {
    let x = read(part)
    const none = part.columns.map((at) => ({ ...columns[at], values: new Float64Array(0) }))
    applySteps(none, part.steps, (step, reached) => {
      const { rule, options, facts } = step
      if (rule.takesTexts && step !== part.steps[0])
        throw new ConfigError(
          `${rule.kind}: column ${reached[0].name} cannot be written as ONNX — expected raw texts, got the output of another step`,
        )
      x = (rule as Rule).lower(x, { onnx, dtype, columns: reached, facts: facts!, options })
    })
    return x
  })
  const x = joined(onnx, prepared)
  return dtype === to ? x : onnx.emit('Cast', [x], { to: elementKinds[to] })
}
