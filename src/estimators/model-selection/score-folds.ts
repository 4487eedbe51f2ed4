import { type GroupedFitOptions, optionsForRows } from './groups.ts'
import { withShare, workersForFits } from '../at-most-workers.ts'
import type { Target } from '../matrix.ts'
import type { RawRows } from '../pipeline.ts'
import type { Fold } from './folds.ts'
import type { FoldView } from './fold-views.ts'
import { inLanes } from './in-lanes.ts'
import { pick, pickRows } from './rows.ts'
import type { AnyModel, Scorer } from './scoring.ts'
import { talliedScores } from './tallied-scores.ts'
import { hasOnlyHosts, fabricOf } from '../../fabric/host-choice.ts'

/** The result of one model on one fold. */
export interface FoldScore {
  /** Index of the model in the given list. */
  readonly model: number
  readonly fold: number
  /** The scores on the test rows, keyed by the name of the metric. */
  readonly testScores: Readonly<Record<string, number>>
  /** The scores on the training rows. */
  readonly trainScores?: Readonly<Record<string, number>>
  readonly fitSeconds: number
  readonly scoreSeconds: number
  /** The model that was fitted for this fold. */
  readonly estimator: AnyModel
}

/** The model, rows, folds and metrics of {@link scoreFolds}. */
export interface FoldRun {
  readonly model: AnyModel
  readonly x: RawRows
  readonly y: Target | undefined
  readonly folds: readonly (Fold | FoldView)[]
  readonly scorers: ReadonlyMap<string, Scorer>
  readonly returnTrainScore: boolean
  /** Options for every fit. `workers` is the total for all fits. */
  readonly how: GroupedFitOptions
  readonly onFold?: ((score: FoldScore, done: number, all: number) => void) | undefined
}

/**
 * Fits and scores a model on every fold. The fits are independent, so on threads they run in parallel, which is faster than sharing
 * each fit among all workers. Extra workers are divided among the fits. Other fabrics run one fit at a time.
 * @returns the results, indexed by fold
 * @throws the error of the first fit that fails; the other fits are aborted
 */
export async function scoreFolds({ folds, how, onFold, ...scored }: FoldRun): Promise<FoldScore[]> {
  const { signal, ...others } = how
  const fabric = fabricOf(how)
  const workers = workersForFits(how, folds.length, 'train' in folds[0] ? folds[0].train.rows : folds[0][0].length)
  const atOnce = fabric === 'threads' ? Math.min(workers, folds.length) : 1
  const each = withShare(Math.floor(workers / atOnce), hasOnlyHosts(how) ? others : { ...others, fabric })
  const scores: FoldScore[] = []
  let done = 0
  await inLanes(folds, { lanes: atOnce, signal }, async (rows, stop, fold) => {
    scores[fold] = { model: 0, fold, ...(await scoreFold(scored, rows, { ...each, signal: stop })) }
    onFold?.(scores[fold], ++done, folds.length)
  })
  return scores
}

async function scoreFold(
  { model, x, y, scorers, returnTrainScore }: Omit<FoldRun, 'folds' | 'how' | 'onFold'>,
  rows: Fold | FoldView,
  how: GroupedFitOptions,
): Promise<Omit<FoldScore, 'model' | 'fold'>> {
  const [train, test] =
    'train' in rows
      ? [rows.train, rows.test].map((view) => ({ x: view, y: undefined, how: optionsForRows(model, how) }))
      : rows.map((numbers) => ({ x: pickRows(x, numbers), y: y && pick(y, numbers), how: optionsForRows(model, how, numbers) }))
  const started = performance.now()
  const estimator = model.clone() as AnyModel
  await estimator.fit(train.x as never, train.y, train.how)
  const learned = performance.now()
  const scoresOf = async (some: typeof test): Promise<Record<string, number>> => {
    const found: Record<string, number> = {}
    const { sampleWeight } = some.how
    const isEmpty = sampleWeight && Array.from(sampleWeight).every((weight) => weight === 0)
    const tallied = some.y || sampleWeight ? undefined : await talliedScores(estimator, some.x, scorers, how.signal)
    for (const [name, scorer] of scorers)
      found[name] = isEmpty
        ? Number.NaN
        : (tallied?.get(name) ?? (await scorer(estimator, some.x, some.y, sampleWeight ? { sampleWeight } : {})))
    return found
  }
  const testScores = await scoresOf(test)
  const scoreSeconds = (performance.now() - learned) / 1000
  const trainScores = returnTrainScore ? { trainScores: await scoresOf(train) } : {}
  return { testScores, ...trainScores, fitSeconds: (learned - started) / 1000, scoreSeconds, estimator }
}
