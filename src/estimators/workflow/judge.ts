import { widthOf } from '../../data/sparse.ts'
import { evenSample } from '../trust/sample.ts'
import { isBroad } from '../automl/fit-costs.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isTable } from '../../data/is-table.ts'
import { labelledRows } from '../../data/rows/unlabelled.ts'
import { type Importance, type ImportanceOptions, permutationImportance } from '../explain/permutation-importance.ts'
import type { Pipeline } from '../pipeline.ts'
import { fitWarnings } from '../trust/fit-warnings.ts'
import { eachPrediction, type Scores, scoreRows } from '../trust/held-out-scores.ts'
import type { Warning } from '../trust/warning.ts'
import type { Candidate, Workflow } from './workflow.ts'

/** The training rows that a model without a target puts into one group. */
export interface Cluster {
  /** The prediction for these rows; −1 means noise or outliers. */
  readonly cluster: number
  readonly name: string
  readonly rows: number
}

/** How good a model is. */
export interface Judgement {
  /** The scores on the held-out rows, or else on the training rows. */
  readonly scores?: Scores | undefined
  /** For a model without a target, from the largest to the smallest. */
  readonly clusters?: readonly Cluster[] | undefined
  readonly warnings: readonly Warning[]
  readonly importances: readonly Importance[]
}

/** Scores a model, and looks for reasons to doubt the scores. Without a run folder, it skips what only the report shows. */
export async function judge({ parts, task, folder, listener }: Workflow, { scored, search }: Candidate): Promise<Judgement> {
  // Scores and warnings need labels.
  const known = { ...parts, train: labelledRows(parts.train), all: labelledRows(parts.all) }
  const rows = known.test ?? known.train
  if (task === 'nothing') return { clusters: folder && (await countClusters(scored, rows)), warnings: [], importances: [] }
  const scores = (known.test ?? folder) && (await scoreRows(scored, rows, known.train))
  const warnings = await fitWarnings(scored, known, scores, search)
  if (!folder || !isTable(parts.all)) return { scores, warnings, importances: [] }
  await listener.onStage?.({ name: 'importances' })
  const effort = isBroad(rows) ? await importanceEffort(scored, rows, search ? Math.max(2, search.seconds / 4) : 30) : {}
  if (!effort) {
    listener.onNote('the columns are not ranked, because that would take too long (call permutationImportance in a script)')
    return { scores, warnings, importances: [] }
  }
  const importances = await permutationImportance(scored, rows, { ...effort, onProgress: (work) => listener.onWork?.(work) })
  return { scores, warnings, importances }
}

/** Importances of fewer rows are mostly noise. */
const fewestRows = 200

/** The rows and shuffles that take about `seconds`, because each shuffle of each column needs a prediction. Undefined if none do. */
async function importanceEffort(model: Pipeline, rows: Dataset, seconds: number): Promise<ImportanceOptions | undefined> {
  const sample = evenSample(rows, fewestRows)
  const started = performance.now()
  // A user's estimator may return a promise.
  await Promise.resolve(model.score(sample))
  const affordable = Math.floor((sample.rows * 1000 * seconds) / (widthOf(rows) * (performance.now() - started)))
  if (affordable < sample.rows) return undefined
  const maxSamples = Math.min(affordable, rows.rows, 2000)
  return { maxSamples, nRepeats: Math.min(3, Math.floor(affordable / maxSamples)) }
}

async function countClusters(model: Pipeline, rows: Dataset): Promise<Cluster[]> {
  const sizes = new Map<number, number>()
  await eachPrediction(model, rows, (cluster) => sizes.set(cluster, (sizes.get(cluster) ?? 0) + 1))
  const findsOutliers = 'decisionFunction' in model.estimator_
  const nameOf = (cluster: number): string => {
    if (findsOutliers) return cluster === -1 ? 'outliers' : 'others'
    return cluster === -1 ? 'noise' : `cluster ${cluster}`
  }
  return [...sizes].sort((a, b) => b[1] - a[1]).map(([cluster, size]) => ({ cluster, name: nameOf(cluster), rows: size }))
}
