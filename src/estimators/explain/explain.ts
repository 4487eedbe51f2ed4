import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import type { RawRows } from '../pipeline.ts'
import { integerIn, kinds, type KnownOptions, oneOf, requireOptions } from '../../base/option-checks.ts'
import { warningScope } from '../../base/warn.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { alignRows, sampleRows, type ShownValue, shownValue } from './aligned-rows.ts'
import { backgroundSize } from './background.ts'
import { knownColumns, tableRowsFor } from './model-inputs.ts'
import {
  type ClassName,
  chosenClass,
  className,
  type Explainable,
  openOutputs,
  outputWidth,
  predictedClasses,
  withoutThreshold,
  requireModel,
  type Unit,
} from './model-outputs.ts'
import type { Importance } from './permutation-importance.ts'
import { usesWorkers, withWorkersFor, workHere, workOnWorkers, type WorkOptions, workOptions } from './run-work.ts'
import { chooseMethod, headLength, meanSizes, type Method, methodNames, splitRows } from './split-rows.ts'
import { answerer, notesFor } from '../../nn/inference/answerer.ts'
import { hasOnlyHosts } from '../../fabric/host-choice.ts'
import { checkHostsOf, expectedWorkers } from '../../run/launch/check-hosts-of.ts'

/** Options of {@link explain}. */
export interface ExplainOptions extends WorkOptions {
  /** The rows that each row is compared with, usually the training rows. */
  readonly background: RawRows
  /** The method (default: `auto`, the first of `treeshap`, `linear`, `ig` and `shapley` that suits the model). */
  readonly method?: Method | 'auto'
  /** The class whose prediction is explained (default: the second of two classes, or else the predicted class of each row). */
  readonly class?: ClassName
  /** Maximum number of background rows. A larger background is sampled (default: 100). */
  readonly maxBackground?: number
  /** For `ig` and `shapley`: roughly how often the model is evaluated for one row. A small number uses fewer background rows (default: 4000). */
  readonly maxEvaluations?: number
}

/** How much one column has moved a prediction away from the base value. */
export interface Contribution {
  readonly column: string
  /** The value of the column in this row. */
  readonly value: ShownValue
  readonly contribution: number
}

/** The explanation of one row: `prediction` = `base` + the sum of the contributions. */
export interface RowExplanation {
  /** The class that the model predicts. Only for classifiers. */
  readonly predictedClass?: ClassName
  /** The class that `prediction` refers to. Only for classifiers. */
  readonly class?: ClassName
  /** The probability of `class`, if the model has probabilities. */
  readonly probability?: number
  readonly prediction: number
  /** The mean prediction for the background rows. */
  readonly base: number
  /** One for each column that the model uses, in the order of the columns. */
  readonly contributions: readonly Contribution[]
  /** For `ig`: the error of the numerical integration, which has been divided among the contributions. */
  readonly gap?: number
}

/** The result of {@link explain}. */
export interface Explanation {
  readonly method: Method
  /** The unit of all predictions, base values, contributions and importances. */
  readonly unit: Unit
  /** The number of background rows that were used. */
  readonly backgroundRows: number
  readonly rows: readonly RowExplanation[]
  /** The mean absolute contribution of each column, in descending order. */
  readonly importances: readonly Importance[]
}

/** The part of a request that only the systems for single rows have. */
export interface RowDetails {
  readonly background: Dataset['features']['values']
  readonly classes: Int32Array
}

const known: KnownOptions = {
  ...workOptions,
  background: true,
  method: oneOf('auto', ...methodNames),
  class: className,
  maxBackground: kinds.count,
  maxEvaluations: integerIn(1, 1e6),
}

/** The number of rows that a worker explains in one step with a fast method. */
const fastRows = 256

/**
 * Splits the prediction for each row into a base value and one contribution per column of the table.
 * @example
 * ```ts
 * const { rows: [first], importances } = await explain(model, customers, { background: training })
 * ```
 * @throws {ConfigError} for an unknown class, or a method that does not suit the model
 * @throws {DataError} if the model cannot predict the rows or the background
 */
export async function explain(model: Explainable, rows: RawRows, options: ExplainOptions): Promise<Explanation> {
  using _warnings = warningScope()
  requireModel('explain', model)
  requireOptions('explain', options ?? {}, known)
  if (options?.background === undefined)
    throw new ConfigError('explain: background is missing — expected rows to compare with, such as the training rows, got none')
  const { maxBackground = backgroundSize, maxEvaluations = 4000, seed = 1 } = options
  const given = tableRowsFor('explain', 'rows', model, rows, notesFor(model[answerer]()))
  const sample = sampleRows(tableRowsFor('explain', 'background', model, options.background), maxBackground, seed)
  await using outputs = await openOutputs(model, given)
  const chosen = chosenClass('explain', outputs, options.class)
  const [aligned, background] = alignRows('explain', [given, sample], knownColumns(model))
  const predictions = await outputs.of(given)
  // The model reports a column that the background lacks.
  await outputs.of(sample)
  const predicted = predictedClasses(outputs, predictions)
  const classes = chosen === undefined ? predicted : predicted.map(() => chosen)
  const plain = withoutThreshold(model)
  const suited = chooseMethod({ model: plain, outputs, background, maxEvaluations, seed }, options.method ?? 'auto')
  const { method, unit, backgroundRows } = suited

  let results: Float64Array
  const how = withWorkersFor(options, model, aligned, suited.isSlow ? maxEvaluations : background.rows)
  if (hasOnlyHosts(how)) await checkHostsOf(how, how.signal)
  const rowsPerStep = (suited.isSlow ? 1 : fastRows) * (expectedWorkers(how) ?? 1)
  // Sending a linear model's rows to workers takes longer than explaining them.
  if (usesWorkers(how) && method !== 'linear') {
    const systemOptions = { rowsPerStep, background: background.rows, ...(suited.isSlow && { evaluations: maxEvaluations }) }
    const details: RowDetails = { background: background.features.values, classes }
    results = await workOnWorkers(
      { system: method, systemOptions, model: plain, rows: aligned, details },
      Math.ceil(aligned.rows / rowsPerStep),
      how,
    )
  } else {
    await using work = await splitRows(suited, aligned, classes, rowsPerStep)
    results = await workHere(work, options)
  }

  const { columns } = tableOf(aligned)
  const [{ values }, { dtype }] = [aligned.features, tableOf(given)]
  const sizes = meanSizes(results, columns.length)
  return {
    method,
    unit,
    backgroundRows,
    rows: Array.from(classes, (label, row) => {
      const at = row * (headLength + columns.length)
      return {
        ...(outputs.classes.length > 0 && { predictedClass: outputs.classes[predicted[row]], class: outputs.classes[label] }),
        ...(outputs.unit === 'probability' && { probability: predictions[row * outputWidth(outputs) + label] }),
        prediction: results[at],
        base: results[at + 1],
        contributions: columns.map((column, j) => ({
          column: column.name,
          value: shownValue(column, values[row * columns.length + j], dtype),
          contribution: results[at + headLength + j],
        })),
        ...(method === 'ig' && { gap: results[at + 2] }),
      }
    }),
    importances: columns.map(({ name }, j) => ({ column: name, importance: sizes[j] })).sort((a, b) => b.importance - a.importance),
  }
}
