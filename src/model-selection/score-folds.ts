import type { FitOptions } from '../estimators/estimator.ts'
import type { Target } from '../estimators/matrix.ts'
import type { RawRows } from '../estimators/pipeline.ts'
import type { Fold } from './folds.ts'
import { pick, pickRows } from './rows.ts'
import type { AnyModel, Scorer } from './scoring.ts'

/** What one model was worth on one fold. */
export interface FoldScore {
  /** Number of the model among those that were given. */
  readonly model: number
  readonly fold: number
  /** By the name of what it is scored by. */
  readonly testScores: Readonly<Record<string, number>>
  /** The same of the rows that it has learned from. */
  readonly trainScores?: Readonly<Record<string, number>>
  readonly fitSeconds: number
  readonly scoreSeconds: number
  /** As it came out of the fold. */
  readonly estimator: AnyModel
}

/** What is learned, from what, and who listens. */
export interface FoldRun {
  readonly models: readonly AnyModel[]
  readonly x: RawRows
  readonly y: Target | undefined
  readonly folds: readonly Fold[]
  readonly scorers: ReadonlyMap<string, Scorer>
  readonly returnTrainScore: boolean
  /** Of every fit; `workers` are those of all together. */
  readonly how: FitOptions
  readonly onFold: ((score: FoldScore, done: number, all: number) => void) | undefined
}

/**
 * Learns every model on every fold and scores it there. Fits need nothing of each other, so they run side by side, which is faster than ranks that share one; what
 * workers are left, each fit shares. MPI has its ranks for one fit at a time.
 * @returns by model, then by fold
 * @throws what the first fit that failed has thrown; the others are stopped
 */
export async function scoreFolds({ models, x, y, folds, how, onFold, ...scored }: FoldRun): Promise<FoldScore[][]> {
  const { workers = 1, fabric = 'threads', signal, sampleWeight, ...others } = how
  const tasks = models.flatMap((given, model) => folds.map((rows, fold) => ({ given, model, fold, rows })))
  const atOnce = fabric === 'threads' ? Math.min(workers, tasks.length) : 1
  const failed = new AbortController()
  const each = {
    ...others,
    fabric,
    workers: Math.max(1, Math.floor(workers / atOnce)),
    signal: AbortSignal.any([failed.signal, ...(signal ? [signal] : [])]),
  }
  const scores: FoldScore[][] = models.map(() => [])
  const queue = tasks.values()
  let done = 0
  const lane = async (): Promise<void> => {
    for (const { given, model, fold, rows } of queue) {
      each.signal.throwIfAborted()
      const weights = sampleWeight && { sampleWeight: pick(sampleWeight, rows[0]) }
      const score = { model, fold, ...(await scoreFold(given, { x, y, rows, how: { ...each, ...weights }, ...scored })) }
      scores[model][fold] = score
      onFold?.(score, ++done, tasks.length)
    }
  }
  const lanes = Array.from({ length: atOnce }, () =>
    lane().catch((error: unknown) => {
      failed.abort(error)
      throw error
    }),
  )
  await Promise.allSettled(lanes)
  await Promise.all(lanes)
  return scores
}

interface OneFold extends Pick<FoldRun, 'x' | 'y' | 'how' | 'scorers' | 'returnTrainScore'> {
  readonly rows: Fold
}

async function scoreFold(
  given: AnyModel,
  { x, y, rows, how, scorers, returnTrainScore }: OneFold,
): Promise<Omit<FoldScore, 'model' | 'fold'>> {
  const [train, test] = rows.map((numbers) => ({ x: pickRows(x, numbers), y: y && pick(y, numbers) }))
  const started = performance.now()
  const estimator = given.clone() as AnyModel
  await estimator.fit(train.x as never, train.y, how)
  const learned = performance.now()
  const scoresOf = async (some: { readonly x: RawRows; readonly y: Target | undefined }): Promise<Record<string, number>> => {
    const found: Record<string, number> = {}
    for (const [name, scorer] of scorers) found[name] = await scorer(estimator, some.x, some.y)
    return found
  }
  const testScores = await scoresOf(test)
  const scoreSeconds = (performance.now() - learned) / 1000
  const trainScores = returnTrainScore ? { trainScores: await scoresOf(train) } : {}
  return { testScores, ...trainScores, fitSeconds: (learned - started) / 1000, scoreSeconds, estimator }
}
