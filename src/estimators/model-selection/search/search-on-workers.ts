import { workersForFits } from '../../at-most-workers.ts'
import { createHash } from 'node:crypto'
import { usesGroups } from '../groups.ts'
import { throwIfAborted } from '../../../base/abort.ts'
import { changeDataset } from '../../../data/make-dataset.ts'
import { ConfigError } from '../../../base/errors.ts'
import { Pipeline } from '../../pipeline.ts'
import { recipeOf } from '../../recipe.ts'
import { fromPlain, toPlain } from '../../registry.ts'
import type { Candidate, Space } from '../../../systems/search/parts/space.ts'
import { runFit } from '../../../run/fit.ts'
import { workersFor, workersOf } from '../../../run/launch/spread.ts'
import { type SearchSetup, searchHistory } from '../../../systems/search/parts/define-search.ts'
import type { Fold } from '../folds.ts'
import { scorersOf } from '../scoring.ts'
import { rowNamesOf } from '../site-rows.ts'
import type { Searched, SearchJob } from './search-cv.ts'
import { needEncoders } from '../../../data/preprocessing/embedding/sent-encoders.ts'
import { recipeEncoders } from '../../../data/preprocessing/embedding/text-embedder.ts'

/** The `input` of the run, or undefined if the search has parts that cannot be sent to workers. */
export function setupOf({ model, spaces, scorers, errorScore, how, ...job }: SearchJob): SearchSetup | undefined {
  try {
    const isBuiltIn = ([name, scorer]: readonly [string, unknown]): boolean =>
      scorersOf(model, name === 'score' ? undefined : (name as never)).get(name) === scorer
    if (how.sampleWeight !== undefined || (how.groups && usesGroups(model)) || ![...scorers].every(isBuiltIn)) return undefined
    return {
      model: recipeOf(model),
      space: toPlain(spaces, true) as Space[],
      names: rowNamesOf(job.data),
      labels: job.labels,
      folds: withShortJson(job.folds),
      scoring: [...scorers.keys()],
      scoresTraining: job.returnTrainScore,
      resource: job.resource,
      errorScore,
    }
  } catch (error) {
    if (error instanceof ConfigError) return undefined
    throw error
  }
}

/** Replaces `auto` with the number for ten candidates, unless the candidates depend on the order in which trials finish. */
export function withSearchWorkers(job: SearchJob): SearchJob {
  const { how, system, folds, data } = job
  if (how.workers !== 'auto' || system.repeats?.startsWith('no')) return job
  return { ...job, how: { ...how, ...workersFor(how, workersForFits(how, 10 * folds.length, data.rows)) } }
}

/** Runs a search as a run of its system. @throws The reason of an aborted `signal` */
export async function searchOnWorkers({ system, systemOptions, seed, ...job }: SearchJob, setup: SearchSetup): Promise<Searched> {
  const { groups: _, ...how } = job.how
  // A pipeline prepares the columns itself, so `fit` must not warn that they are used as they were read.
  const data = job.model instanceof Pipeline ? changeDataset(job.data, { assumed: undefined }) : job.data
  const spec = { ...how, system, systemOptions, data, seed, ...workersFor(how, workersOf(how)), maxSteps: 1e7, input: { ...setup } }
  using _encoders = needEncoders(recipeEncoders([setup.model, setup.space]))
  const run = await runFit(spec, how)
  if (run.summary.status !== 'done') throwIfAborted(how.signal)
  return { run, history: searchHistory(run.state).map((each) => ({ ...each, options: fromPlain(each.options) as Candidate })) }
}

/** The fingerprint of a run contains the JSON of its `input`. For millions of row numbers, that would exceed the length of a string. */
function withShortJson(folds: readonly Fold[]): readonly Fold[] {
  const hash = createHash('sha256')
  for (const rows of folds.flat()) hash.update(`${rows.length}:`).update(rows)
  const digest = hash.digest('hex')
  return Object.defineProperty([...folds], 'toJSON', { value: () => digest })
}
