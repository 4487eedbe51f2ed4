import { givenWorkers, memoryOf } from '../../run/launch/spread.ts'
import { atMostWorkers } from '../../estimators/at-most-workers.ts'
import { largeModelNote } from '../../estimators/automl/search-budget.ts'
import { ConfigError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import { embedAhead, embeddedOf } from '../../data/preprocessing/embedding/embed-ahead.ts'
import { Encoder } from '../../data/preprocessing/embedding/encoder.ts'
import { holdOut } from '../../estimators/model-selection/hold-out.ts'
import { withWeights } from '../../estimators/model-selection/row-weights.ts'
import { chooseEstimator } from '../../estimators/choose-estimator.ts'
import { fitBest } from './fit-best.ts'
import { fitOne } from './fit-one.ts'
import { judge } from './judge.ts'
import { noteSerialNumbers, withSerialNumbers } from './serial-numbers.ts'
import type { RowPlace, Workflow, WorkflowOptions } from './workflow.ts'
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
  return {
    table,
    task,
    divide({ findsSerialNumbers, choosesSplit }) {
      const isRandom = !table.test && (task === 'nothing' || !choosesSplit)
      const asked = { split: split ?? (isRandom ? 'random' : undefined), test: task === 'nothing' ? 0 : test, seed }
      const heldOut = withWeights(holdOut(table, asked), weight)
      return findsSerialNumbers && task !== 'nothing' ? withSerialNumbers(heldOut) : heldOut
    },
    async fit(workflow, given) {
      const { embedded, encoder } = await settleColumns(workflow, options)
      if (!one) return { ...(await fitBest(workflow, withHostWorkers(given, table), embedded)), encoder: encoder?.facts.origin }
      const how = { ...given, workers: given.workers ?? 'auto' }
      const warning = largeModelNote(one.id, workflow.parts.all, memoryOf(how))
      if (warning) workflow.listener.onNote(warning)
      return { ...(await fitOne(workflow, { ...one, embedded }, how)), encoder: encoder?.facts.origin }
    },
    judge(workflow, candidate) {
      // Each thread would need its own copy of an encoder, and the memory plan does not count copies of the model.
      const isAlone = !one || options.embed !== undefined || options.reproducible || options.memory !== undefined
      return judge(workflow, candidate, table, isAlone ? {} : atMostWorkers(workers ?? Infinity, { workers: 'auto' }))
    },
  }
}

/** Tells the listener how the columns are used, and embeds those of free text. */
async function settleColumns({ parts, refits, folder, listener, clock }: Workflow, options: WorkflowOptions) {
  const { embed, embedColumns, signal } = options
  if (!folder?.rowRules.isLenient) requireNoPlaceholders(parts.all)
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
