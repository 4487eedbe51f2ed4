/** The scores, the warnings and the verdict of a model, from the sums of the sites. */
import { Pipeline } from '../../estimators/pipeline.ts'
import type { ColumnUse } from '../../estimators/trust/column-uses.ts'
import { driversOf } from '../../estimators/trust/drivers.ts'
import { fewRowsWarnings } from '../../estimators/trust/fit-warnings.ts'
import type { Scores } from '../../estimators/trust/held-out-scores.ts'
import { rareClassWarnings } from '../../estimators/trust/rare-classes.ts'
import { untested, verdictOf } from '../../estimators/trust/verdict.ts'
import type { Warning } from '../../estimators/trust/warning.ts'
import type { Judgement } from '../../workflows/fit/judge.ts'
import type { ScoredModel } from '../group-types.ts'
import type { AgreedColumn } from '../shared/selection.ts'
import { isRefusal } from './gather.ts'
import { countClusters, readsText, scoreModel } from './score-model.ts'
import type { SiteTable } from './site-table.ts'
import { doubtWarnings, warningsAtSites } from './site-warnings.ts'

/** Judges a model that was just fitted on the table. The model is complete, so a site that refuses does not end the command. */
export async function judgeAtSites(table: SiteTable, model: ScoredModel, signal?: AbortSignal): Promise<Judgement> {
  const { target, epsilon, columns } = table.selection
  const ofRows = await warningsAtSites(table, signal).catch(unchecked)
  const warnings = [...ofRows, ...doubtWarnings(table)]
  const known = { warnings, importances: [], epsilon, columns: readsText(model) ? undefined : columns.map(useOf) }
  if (epsilon !== undefined && !target?.classes)
    return { ...known, verdict: untested('With differential privacy, the sites score only classes.') }
  try {
    if (target) return { ...known, ...(await judgeScores(table, model, warnings, signal)) }
    const clusters = (await countClusters(table, model, signal)).map((rows, cluster) => ({ cluster, name: `cluster ${cluster}`, rows }))
    return { ...known, clusters: clusters.sort((a, b) => b.rows - a.rows) }
  } catch (error) {
    if (!isRefusal(error)) throw error
    return { ...known, verdict: untested(`The ${error.message}.`) }
  }
}

function unchecked(error: unknown): Warning[] {
  if (!isRefusal(error)) throw error
  return [{ code: 'sites', message: `The rows were not checked for leaks and duplicates, because the ${error.message}.` }]
}

async function judgeScores(table: SiteTable, model: ScoredModel, known: readonly Warning[], signal?: AbortSignal): Promise<Judgement> {
  const isUnseen = table.selection.heldOut > 0
  const found = await scoreModel(table, model, { isUnseen }, signal)
  const { scores, sample, importances } = found
  const warnings = [...known, ...(isUnseen ? await scoreWarnings(table, model, scores, signal) : [])]
  const verdict = isUnseen ? verdictOf(scores, sample, warnings) : untested('Score it on new rows with tutti evaluate.')
  return { ...found, warnings, verdict, drivers: await driversOf(undefined, table.dataset(), importances, verdict) }
}

async function scoreWarnings(table: SiteTable, model: ScoredModel, scores: Scores, signal?: AbortSignal): Promise<Warning[]> {
  if (scores.task === 'values' || scores.noise) return fewRowsWarnings(scores)
  const { rows: standIn } = await table.prepare([], 'scaled', signal)
  return [...rareClassWarnings(standIn, scores, model instanceof Pipeline ? model.estimator_ : { options: {} }), ...fewRowsWarnings(scores)]
}

function useOf({ name: column, words, date }: AgreedColumn): ColumnUse {
  if (words?.length === 0) return { column, use: 'dropped', reason: 'no category is frequent at any site' }
  return { column, use: words ? 'category' : date ? 'date' : 'number' }
}
