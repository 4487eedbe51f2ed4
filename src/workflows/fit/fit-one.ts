import { rowRulesOf } from '../../run/launch/same-rows.ts'
import { ConfigError } from '../../base/errors.ts'
import { giveBackMemory } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import { refusesWeights } from '../../estimators/model-selection/row-weights.ts'
import { preparationFor } from '../../estimators/preparation-for.ts'
import type { Dataset } from '../../data/dataset.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { isTable } from '../../data/is-table.ts'
import type { Embedded } from '../../data/preprocessing/automatic.ts'
import { holdOut } from '../../estimators/model-selection/hold-out.ts'
import { isAutomatic } from '../../estimators/model-selection/split-rule.ts'
import { Pipeline } from '../../estimators/pipeline.ts'
import type { AnyEstimator } from '../../estimators/table.ts'
import { unrecorded } from '../../estimators/unrecorded.ts'
import { chooseEstimator } from '../../estimators/choose-estimator.ts'
import type { FitOptions } from '../../estimators/estimator.ts'
import type { AutofitOptions, Candidate, Workflow, WorkflowOptions } from './workflow.ts'
import type { StageClock } from '../../base/stage-clock.ts'
import { endSummaries, onSummarised, type TimedOptions, timeRun } from '../../run/options/time-stages.ts'
import { tell } from '../../run/options/events.ts'
import { type OpenOptions, openRows, preparedFrom, promisesPrivacy } from '../../run/prepare/open-rows.ts'

export interface OneFit {
  readonly id: string
  readonly estimator: AnyEstimator
  readonly embedded?: Embedded | undefined
  /** Opens the rows of the second fit (default: `parts.all`). */
  readonly openAll?: () => Promise<Dataset>
}

/** Fits one estimator on the training rows, with the preprocessing that it needs, or resumes that fit. */
export async function fitOne(
  { parts, refits, folder, listener, early, clock, complete }: Workflow,
  { id, estimator, embedded, openAll }: OneFit,
  { set: _, positive: _positive, ...others }: AutofitOptions,
): Promise<Candidate> {
  const { train, all, weights } = parts
  const how: FitOptions & OpenOptions = { ...others, ...(promisesPrivacy(others) && { [preparedFrom]: openRows(parts.test) }) }
  const preparation =
    embedded || rowRulesOf(how.resume).preparation === 'plain' ? preparationFor(estimator, train, { embedded, resume: how.resume }) : 'auto'
  const pipeline = new Pipeline<AnyEstimator>(isTable(all) ? [preparation, estimator] : [estimator])
  const earlier = folder?.earlierFit()
  await listener.onStage?.({ name: 'fit', rows: train.rows, refitRows: refits ? all.rows : undefined })
  const started = performance.now()
  let seconds = earlier?.seconds ?? 0
  const fit = async (options: FitOptions): Promise<void> => {
    await pipeline.fit(train, { ...timed(options, clock), ...present({ sampleWeight: weights?.forFit.train }) }).catch((error: unknown) => {
      if (!(weights && error instanceof ConfigError && refusesWeights(error.message))) throw error
      throw new ConfigError(
        `weight: ${how.system === undefined ? id : 'this system'} takes no row weights (choose another one, or leave out the option)`,
      )
    })
    seconds = (performance.now() - started) / 1000
    // No later fit has this size, and the scoring would add to the announced peak.
    giveBackMemory()
    folder?.saveFit(complete(pipeline), seconds)
  }
  // Only a fit on rows that are not in memory takes long enough to need checkpoints of its own.
  const isLarge = lazyOf(all.features) !== undefined
  const fitAll = async (options: FitOptions): Promise<Pipeline> =>
    pipeline.clone().fit(openAll ? await openAll() : all, {
      ...unrecorded(options),
      ...present({ sampleWeight: weights?.forFit.all }),
      ...(isLarge && folder?.refitRecord()),
    })
  let refit = () => fitAll(how)
  if (earlier) folder!.saveFit(complete(pipeline.load(earlier.path)), seconds)
  else if (refits && !isLarge) refit = await early.run(how, fit, fitAll)
  else await fit(how)
  const quiet = { ...unrecorded(how), onEvent: undefined }
  const fitOn: Candidate['fitOn'] = (rows, sampleWeight) => pipeline.clone().fit(rows, present({ ...quiet, sampleWeight }))
  return { id, name: estimator.constructor.name, scored: pipeline, seconds, fitOn, refit }
}

function timed(options: FitOptions, clock: StageClock): FitOptions & TimedOptions {
  return {
    ...options,
    [onSummarised]: () => endSummaries(clock),
    onEvent(event) {
      timeRun(clock, event)
      tell(event, options)
    },
  }
}

/** Checks whether one estimator could be fitted on `factor` times the rows of `first`. @throws {MemoryError} if not */
export async function requireRoom(first: Dataset, factor: number, options: WorkflowOptions): Promise<void> {
  const { embed, embedColumns, device, precision, ...ofFit } = options
  const { estimator: id, set, split, test = 0, refit, weight: _, threshold, positive, workers = 1, ...how } = ofFit
  if (id === undefined) return
  const sample = holdOut(first, { split: isAutomatic(split) ? 'random' : split }).all
  const { estimator, task } = chooseEstimator(id, sample, set, how.seed)
  const prepared = isTable(sample, factor) ? preparationFor(estimator, sample).fitTransform(sample) : sample
  await estimator.requireRoom(prepared, refit || task === 'nothing' ? factor : factor * (1 - test), { ...how, workers })
}
