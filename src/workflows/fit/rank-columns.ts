/** The importances of a fit. The workers of a large table each shuffle some columns of its sample. */
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { workersOfRows } from '../../data/splits/holders.ts'
import type { ItemTask } from '../../data/splits/task.ts'
import {
  type Importance,
  type ImportanceOptions,
  importanceOf,
  rankedColumns,
  type Scoring,
  shuffleColumns,
} from '../../estimators/explain/permutation-importance.ts'
import type { Pipeline } from '../../estimators/pipeline.ts'
import { type ClassScores, mainScore, tallyRows, usualTarget, type WeightedRows } from '../../estimators/trust/held-out-scores.ts'
import { predictSample } from '../../estimators/trust/predicted-sample.ts'
import { evenSample, evenValues } from '../../estimators/trust/sample.ts'
import { isSent, receivedModel, type SentModel, sentModel } from '../../estimators/trust/sent-model.ts'
import { rankingOf } from '../../estimators/trust/verdict.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import type { Effort } from './effort.ts'

/** Rows in memory, and how to measure the importance of their columns. */
interface Ranking extends WeightedRows, Effort {
  /** With these scores, the metric is the ROC AUC instead of the accuracy. */
  readonly byArea?: ClassScores
}

function scoringOf(model: Pipeline, { rows, weights, byArea }: Ranking): Scoring {
  if (byArea) return { score: async (x) => rankingOf(byArea, await predictSample(model, x, { weights })).area }
  if (!weights) return model
  const usual = usualTarget(rows, weights)
  return { score: async (x) => mainScore((await tallyRows(model, { rows: x, weights }, { usual, mean: usual })).scores()) }
}

export const shuffleColumn: ItemTask<Ranking & { readonly model: SentModel }, number, number> = {
  module: import.meta.url,
  name: 'shuffleColumn',
  start(ranking) {
    const { model, rows, nRepeats } = ranking
    const work = shuffleColumns(receivedModel(model), rows, {
      repeats: nRepeats,
      seed: 1,
      places: upTo(widthOf(rows)),
      otherScore: (used) => scoringOf(used, ranking),
    })
    return async (column) => (await work.partOf(column, 0, 1))[0]
  },
}

/** @param table - The rows from which those of `ranking` are drawn. If they have workers, `options.workers` is not used */
export async function rankColumns(
  model: Pipeline,
  table: Dataset,
  ranking: Ranking,
  { onProgress = () => {}, ...threads }: ImportanceOptions,
): Promise<Importance[]> {
  const { rows, weights, maxSamples, nRepeats, places = upTo(widthOf(rows)) } = ranking
  const options = { maxSamples, nRepeats, onProgress }
  if (!lazyOf(table.features) && !weights && !ranking.byArea) return await importanceOf(model, rows, { ...options, ...threads }, places)
  const some = { ...ranking, rows: evenSample(rows, maxSamples), weights: weights && evenValues(weights, maxSamples) }
  const sent = isSparse(rows.features) ? model : sentModel(model, table)
  if (!isSent(sent)) return await importanceOf(model, some.rows, options, places, (used) => scoringOf(used, some))
  const drops: number[] = []
  for await (const drop of workersOfRows(table)!.run(shuffleColumn, { ...some, model: sent }, places))
    onProgress({ done: drops.push(drop), total: places.length })
  return rankedColumns(rows, places, drops)
}
