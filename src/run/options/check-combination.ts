/**
 * Options that are fine one by one and do not go together: what a step would compute is not what they promise.
 * @packageDocumentation
 */
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../errors.ts'
import { carryPrefix } from '../../graph/graph.ts'
import { leastNormalisedValues, usesBatchStatistics } from '../../nn/batch-norm-form.ts'
import type { Model } from '../../nn/model.ts'
import { needsWholeParameters } from '../../nn/optimizer-spec.ts'
import { splitsParameters } from '../../train/sharding/held.ts'
import { type Instruction, instructionsOf, isAsynchronous, type Program } from '../../train/program/program.ts'
import type { TrainSpec } from './spec.ts'

/** What a training run is made of. */
export interface Combination {
  readonly spec: Pick<TrainSpec, 'optimizer' | 'augmentation' | 'gradClipNorm' | 'gradClipValue' | 'partition'>
  readonly system: string
  readonly program: Program
  readonly model: Model
  readonly data: Dataset
  readonly globalBatchSize: number
  /** Rows of the smallest batch that a graph runs on: a rank's, in micro-batches. */
  readonly leastRows: number
}

/** @throws {ConfigError} CONFIG naming what excludes what */
export function checkCombination(run: Combination): void {
  checkClipping(run)
  checkSkipping(run)
  if (run.program.pieces) checkParts(run)
  checkSharedRows(run)
  checkPartsOfBatch(run)
  checkBatchNorm(run)
  if (run.spec.optimizer.kind === 'lbfgs') checkLineSearch(run)
}

/** The norm of a sum is not known to ranks that hold parts of it, nor to the shards of a store. */
function checkClipping({ spec, system, program: { store } }: Combination): void {
  if (store === undefined || isAsynchronous({ store }) || (spec.gradClipNorm === undefined && spec.gradClipValue === undefined)) return
  throw new ConfigError(
    `${system}: a parameter server would clip the part of each worker, not their sum — expected no gradClipNorm and no gradClipValue (or use an all-reduce)`,
  )
}

/** Who leaves a batch out has no state of it to hand on to the next. */
function checkSkipping({ system, program: { store }, model }: Combination): void {
  if (store?.admission.kind !== 'backup' || store.admission.spare === 0 || model.carried.length === 0) return
  throw new ConfigError(
    `${system}: ${model.name} hands a state from batch to batch, and late ranks leave batches out — expected a system whose ranks read every batch, such as bsp`,
  )
}

/** Ranks that hold parts of a model sum their norms, where they update together; a rule that looks at whole parameters needs them whole. */
function checkParts({ spec, system, program }: Combination): void {
  if (spec.gradClipNorm !== undefined && updatesAlone(program.body))
    throw new ConfigError(
      `${system}: ranks update their parts of the model at different times, and none knows the norm of the whole gradient — expected no gradClipNorm (or gradClipValue)`,
    )
  if (spec.optimizer.kind === 'lbfgs' || (splitsParameters(program) && needsWholeParameters(spec.optimizer)))
    throw new ConfigError(
      `${system}: ${spec.optimizer.kind} looks at more than a rank holds of the model — expected another optimiser, such as sgd or adam`,
    )
}

/** Parts of a batch that a Program names are of rows that all ranks know, and no rank's own. */
function checkSharedRows({ spec, system, model, program }: Combination): void {
  if (![...instructionsOf(program)].some((each) => each.do === 'batch' && each.of !== undefined)) return
  const { kind = 'shared' } = spec.partition ?? {}
  if (kind !== 'shared')
    throw new ConfigError(
      `${system}: ranks read the same batches — expected partition shared, got ${kind} (or a system whose ranks have rows of their own, such as bsp)`,
    )
  if (model.graph.inputs.some(({ name }) => name.startsWith(carryPrefix)))
    throw new ConfigError(
      `${system}: ${model.name} hands a state from batch to batch, row by row — expected a system whose ranks have rows of their own, such as bsp`,
    )
}

/** Whether only some ranks update at a time. */
function updatesAlone(body: readonly Instruction[], isAlone = false): boolean {
  return body.some((each) => ('loop' in each ? updatesAlone(each.body, isAlone || each.loop === 'on') : isAlone && each.do === 'update'))
}

/** A frame is as large as the largest part of a batch that it takes; rows that are none have weight 0, but batch norm sees them. */
function checkPartsOfBatch({ system, program, model, globalBatchSize }: Combination): void {
  for (const each of instructionsOf(program)) {
    const { of: parts = 1 } = each.do === 'batch' || each.do === 'run' ? each : {}
    if (parts > globalBatchSize)
      throw new ConfigError(
        `${system}: a batch of ${globalBatchSize} rows has no ${parts} parts — expected a larger globalBatchSize, or fewer parts`,
      )
    const of = each.do === 'batch' ? parts : 1
    if (globalBatchSize % of !== 0 && usesBatchStatistics(model))
      throw new ConfigError(
        `${system}: batch norm needs parts of the same size — expected a globalBatchSize that ${of} divides, got ${globalBatchSize}`,
      )
  }
}

function checkBatchNorm({ model, program, globalBatchSize, leastRows }: Combination): void {
  const parts = [...instructionsOf(program)].map((each) => (each.do === 'batch' && each.of) || 1)
  const values = Math.min(leastRows, Math.floor(globalBatchSize / Math.max(1, ...parts))) * leastNormalisedValues(model)
  if (values > 1) return
  throw new ConfigError(
    `${model.name}: batch norm has one value a channel to normalise — expected more than one (larger batches, fewer workers or micro-batches)`,
  )
}

/** A line search compares losses of one function: the same rows, without noise, from where it stood. */
function checkLineSearch({ spec, system, program, model, data, globalBatchSize }: Combination): void {
  const refuse = (expected: string, got: string): ConfigError =>
    new ConfigError(`lbfgs: a line search compares losses of one function — expected ${expected}, got ${got} (or choose another optimiser)`)
  if (globalBatchSize !== data.rows) throw refuse(`all rows in every step, globalBatchSize ${data.rows}`, String(globalBatchSize))
  if (program.replicasDiffer) throw refuse('one model for all workers, as in bsp', system)
  if (spec.gradClipNorm !== undefined || spec.gradClipValue !== undefined) throw refuse('the gradient as it is', 'gradient clipping')
  if (spec.augmentation !== undefined) throw refuse('the same images in every step', 'augmentation')
  const noisy = model.graph.nodes.find(({ op }) => op === 'dropout' || op === 'batchNorm')
  if (noisy !== undefined) throw refuse('a model without dropout and batch norm', String(noisy.layer))
}
