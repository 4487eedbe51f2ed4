import { atMostWorkers } from '../at-most-workers.ts'
import { availableCores } from '../../base/memory/machine.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import type { Embedded } from '../../data/preprocessing/automatic.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import { type Found, relativeWeights, type SearchPlan, searchWorkers } from '../automl/search-models.ts'
import type { Chosen } from '../automl/search-outcome.ts'
import { type SharedPreparation, sharedPreparation } from '../automl/shared-preparation.ts'
import { CalibratedClassifierCV } from '../ensemble/calibrated-classifier.ts'
import { fittedSteps } from '../ensemble/members.ts'
import { VotingClassifier, VotingRegressor } from '../ensemble/voting.ts'
import type { Member } from '../meta-estimator.ts'
import { inLanes } from '../model-selection/in-lanes.ts'
import { Pipeline } from '../pipeline.ts'
import { modelFrom } from '../recipe.ts'
import type { AnyEstimator } from '../table.ts'
import type { AutofitOptions, WorkflowListener } from './workflow.ts'

/** A model to fit, with the decisions about its preprocessing. */
type Choice = Pick<Found, 'chosen' | 'encoder'> & { readonly plan: SearchPlan; readonly embedded: Embedded | undefined }

/** Fits the model that a search has chosen, on threads of this machine. Its members are fitted at the same time. */
export async function fitChosen(
  choice: Choice,
  data: Dataset,
  weights: Float64Array | undefined,
  how: AutofitOptions,
  listener?: WorkflowListener,
): Promise<Pipeline> {
  const { chosen, plan } = choice
  const { first, members } = prepare(choice, changeDataset(data, { test: undefined, assumed: undefined }))
  const threads = Math.min(searchWorkers(how), availableCores())
  const lanes = Math.min(threads, members.length)
  const each = atMostWorkers(Math.floor(threads / lanes), { workers: 'auto', ...(weights && { sampleWeight: relativeWeights(weights) }) })
  const fitted: Member[] = []
  let done = 0
  await inLanes(members, { lanes, signal: how.signal }, async ({ rows, selector }, signal, at) => {
    const model = await modelFrom<AnyEstimator>(chosen.members[at].model).fit(rows, { ...each, signal })
    if (plan.isPositive) (fittedSteps(model).at(-1) as AnyEstimator).keepAbove(0)
    fitted[at] = selector ? Pipeline.ofFitted([selector, model]) : model
    listener?.onWork?.({ done: ++done, total: members.length })
  })
  const model = combined(chosen, fitted, data.classes !== undefined)
  return Pipeline.ofFitted([...(first ? [first] : []), ...fittedSteps(model)] as unknown as [...Transformer[], AnyEstimator])
}

function combined({ members, temperature }: Chosen, fitted: readonly Member[], hasClasses: boolean): Member {
  const weights = members.map(({ weight }) => weight)
  if (!hasClasses) return fitted.length === 1 ? fitted[0] : VotingRegressor.ofFitted(fitted, weights)
  const calibrated = fitted.map((model, at) => CalibratedClassifierCV.ofFitted(model, members[at].temperature))
  return fitted.length === 1 ? calibrated[0] : CalibratedClassifierCV.ofFitted(VotingClassifier.ofFitted(calibrated, weights), temperature)
}

function prepare({ chosen, encoder, embedded }: Choice, raw: Dataset): SharedPreparation {
  const inputs = chosen.members.flatMap(({ input }) => input ?? [])
  if (!encoder && inputs.length > 0) return sharedPreparation(raw, inputs, embedded)
  const first = encoder?.clone()
  const rows = first?.fitTransform(raw) ?? raw
  return { first, members: chosen.members.map(() => ({ rows })) }
}
