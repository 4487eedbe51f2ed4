import { type Dataset, isDataset } from '../../data/dataset.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { Classifier } from '../classifier.ts'
import { Pipeline, type RawRows } from '../pipeline.ts'
import { Regressor } from '../regressor.ts'
import { mainScore, type Scores, type ValueScores } from '../trust/held-out-scores.ts'
import { type AnyModel, type Scorer, scorers, scorersOf } from './scoring.ts'
import { hasUnlabelled } from '../../data/rows/unlabelled.ts'

type Reader = (scores: Scores) => number

const ofValues =
  (read: (scores: ValueScores) => number): Reader =>
  (scores) =>
    read(scores as ValueScores)

function readersFor(model: Pipeline, { classes }: Dataset): Map<Scorer, Reader> {
  const last: object = model.estimator_
  const readers = new Map<Scorer, Reader>()
  if (classes && last instanceof Classifier) readers.set(scorers.accuracy, mainScore)
  else if (!classes && last instanceof Regressor) {
    const rmse = ofValues((scores) => scores.rootMeanSquaredError)
    const mae = ofValues((scores) => scores.meanAbsoluteError)
    readers.set(scorers.r2, mainScore)
    readers.set(scorers.negRootMeanSquaredError, (scores) => -rmse(scores))
    readers.set(scorers.negMeanSquaredError, (scores) => -(rmse(scores) ** 2))
    readers.set(scorers.negMeanAbsoluteError, (scores) => -mae(scores))
  } else return readers
  const hasUsualScore = last.score === (classes ? Classifier : Regressor).prototype.score
  return hasUsualScore ? readers.set(scorersOf(model).get('score')!, mainScore) : readers
}

/** Lets the workers of a large table compute those of the metrics that are sums over its rows. For other rows, the result is empty. */
export async function talliedScores(
  fitted: AnyModel,
  x: RawRows,
  chosen: ReadonlyMap<string, Scorer>,
  signal?: AbortSignal,
): Promise<Map<string, number>> {
  if (!isDataset(x) || !lazyOf(x.features) || x.target?.shape.length !== 1 || hasUnlabelled(x)) return new Map()
  const model = fitted instanceof Pipeline ? fitted : Pipeline.ofFitted([fitted])
  if (model.constructor !== Pipeline) return new Map()
  const readers = readersFor(model, x)
  const known = [...chosen].filter(([, scorer]) => readers.has(scorer))
  if (known.length === 0) return new Map()
  const { scoreRows } = await import('../trust/score-splits.ts')
  const { scores } = await scoreRows(model, x, x, { signal })
  return new Map(known.map(([name, scorer]) => [name, readers.get(scorer)!(scores)]))
}
