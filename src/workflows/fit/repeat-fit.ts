import { present } from '../../base/present.ts'
import type { Dataset } from '../../data/dataset.ts'
import { joined } from '../../data/rows/row-numbers.ts'
import { take } from '../../data/rows/take.ts'
import type { Score } from '../../engine/records/record.ts'
import type { Scores } from '../../estimators/trust/held-out-scores.ts'
import { runWorkflow } from './run-workflow.ts'
import type { WorkflowOptions } from './workflow.ts'
import { scoreRows } from '../../estimators/trust/score-splits.ts'

/** Fits one estimator again. `scoreOf` then fits it on parts of its training rows. Undefined if no rows are held out. */
export async function repeatFit(table: Dataset, options: WorkflowOptions) {
  const { parts, scored, scores } = await runWorkflow(table, { ...options, refit: false }, { onNote() {} })
  const { train, test, weights } = parts
  if (!scores || !test) return undefined
  const { workers, fabric, system, systemOptions, seed, signal } = options
  const heldOut = weights?.tables.test ?? test
  const scoresOf = async (model: typeof scored): Promise<Scores> =>
    (await scoreRows(model, heldOut, heldOut, { weight: weights?.column })).scores
  async function scoreOf(some: readonly Int32Array[]): Promise<number> {
    const rows = joined(some)
    const sampleWeight = weights && Float64Array.from(rows, (row) => weights.train[row])
    const how = present({ workers, fabric, system, systemOptions, seed, signal, sampleWeight })
    return scoreIn(await scoresOf(await scored.clone().fit(take(train, rows), how))).value
  }
  const { baseline } = await scoresOf(scored)
  return { train, scoreOf, score: scoreIn(scores), constant: scoreIn(baseline).value }
}

const scoreIn = (scores: Scores | Scores['baseline']): Score =>
  'accuracy' in scores
    ? { name: 'accuracy', better: 'higher', on: 'test', value: scores.accuracy }
    : { name: 'rmse', better: 'lower', on: 'test', value: scores.rootMeanSquaredError }
