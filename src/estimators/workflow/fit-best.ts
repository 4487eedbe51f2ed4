import { throwIfAborted } from '../../base/abort.ts'
import { AbortError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { Embedded } from '../../data/preprocessing/automatic.ts'
import { type Found, planSearch, searchModels, searchWorkers } from '../automl/search-models.ts'
import { Pipeline } from '../pipeline.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { CalibratedClassifierCV } from '../ensemble/calibrated-classifier.ts'
import { VotingClassifier, VotingRegressor } from '../ensemble/voting.ts'
import type { Member } from '../meta-estimator.ts'
import { modelFrom } from '../recipe.ts'
import type { AnyEstimator } from '../table.ts'
import { inLanes } from '../model-selection/in-lanes.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import type { Chosen } from '../automl/search-outcome.ts'
import type { AutofitOptions, Candidate, Workflow, WorkflowListener } from './workflow.ts'
import { availableCores } from '../../base/memory/machine.ts'

/** Searches the best model for the training rows, or resumes that search. Then it fits that model on them. */
export async function fitBest({ parts, folder, listener }: Workflow, how: AutofitOptions, embedded?: Embedded): Promise<Candidate> {
  const { signal } = how
  const newPlan = () => planSearch(parts, how, (text) => listener.onNote(text))
  const plan = folder ? folder.searchPlan(newPlan) : newPlan()
  await listener.onStage?.({ name: 'search' })
  const started = performance.now()
  const found = await searchModels(parts, how, plan, embedded)
  const searched = performance.now()
  const { leaderboard, metric, skipped, tried, folds, chosen } = found
  const facts = { metric, leaderboard, skipped, tried, folds, searchSeconds: (searched - started) / 1000 }
  folder?.saveLeaderboard(facts)
  await listener.onStage?.({ name: 'searched', found })
  throwIfAborted(signal)
  if (found.run.summary.status === 'interrupted') throw new AbortError('interrupted')

  await listener.onStage?.({ name: 'fit', rows: parts.train.rows })
  const scored = await fitChosen(found, parts.train, how, listener)
  const seconds = (performance.now() - searched) / 1000
  folder?.file.save(scored)
  const [{ id }, ...others] = chosen.members
  return {
    id: others.length === 0 ? id : 'ensemble',
    name: others.length === 0 ? id.replace('dummy', 'the baseline') : `the ensemble of ${1 + others.length} models`,
    scored,
    seconds,
    search: { ...found, facts },
    refit: () => fitChosen(found, parts.all, how, listener),
  }
}

/** Fits the model that a search has chosen, on threads of this machine. Its members are fitted at the same time. */
async function fitChosen({ chosen, encoder }: Found, data: Dataset, how: AutofitOptions, listener: WorkflowListener): Promise<Pipeline> {
  const raw = changeDataset(data, { test: undefined, assumed: undefined })
  const first = encoder?.clone().fit(raw)
  const rows = first?.transform(raw) ?? raw
  const threads = Math.min(searchWorkers(how), availableCores())
  const lanes = Math.min(threads, chosen.members.length)
  const fitted: Member[] = []
  let done = 0
  await inLanes(chosen.members, { lanes, signal: how.signal }, async ({ model }, signal, at) => {
    fitted[at] = await (modelFrom(model) as AnyEstimator).fit(rows, { workers: Math.floor(threads / lanes), signal })
    listener.onWork?.({ done: ++done, total: chosen.members.length })
  })
  const model = combined(chosen, fitted, data.classes !== undefined)
  const steps = model instanceof Pipeline ? model.steps_ : [model]
  return Pipeline.ofFitted([...(first ? [first] : []), ...steps] as unknown as [...Transformer[], AnyEstimator])
}

function combined({ members, temperature }: Chosen, fitted: readonly Member[], hasClasses: boolean): Member {
  const weights = members.map(({ weight }) => weight)
  if (!hasClasses) return fitted.length === 1 ? fitted[0] : VotingRegressor.ofFitted(fitted, weights)
  const calibrated = fitted.map((model, at) => CalibratedClassifierCV.ofFitted(model, members[at].temperature))
  return fitted.length === 1 ? calibrated[0] : CalibratedClassifierCV.ofFitted(VotingClassifier.ofFitted(calibrated, weights), temperature)
}
