import { evenSample, rowsAtHand } from '../../estimators/trust/sample.ts'
import { isBroad } from '../../estimators/automl/fit-costs.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isTable } from '../../data/is-table.ts'
import { labelledRows } from '../../data/rows/unlabelled.ts'
import type { ImportanceOptions } from '../../estimators/explain/permutation-importance.ts'
import type { Pipeline } from '../../estimators/pipeline.ts'
import { fewRowsWarnings, fitWarnings } from '../../estimators/trust/fit-warnings.ts'
import type { Scores } from '../../estimators/trust/held-out-scores.ts'
import { type ColumnUse, columnUses } from '../../estimators/trust/column-uses.ts'
import { driversOf } from '../../estimators/trust/drivers.ts'
import type { Findings } from '../../estimators/trust/report/findings.ts'
import { untested, verdictOf, type Verdict } from '../../estimators/trust/verdict.ts'
import type { Candidate, Workflow } from './workflow.ts'
import { extremeValueWarnings } from '../../estimators/trust/extreme-values.ts'
import { countPredictions, scoreHeldOut, weightedRows } from '../../estimators/trust/score-splits.ts'
import { curveRowsOf, effortAfterFit, effortWithin, fullEffort, noteOfFewer } from './effort.ts'
import { rankColumns } from './rank-columns.ts'

/** The training rows that a model without a target puts into one group. */
export interface Cluster {
  /** The prediction for these rows; −1 means noise or outliers. */
  readonly cluster: number
  readonly name: string
  readonly rows: number
}

/** How good a model is on the held-out rows, or else on the training rows. */
export interface Judgement extends Findings {
  /** For a model without a target, from the largest to the smallest. */
  readonly clusters?: readonly Cluster[] | undefined
  readonly columns?: readonly ColumnUse[] | undefined
  /** The budget for differential privacy that the sites have spent. */
  readonly epsilon?: number | undefined
}

/** Scores a model, and looks for reasons to doubt the scores. Without a run folder, it skips what only the report shows. */
export async function judge(
  workflow: Workflow,
  candidate: Candidate,
  table: Dataset,
  threads: Pick<ImportanceOptions, 'workers'>,
): Promise<Judgement> {
  const { task, folder, listener, isPrivate } = workflow
  const { scored, search } = candidate
  const parts = isPrivate ? onlyHeldOut(workflow.parts) : workflow.parts
  // Scores and warnings need labels.
  const known = { ...parts, train: labelledRows(parts.train), all: labelledRows(parts.all) }
  const columns = folder && isTable(parts.all) ? columnUses(table, parts, scored) : undefined
  if (task === 'nothing') {
    const clusters = folder && (await countClusters(scored, known.test ?? known.train))
    return { clusters, columns, warnings: extremeValueWarnings(parts.all), importances: [] }
  }
  const { tables = known } = parts.weights ?? {}
  const rows = tables.test ?? labelledRows(tables.train)
  const { scores, sample } = known.test || folder ? await scoreHeldOut(scored, known, true) : {}
  const warnings = isPrivate ? fewRowsWarnings(scores!) : await fitWarnings(scored, known, scores, search)
  if (!sample || !scores) return { scores, warnings, importances: [] }
  if (task === 'values' && !search && hasWrongSigns(sample.values, known.all)) listener.onNote(wrongSigns)
  const verdict = known.test ? verdictOf(scores, sample, warnings) : untested('Score it on new rows with tutti evaluate.')
  const unranked = { scores, sample, verdict, columns, warnings, importances: [] }
  return columns
    ? { ...unranked, ...(await findDrivers(workflow, candidate, { rows, train: known.train, scores, verdict }, threads)) }
    : unranked
}

/** With differential privacy, the held-out rows also give the baseline. */
function onlyHeldOut({ weights, ...parts }: Workflow['parts']): Workflow['parts'] {
  const only = <Rows>({ test }: { readonly test?: Rows | undefined }) => ({ all: test!, train: test!, test: test! })
  return { ...parts, ...only(parts), ...(weights && { weights: { ...weights, tables: only(weights.tables) } }) }
}

/** Ranks the columns, and describes the effects of the first ones. `judged.rows` still has its column of weights. */
async function findDrivers(
  { parts, listener, clock }: Workflow,
  { scored, search }: Candidate,
  judged: Readonly<{ rows: Dataset; train: Dataset; scores: Scores; verdict: Verdict }>,
  threads: Pick<ImportanceOptions, 'workers'>,
): Promise<Pick<Findings, 'importances' | 'drivers'>> {
  clock.enter('importances')
  await listener.onStage?.({ name: 'importances' })
  const { train, scores, verdict } = judged
  const { rows, weights } = weightedRows(rowsAtHand(judged.rows), parts.weights?.column)
  let effort = search ? fullEffort : effortAfterFit(scored, rows, train)
  if (search && isBroad(rows)) effort = await effortWithin(Math.max(2, search.seconds / 4), scored, rows, train)
  const options: ImportanceOptions = { ...threads, onProgress: (work) => listener.onWork?.(work) }
  const ranking = { ...effort, rows, weights }
  const importances = await rankColumns(scored, judged.rows, ranking, options)
  // The accuracy of a model that only ranks well hardly depends on any column.
  const ranksOnly = scores.task === 'classes' && verdict.code === 'ranks-better'
  const ranked = ranksOnly ? await rankColumns(scored, judged.rows, { ...ranking, byArea: scores }, options) : importances
  if (effort.places) listener.onNote(noteOfFewer(effort.places, rows))
  return { importances, drivers: await driversOf(scored, rows, ranked, verdict, curveRowsOf(effort, rows)) }
}

const wrongSigns =
  'some predictions are negative, but no target is (for counts, leave out --estimator, or use hist-gradient-boosting with --set loss=poisson)'

/** Whether predictions are below 0 by more than a rounding error, although a sample of the targets has no negative value. */
function hasWrongSigns(predicted: Float64Array, rows: Dataset): boolean {
  return (
    Math.min(...predicted) < -1e-3 * Math.max(0, ...predicted) &&
    evenSample(rowsAtHand(rows), 5000).target!.values.every((value) => value >= 0)
  )
}

async function countClusters(model: Pipeline, rows: Dataset): Promise<Cluster[]> {
  const sizes = await countPredictions(model, rows)
  const findsOutliers = 'decisionFunction' in model.estimator_
  const nameOf = (cluster: number): string => {
    if (findsOutliers) return cluster === -1 ? 'outliers' : 'others'
    return cluster === -1 ? 'noise' : `cluster ${cluster}`
  }
  return [...sizes].sort((a, b) => b[1] - a[1]).map(([cluster, size]) => ({ cluster, name: nameOf(cluster), rows: size }))
}
