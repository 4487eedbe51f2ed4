/** A cell such as `grain|wheat`, or a list, gives its row several labels. */
import { DataError } from '../base/errors.ts'
import { faultText } from '../base/text/fault-text.ts'
import type { Dataset } from './dataset.ts'
import { lazyOf } from './disk/lazy-tensor.ts'
import { excerpt } from './files/file-fault.ts'
import { changeDataset } from './make-dataset.ts'

/** The text of a list of labels. Undefined for a list of other values, such as a vector. */
export function textOfLabels(list: unknown): string | undefined {
  if (!Array.isArray(list)) return undefined
  const areNumbers = list.every((each) => Number.isInteger(each) || typeof each === 'bigint') && new Set(list).size === list.length
  return areNumbers || list.every((each) => typeof each === 'string')
    ? `[${list.map((each) => JSON.stringify(String(each))).join(', ')}]`
    : undefined
}

/** A list as Python or JSON writes it. */
const writtenList = /^\[(\s*(['"]).*\2\s*|[\d,\s]*)\]$/s

export function labelsIn(cell: string): string[] {
  if (!writtenList.test(cell)) return cell.split(/[|;]/).flatMap((part) => part.trim() || [])
  return Array.from(cell.matchAll(/"((?:[^"\\]|\\.)*)"|'([^']*)'|\d+/g), ([number, double, single]) => double ?? single ?? number)
}

/** Whether the classes are combinations: some label occurs in several of them. A name that only contains a bar is one class. */
export function hasLabelLists({ classes, source }: Dataset): boolean {
  if (source?.kind === 'file' && (source.options as { readonly task?: string }).task === 'classification') return false
  if (classes?.every((cell) => writtenList.test(cell))) return true
  const lists = classes?.map((cell) => [...new Set(labelsIn(cell))]) ?? []
  const all = lists.flat()
  // Cells that all have two parts, such as `shoes|red`, are rather the paths or the pairs of one class.
  const hasLengths = new Set(lists.map(({ length }) => length)).size > 1
  return hasLengths && new Set(all).size < all.length
}

/**
 * Gives each label its own target of 0 or 1.
 * @param known - The labels of a trained model. They keep their places if the rows have no others
 */
export function withSeveralLabels(rows: Dataset, known: readonly string[] = []): Dataset {
  const found = [...new Set([rows, rows.test].flatMap((each) => each?.classes ?? []).flatMap(labelsIn))].sort()
  return withLabels(rows, found.every((label) => known.includes(label)) ? known : found)
}

function withLabels(rows: Dataset, labels: readonly string[]): Dataset {
  const { name, classes = [], target, test } = rows
  if (lazyOf(target!)) {
    const fix = 'give each label a column of 0 and 1, and name them with --target a,b,c'
    throw new DataError(faultText(`data: ${name} is too large for lists of labels`, 'a table in memory', 'one on the disk', fix))
  }
  const places = new Map(labels.map((label, at) => [label, at]))
  const ofClasses = classes.map((cell) => labelsIn(cell).map((label) => places.get(label)!))
  const values = new Float32Array(rows.rows * labels.length)
  for (const [row, cell] of target!.values.entries()) for (const at of ofClasses[cell] ?? []) values[row * labels.length + at] = 1
  return changeDataset(rows, {
    target: { dtype: 'float32', shape: [rows.rows, labels.length], values },
    targetNames: labels,
    classes: undefined,
    source: undefined,
    test: test && withLabels(test, labels),
  })
}

/** @throws {DataError} for lists of labels, which an estimator would learn as one class for each combination */
export function requireOneLabel(rows: Dataset): void {
  if (!hasLabelLists(rows)) return
  const got = rows.classes!.find((cell) => labelsIn(cell).length > 1) ?? rows.classes![0]
  const fix = 'tutti run learns several labels; to learn each combination as a class, add --task classes'
  throw new DataError(faultText(`fit: the target of ${rows.name} has lists of labels`, 'one class in each row', excerpt(got), fix))
}

/** The F1 score of all labels together. A label is predicted if its probability is above 0.5. */
export function f1OfLabels(truth: ArrayLike<number>, probabilities: ArrayLike<number>, numUnknown = 0): number {
  let [right, all] = [0, numUnknown]
  for (let at = 0; at < truth.length; at++) {
    const found = Number(probabilities[at] > 0.5)
    right += 2 * found * truth[at]
    all += found + truth[at]
  }
  return right / (all || 1)
}
