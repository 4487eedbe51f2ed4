import { throwIfAborted } from '../../../base/abort.ts'
import { ConfigError, messageOf } from '../../../base/errors.ts'
import { withOptions } from '../../recipe.ts'
import { workersFor, workersOf } from '../../../run/launch/spread.ts'
import { type FoldTask, Search, trainingRows } from '../../../systems/search/parts/search.ts'
import type { TrialResult } from '../../../systems/search/parts/trials.ts'
import { resolveOptions } from '../../../systems/define.ts'
import { scoreFolds } from '../score-folds.ts'
import { sampleOf } from '../trial.ts'
import type { Searched, SearchJob } from './search-cv.ts'
import { fabricOf } from '../../../fabric/host-choice.ts'

/**
 * Runs the strategy of a system in this thread, because the model or a scorer is the user's own code. The fits still run on workers.
 * @throws The reason of an aborted `signal`
 */
export async function searchHere(job: SearchJob): Promise<Searched> {
  const { system, model, spaces, resource, seed, x, y, data, folds, scorers, returnTrainScore, errorScore, how } = job
  if (how.out !== undefined || how.resume !== undefined)
    throw new ConfigError(
      'search: out and resume need a search that workers can run — expected no sampleWeight, nested splitter, own class or function',
    )
  const problem = { spaces, seed, rows: data.rows, classes: data.classes?.length ?? 0, folds: folds.length, resource }
  const search = new Search(system.strategy(problem, resolveOptions(system, job.systemOptions) as never), {
    folds: folds.length,
    errorScore,
  })
  const atOnce = fabricOf(how) === 'threads' ? workersOf(how) : 1
  const failed = new AbortController()
  const signal = AbortSignal.any([failed.signal, ...(how.signal ? [how.signal] : [])])

  const trial = async ({ candidate, fold }: FoldTask): Promise<TrialResult> => {
    const proposal = search.history[candidate]
    const [train, test] = folds[fold]
    const [{ testScores, trainScores, fitSeconds, scoreSeconds }] = await scoreFolds({
      model: withOptions(model, proposal.options),
      x,
      y,
      folds: [[sampleOf(train, trainingRows(proposal, train.length, data.rows), data, seed), test]],
      scorers,
      returnTrainScore,
      how: { ...how, ...workersFor(how, workersOf(how) / atOnce), signal },
    })
    return { scores: Object.values(testScores), ...(trainScores && { trainScores: Object.values(trainScores) }), fitSeconds, scoreSeconds }
  }

  const running = new Set<Promise<unknown>>()
  do {
    while (running.size < atOnce && !signal.aborted) {
      const task = search.next()
      if (typeof task !== 'object') break
      const attempt: Promise<unknown> = trial(task)
        .then(
          (result) => search.done(task, result),
          (error: unknown) => (errorScore === 'raise' ? failed.abort(error) : search.failed(task, messageOf(error))),
        )
        .finally(() => running.delete(attempt))
      running.add(attempt)
    }
  } while (running.size > 0 && (await Promise.race(running).then(() => true)))
  throwIfAborted(signal)
  search.requireSuccess()
  return { history: search.history }
}
