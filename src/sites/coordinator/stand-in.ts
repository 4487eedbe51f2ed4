/**
 * Made-up rows, whose columns each have the pooled statistics of the sites. Preprocessing and the checks of an estimator
 * read them unchanged. They are never trained on.
 */
import { ConfigError } from '../../base/errors.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { Taken } from '../../data/preprocessing/automatic.ts'
import { type ColumnSteps, ColumnTransformer } from '../../data/preprocessing/column-transformer.ts'
import { codesPart } from '../../data/preprocessing/declared-codes.ts'
import { MinMaxScaler } from '../../data/preprocessing/min-max-scaler.ts'
import { OneHotEncoder } from '../../data/preprocessing/one-hot-encoder.ts'
import { OrdinalEncoder } from '../../data/preprocessing/ordinal-encoder.ts'
import type { Step } from '../../data/preprocessing/rule.ts'
import { SimpleImputer } from '../../data/preprocessing/simple-imputer.ts'
import { StandardScaler } from '../../data/preprocessing/standard-scaler.ts'
import { Transformer } from '../../data/preprocessing/transformer.ts'
import { agreedDataset, type Fill } from '../shared/agreed-dataset.ts'
import { type AgreedColumn, columnsAndTarget, offeredSteps, type Selection } from '../shared/selection.ts'
import type { ColumnSummary } from '../shared/summary.ts'

/** @param summary - Of the columns, and then of the target */
export function standIn(selection: Selection, rows: number, summary: readonly ColumnSummary[]): Dataset {
  const { columns } = selection
  // The target needs its exact mean and standard deviation, which its ranges would not give.
  const values = columnsAndTarget(selection).map(({ words }, at) =>
    valuesOf(at < columns.length ? summary[at]! : { ...summary[at]!, ranges: undefined }, words !== undefined),
  )
  const fill =
    (some: typeof values): Fill =>
    (start, end, into) => {
      for (const [j, valueAt] of some.entries())
        for (let row = start; row < end; row++) into[(row - start) * some.length + j] = valueAt(row)
    }
  return agreedDataset(selection, rows, fill(values.slice(0, columns.length)), fill(values.slice(columns.length)))
}

/** The value of each row. The missing ones come last. */
function valuesOf({ counts, mean, deviation, ranges }: ColumnSummary, hasWords: boolean): (row: number) => number {
  const parts = hasWords ? counts.map((count, value) => ({ value, count })) : (ranges ?? aroundMean(counts[0]!, mean, deviation))
  let end = 0
  const ends = parts.map(({ count }) => (end += count))
  let at = 0
  return (row) => {
    if (at > 0 && row < ends[at - 1]!) at = 0
    while (row >= ends[at]!) at++
    return parts[at]?.value ?? Number.NaN
  }
}

/** Values with exactly this mean and standard deviation. */
function aroundMean(size: number, mean: number, deviation: number): { value: number; count: number }[] {
  const count = Math.floor(size / 2)
  const distance = count && deviation * Math.sqrt(size / (2 * count))
  return [
    { value: mean - distance, count },
    { value: mean, count: size % 2 },
    { value: mean + distance, count },
  ]
}

/** With differential privacy, the statistics are those of the ranges in the rules. Two standard deviations reach from the middle to an end. */
export function summaryOfRanges(
  selection: Selection,
  rows: number,
  ranges: ReadonlyMap<string, readonly [number, number]>,
): ColumnSummary[] {
  return columnsAndTarget(selection).map(({ name, words }) => {
    const [low, high] = ranges.get(name) ?? [0, 0]
    const counts = words?.map((_, at) => Math.floor((rows + at) / words.length)) ?? [rows]
    return { counts, mean: (low + high) / 2, deviation: (high - low) / 4 }
  })
}

/** The automatic preprocessing between sites. A category that was not agreed on gets no column, in training and in predictions. */
export function automaticAtSites(columns: readonly AgreedColumn[], takes: Taken): ColumnTransformer {
  const numeric = upTo(columns.length).filter((at) => !columns[at]!.words)
  const textual = upTo(columns.length).filter((at) => columns[at]!.words?.length)
  const categories = textual.map((at) => columns[at]!.words!)
  const isForTrees = takes.startsWith('codes')
  const scaler = takes === 'shares' ? new MinMaxScaler({ clip: true }) : new StandardScaler()
  const parts: ColumnSteps[] = [
    ['numbers', isForTrees ? 'passthrough' : [new SimpleImputer(), scaler], numeric],
    isForTrees
      ? [codesPart, new OrdinalEncoder({ categories, unknownValue: Number.NaN }), textual]
      : ['words', new OneHotEncoder({ categories }), textual],
  ]
  return new ColumnTransformer(parts, { sparseThreshold: 0 })
}

const stepsOf = (given: Transformer): readonly Step[] =>
  given instanceof ColumnTransformer
    ? given.transformers.flatMap(([, steps]) => (typeof steps === 'string' ? [] : [steps].flat().flatMap(stepsOf)))
    : given.steps

/** @throws {ConfigError} unless a step needs only the distribution of each column */
export function requireOfferedStep(step: unknown): Transformer {
  const kinds = step instanceof Transformer ? stepsOf(step).map(({ rule }) => rule.kind) : [(step as object).constructor.name]
  const other = kinds.find((kind) => !(offeredSteps as readonly string[]).includes(kind))
  if (other === undefined) return step as Transformer
  throw new ConfigError(`sites: ${other} cannot be a step of the preprocessing — expected auto, ${offeredSteps.join(', ')}`)
}

/** Whether a step needs more than the mean and the standard deviation of its numbers. */
export function needsQuantiles(step: Transformer): boolean {
  return stepsOf(step).some(({ rule, options }) => {
    const { strategy = 'mean', categories = 'auto' } = options as { strategy?: string; categories?: unknown }
    if (rule.kind === 'SimpleImputer') return strategy !== 'mean' && strategy !== 'constant'
    return rule.kind.endsWith('Encoder') ? categories === 'auto' : rule.kind !== 'StandardScaler'
  })
}
