import { tell } from '../../run/options/events.ts'
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { AbortError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import type { Embedded } from '../../data/preprocessing/automatic.ts'
import { type Found, planSearch, type SearchPlan, type SearchProgress, searchModels } from '../automl/search-models.ts'
import { saveEarlyModel } from './early-model.ts'
import { fitChosen } from './fit-chosen.ts'
import type { AutofitOptions, Candidate, Workflow } from './workflow.ts'

/** Searches the best model for the training rows, or resumes that search. Then it fits that model on them. */
export async function fitBest(workflow: Workflow, how: AutofitOptions, embedded?: Embedded): Promise<Candidate> {
  const { parts, folder, listener } = workflow
  const { signal } = how
  const newPlan = () => planSearch(parts, how, (text) => listener.onNote(text), embedded)
  const plan = folder ? folder.searchPlan(newPlan) : newPlan()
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

  await listener.onStage?.({ name: 'fit', rows: parts.train.rows })
  const choice = { ...found, plan, embedded }
  const scored = await fitChosen(choice, parts.train, parts.weights?.train, how, listener)
  const seconds = (performance.now() - searched) / 1000
  folder?.file.save(scored)
  const [{ id }, ...others] = chosen.members
  return {
    id: others.length === 0 ? id : 'ensemble',
    name: others.length === 0 ? id.replace('dummy', 'the baseline') : `the ensemble of ${1 + others.length} models`,
    scored,
    seconds,
    search: { ...found, facts },
    refit: () => fitChosen(choice, parts.all, parts.weights?.all, how, listener),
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
