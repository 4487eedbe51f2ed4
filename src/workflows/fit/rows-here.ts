import { givenWorkers, memoryOf } from '../../run/launch/spread.ts'
import { requireOneLabel } from '../../data/label-lists.ts'
import { atMostWorkers } from '../../estimators/at-most-workers.ts'
import { largeModelNote } from '../../estimators/automl/search-budget.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { shown } from '../../base/option-checks.ts'
import type { Dataset } from '../../data/dataset.ts'
import { embedAhead, embeddedOf } from '../../data/preprocessing/embedding/embed-ahead.ts'
import { Encoder } from '../../data/preprocessing/embedding/encoder.ts'
import { holdOut } from '../../estimators/model-selection/hold-out.ts'
import { withWeights } from '../../estimators/model-selection/row-weights.ts'
import { chooseEstimator } from '../../estimators/choose-estimator.ts'
import { fitBest } from './fit-best.ts'
import { fitOne, type OneFit } from './fit-one.ts'
import { judge } from './judge.ts'
import { noteSerialNumbers, withSerialNumbers } from './serial-numbers.ts'
import { positiveClass } from '../../estimators/automl/search-metrics.ts'
import { parseGoal, type ThresholdGoal } from '../../estimators/trust/threshold-goal.ts'
import { promisesPrivacy } from '../../run/prepare/open-rows.ts'
import type { AutofitOptions, Candidate, RowPlace, Workflow, WorkflowOptions } from './workflow.ts'
import { withHostWorkers } from '../../estimators/automl/search-models.ts'
import { requireNoPlaceholders } from '../../estimators/trust/extreme-values.ts'

/** The stages of a fit for a table that this process can read. */
export function rowsHere(table: Dataset, options: WorkflowOptions): RowPlace {
  const { estimator: id, split, test, weight, seed } = options
  const workers = givenWorkers(options)
  const one = id === undefined ? undefined : { id, ...chooseEstimator(id, table, options.set, seed) }
  const task = one?.task ?? (table.classes ? 'classes' : 'values')
  if (task === 'nothing' && split !== undefined)
    throw new ConfigError(`split: ${id} predicts no target, so no rows are held out (leave out the option)`)
  if (task === 'classes' && table.classes?.length === 1)
    throw new DataError(
      `fit: all rows of ${table.name} are of class ${shown(table.classes[0])} — expected at least two classes (check the target, and add other rows)`,
    )
  const goal = goalOf(table, options, one?.estimator)
  const positive = task === 'classes' || options.positive !== undefined ? positiveClass(table, options.positive) : undefined
  return {
    table,
    task,
    divide({ findsSerialNumbers, choosesSplit }) {
      // Private rows must not decide which rows are held out.
      const isRandom = !table.test && (task === 'nothing' || !choosesSplit || promisesPrivacy(options))
      const asked = { split: split ?? (isRandom ? 'random' : undefined), test: task === 'nothing' ? 0 : test, seed }
      const heldOut = withWeights(holdOut(table, asked), weight)
      return findsSerialNumbers && task !== 'nothing' ? withSerialNumbers(heldOut) : heldOut
    },
    async fit(workflow, given) {
      const { embedded, encoder } = await settleColumns(workflow, options)
      const candidate = one
        ? await fitEstimator(workflow, { ...one, embedded }, given)
        : await fitBest(workflow, withHostWorkers(given, table), embedded)
      const fitted = { ...candidate, positive, encoder: encoder?.facts.origin }
      if (goal === undefined) return fitted
      return await (await import('./with-threshold.ts')).withThreshold(workflow, fitted, { goal, positive: positive!, seed: seed ?? 1 })
    },
    judge(workflow, candidate) {
      // Each thread would need its own copy of an encoder, and the memory plan does not count copies of the model.
      const isAlone = !one || options.embed !== undefined || options.reproducible || options.memory !== undefined
      return judge(workflow, candidate, table, isAlone ? {} : atMostWorkers(workers ?? Infinity, { workers: 'auto' }))
    },
  }
}

function fitEstimator(workflow: Workflow, one: OneFit, given: AutofitOptions): Promise<Candidate> {
  const how = { ...given, workers: given.workers ?? 'auto' }
  const warning = largeModelNote(one.id, workflow.parts.all, memoryOf(how))
  if (warning) workflow.listener.onNote(warning)
  return fitOne(workflow, one, how)
}

/** @throws {ConfigError} if the option `threshold` does not suit the table or the estimator */
function goalOf({ classes }: Dataset, options: WorkflowOptions, estimator: object | undefined): ThresholdGoal | undefined {
  if (options.threshold === undefined) return undefined
  const goal = parseGoal(options.threshold)
  const fault = (what: string, expected: string): ConfigError => new ConfigError(`threshold: ${what} — expected ${expected}`)
  if (classes?.length !== 2)
    throw fault(`the target has ${classes ? `${classes.length} classes` : 'no classes'}`, 'two (leave out the option)')
  if (estimator && !('predictProba' in estimator && 'classes_' in estimator))
    throw fault(`${options.estimator} gives no probabilities of classes`, 'one such as logistic-regression (or let a search choose)')
  if (typeof goal !== 'number' && promisesPrivacy(options)) throw fault('more fits would spend more privacy', 'a fixed one, such as 0.3')
  return goal
}

/** Tells the listener how the columns are used, and embeds those of free text. */
async function settleColumns({ parts, refits, folder, listener, clock }: Workflow, options: WorkflowOptions) {
  const { embed, embedColumns, signal } = options
  if (!folder?.rowRules.isLenient) requireNoPlaceholders(parts.all)
  if (folder?.rowRules.splitsLabels !== false) requireOneLabel(parts.all)
  const isBasic = folder?.rowRules.hasBasicEncoder === true
  const chosen = embeddedOf(parts.all, embed, embedColumns, 'embedColumns')
  const embedded = chosen && { ...chosen, isBasic }
  const serials = noteSerialNumbers(refits ? parts.all : parts.train, (text) => listener.onNote(text))
  listener.onColumns?.(parts.all, [...serials, ...(embedded?.columns ?? [])], folder?.rowRules)
  const encoder = embedded && Encoder.of(embedded.model, { isBasic })
  if (encoder) {
    clock.enter('embed')
    await listener.onStage?.({ name: 'embed' })
    const threads = givenWorkers(options)
    await embedAhead(encoder, parts.all, embedded.columns, { threads, signal, onProgress: (work) => listener.onWork?.(work) })
    clock.enter('summarise')
  }
  return { embedded, encoder }
}
