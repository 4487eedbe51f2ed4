import { tell, type RunEvent } from '../../run/options/events.ts'
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { AbortError, TuttiError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import type { Embedded } from '../../data/preprocessing/automatic.ts'
import {
  type Found,
  planSearch,
  relativeWeights,
  requestOf,
  searchedRows,
  searchModels,
  type SearchPlan,
  type SearchProgress,
  searchWorkers,
  limitsOf,
} from '../../estimators/automl/search-models.ts'
import type { AutofitOptions, Candidate, Workflow, WorkflowListener } from './workflow.ts'
import { existsSync } from 'node:fs'
import { take } from '../../data/rows/take.ts'
import { widthOf } from '../../data/sparse.ts'
import { families, untuned } from '../../estimators/automl/families.ts'
import { describeMember } from '../../estimators/automl/describe-member.ts'
import { costsOf } from '../../estimators/automl/search-budget.ts'
import { stdOf } from '../../estimators/automl/search-setup.ts'
import { withTargetInMemory } from '../../estimators/matrix.ts'
import { modelFrom } from '../../estimators/recipe.ts'
import { evenRows, evenWeights, evenSample } from '../../estimators/trust/sample.ts'
import { atMostWorkers } from '../../estimators/at-most-workers.ts'
import { availableCores } from '../../base/memory/machine.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import type { Chosen } from '../../estimators/automl/search-outcome.ts'
import { type SharedPreparation, sharedPreparation } from '../../estimators/automl/shared-preparation.ts'
import { CalibratedClassifierCV } from '../../estimators/ensemble/calibrated-classifier.ts'
import { fittedSteps } from '../../estimators/ensemble/members.ts'
import { VotingClassifier, VotingRegressor } from '../../estimators/ensemble/voting.ts'
import type { Member } from '../../estimators/meta-estimator.ts'
import { inLanes } from '../../estimators/model-selection/in-lanes.ts'
import { Pipeline } from '../../estimators/pipeline.ts'
import type { AnyEstimator } from '../../estimators/table.ts'
import { keepsLimit, overrunText } from '../../estimators/automl/final-time.ts'
import { formatSeconds } from '../../base/text/format.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { workersOfRows } from '../../data/splits/holders.ts'
import type { FitOptions } from '../../estimators/estimator.ts'
import { mean } from '../../base/statistics.ts'
import { scaledWeights, sumWeights } from '../../data/rows/lazy-weights.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import { fabricOf, hasOpenWorkers } from '../../fabric/host-choice.ts'

/** Searches the best model for the training rows, or resumes that search. Then it fits that model on them. */
export async function fitBest(workflow: Workflow, how: AutofitOptions, embedded?: Embedded): Promise<Candidate> {
  const { parts, folder, listener, clock } = workflow
  const { signal } = how
  const newPlan = () => planSearch(workflow, how, (text) => listener.onNote(text), embedded)
  const plan = folder ? folder.searchPlan(newPlan) : newPlan()
  clock.enter('search')
  await listener.onStage?.({ name: 'search' })
  const started = performance.now()
  const found = await searchWithEarlyModel(workflow, how, plan, embedded)
  const searched = performance.now()
  const { leaderboard, metric, skipped, tried, folds, chosen } = found
  const facts = { metric, leaderboard, skipped, tried, folds, searchSeconds: (searched - started) / 1000 }
  folder?.saveLeaderboard(facts)
  await listener.onStage?.({ name: 'searched', found })
  throwIfAborted(signal)
  if (found.run.summary.status === 'interrupted') throw new AbortError('interrupted')

  const limit = 60 * (limitsOf(how).minutes ?? Number.POSITIVE_INFINITY)
  const isInTime = keepsLimit(limit, clock.seconds, chosen.seconds ?? 0)
  if (plan.large && !isInTime) listener.onNote(overrunText(plan.large, limit, clock.seconds, chosen.seconds ?? 0))
  if (chosen.shortened !== undefined)
    listener.onNote(`minutes: ${chosen.shortened} uses fewer and larger steps to save time (raise --minutes for a full search)`)
  clock.enter('train')
  await listener.onStage?.({ name: 'fit', rows: parts.train.rows })
  const choice = { ...found, plan, embedded }
  const scored = await fitChosen(choice, parts.train, parts.weights?.forFit.train, how, listener)
  const seconds = (performance.now() - searched) / 1000
  folder?.file.save(workflow.complete(scored))
  const [{ id }, ...others] = chosen.members
  return {
    id: others.length === 0 ? id : 'ensemble',
    name: others.length === 0 ? id.replace('dummy', 'the baseline') : `the ensemble of ${1 + others.length} models`,
    scored,
    seconds,
    search: { ...found, facts },
    fitOn: (rows, weights) => fitChosen(choice, rows, weights, how),
    async refit() {
      const need = (seconds * parts.all.rows) / parts.train.rows
      // The forecast of the time can be wrong.
      if (plan.large && isInTime && !keepsLimit(limit, clock.seconds, need))
        listener.onNote(`minutes: the fit on all rows needs about ${formatSeconds(need)}, which exceeds the limit (--no-refit skips it)`)
      return await fitChosen(choice, parts.all, parts.weights?.forFit.all, how, listener)
    },
  }
}

/** The driver has nothing to do during a search, so it fits the early model as soon as the run has accepted the folder. */
async function searchWithEarlyModel(workflow: Workflow, how: AutofitOptions, plan: SearchPlan, embedded?: Embedded): Promise<Found> {
  let early: Promise<void> | undefined
  let modelPath: string | undefined
  let latest: SearchProgress | undefined
  const onProgress = (progress: SearchProgress): void => {
    latest = progress
    how.onProgress?.({ ...progress, ...present({ modelPath }) })
  }
  const saveEarly = async (): Promise<void> => {
    // The workers get their job first.
    await setImmediate()
    modelPath = await saveEarlyModel(workflow, how, plan, embedded)
    if (modelPath === undefined) return
    workflow.listener.onEarlyModel?.(modelPath)
    if (latest) onProgress(latest)
  }
  const onEvent: AutofitOptions['onEvent'] = (event) => {
    tell(event, how)
    if (event.type !== 'preflight' || early) return
    early = saveEarly()
    // A failure is thrown after the search.
    early.catch(() => undefined)
  }
  return await searchModels(workflow.parts, { ...how, onEvent, onProgress }, plan, embedded).finally(() => early)
}

/** The early model takes time from the search, and an interrupt waits for it, so it must be cheap. */
const most = { rows: 4000, seconds: 2 } as const
/** An estimator that needs at most this many seconds is preferred. */
const instant = 0.5

/**
 * Fits the first cheap estimator of a search with quick options, and saves it. It never replaces a model, which may be better.
 * @returns the path, if a model was saved
 */
async function saveEarlyModel(
  { parts, folder, complete, hasThreshold }: Workflow,
  how: AutofitOptions,
  plan: SearchPlan,
  embedded?: Embedded,
): Promise<string | undefined> {
  if (!folder || hasThreshold || existsSync(folder.file.path)) return undefined
  const { train, weights } = parts
  const { estimators, fixed } = requestOf(parts, how)
  const rows = Math.min(train.rows, most.rows)
  const firstWithin = (seconds: number): string | undefined =>
    (plan.estimators ?? estimators).find((each) => costsOf(each, train, plan.sizes)(rows).seconds <= seconds)
  const id = firstWithin(instant) ?? firstWithin(most.seconds)
  if (id === undefined) return undefined
  try {
    const sample = lazyOf(train.features) ? evenSample(train, rows) : withTargetInMemory(take(train, evenRows(train.rows, rows)))
    const { columns, encoder, preparation } = searchedRows(sample, plan, embedded)
    const target = { classes: train.classes?.length ?? 0, targetStd: stdOf(sample.target!.values), isPositive: false }
    const shape = { ...columns, ...target, rows, width: plan.derived?.width ?? widthOf(train) }
    const family = families[id] ?? untuned
    const member = describeMember(id, { ...family.starts(shape)[0], ...family.early }, { shape, fixed, preparation }, how.seed ?? 1)
    // Two classes with one score s get the logits −s and s, so the temperature 2 keeps their probabilities.
    const temperature = target.classes === 2 && 'decisionFunction' in modelFrom(member.model) ? 2 : 1
    const chosen = { members: [{ ...member, weight: 1, temperature }], temperature: 1 }
    const model = await fitChosen({ chosen, encoder, plan, embedded }, sample, weights && evenWeights(weights.forFit.train, rows), {
      workers: 1,
    })
    complete(model).save(folder.file.path)
    return folder.file.path
  } catch (error) {
    // The search reports an estimator that fails, and a folder that cannot be written.
    if (error instanceof TuttiError) return undefined
    throw error
  }
}

/** A model to fit, with the decisions about its preprocessing. */
type Choice = Pick<Found, 'chosen' | 'encoder'> & { readonly plan: SearchPlan; readonly embedded: Embedded | undefined }

/** The workers of a large table fit one member after the other. For a small table, threads of this machine fit them at the same time. */
function spreadOf(data: Dataset, members: number, how: AutofitOptions): { readonly lanes: number; readonly spread: FitOptions } {
  const isLarge = lazyOf(data.features) !== undefined
  if (isLarge && usesMpi(fabricOf(how))) {
    const count = how.workers ?? (hasOpenWorkers(how) ? undefined : workersOfRows(data)?.count)
    return { lanes: 1, spread: { ...pickWorkerOptions(how), ...present({ workers: count }) } }
  }
  const threads = Math.min(searchWorkers(how), availableCores())
  const lanes = isLarge ? 1 : Math.min(threads, members)
  return { lanes, spread: atMostWorkers(Math.floor(threads / lanes), { workers: 'auto' }) }
}

const withMeanOfOne = (weights: ArrayLike<number>): ArrayLike<number> =>
  weights instanceof Float64Array ? relativeWeights(weights) : scaledWeights(weights, sumWeights(weights).total / weights.length)

/** Fits the model that a search has chosen. */
async function fitChosen(
  choice: Choice,
  data: Dataset,
  weights: ArrayLike<number> | undefined,
  how: AutofitOptions,
  listener?: WorkflowListener,
): Promise<Pipeline> {
  const { chosen, plan } = choice
  const { first, members } = prepare(choice, changeDataset(data, { test: undefined, assumed: undefined }))
  const { lanes, spread } = spreadOf(data, members.length, how)
  const each = { ...spread, ...(weights && { sampleWeight: withMeanOfOne(weights) }) }
  const fitted: Member[] = []
  const shares = members.map(() => 0)
  const advance = (at: number, share: number): void => {
    shares[at] = share
    listener?.onWork?.({ done: Math.floor(100 * mean(shares)), total: 100 })
  }
  await inLanes(members, { lanes, signal: how.signal }, async ({ rows, selector }, signal, at) => {
    const onEvent = (event: RunEvent): void => (event.type === 'step' ? advance(at, event.step / event.steps) : tell(event, {}))
    const model = await modelFrom<AnyEstimator>(chosen.members[at].model).fit(rows, { ...each, signal, onEvent })
    if (plan.isPositive) (fittedSteps(model).at(-1) as AnyEstimator).keepAbove(0)
    fitted[at] = selector ? Pipeline.ofFitted([selector, model]) : model
    advance(at, 1)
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
