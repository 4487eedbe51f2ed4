import type { Dataset } from '../../data/dataset.ts'
import { isTable } from '../../data/is-table.ts'
import { NameCodes } from '../../data/name-codes.ts'
import { foldRuleOf } from '../../data/rows/fold-rule.ts'
import { type Queries, rowsByQuery } from '../../data/rows/queries.ts'
import { take } from '../../data/rows/take.ts'
import { widthOf } from '../../data/sparse.ts'
import { type Importance, type ImportanceOptions, importanceOf } from '../../estimators/explain/permutation-importance.ts'
import type { Pipeline } from '../../estimators/pipeline.ts'
import { columnUses } from '../../estimators/trust/column-uses.ts'
import { driversOf } from '../../estimators/trust/drivers.ts'
import { fitWarnings } from '../../estimators/trust/fit-warnings.ts'
import { eachPrediction } from '../../estimators/trust/held-out-scores.ts'
import { type OrderScores, orderVerdict } from '../../estimators/trust/order-scores.ts'
import { rowsAtHand } from '../../estimators/trust/sample.ts'
import { untested } from '../../estimators/trust/verdict.ts'
import { likelyColumns } from '../fit/effort.ts'
import type { Judgement } from '../fit/judge.ts'
import type { Workflow } from '../fit/workflow.ts'
import { type Direction, scoreRanking } from '../../estimators/ranking/score-ranking.ts'

/** The limits for the importances, which need a prediction for each shuffle of each column. */
const most = { rows: 2000, rowsOfQuery: 200, columns: 30 } as const

/** The queries of some rows. With `lower`, the rows have their targets negated. */
type Grading = Queries & { readonly better: Direction }

/** Scores the order of the held-out queries. `names` has the name of each group of `workflow.parts`. */
export async function judgeRanking(
  workflow: Workflow,
  model: Pipeline,
  table: Dataset,
  { names, better }: { readonly names: readonly string[]; readonly better: Direction },
): Promise<Judgement> {
  const { rule, all, train, test } = workflow.parts
  // The warnings about held-out rows refer to R², and those about groups advise another split.
  const warnings = (await fitWarnings(model, { rule, all, train })).filter(({ code }) => code !== 'groups')
  const columns = workflow.folder && isTable(all) ? columnUses(table, workflow.parts, model, 'the queries') : undefined
  const unscored = { warnings, columns, importances: [] }
  if (!test) return { ...unscored, verdict: untested('Score it on new queries with tutti evaluate.') }
  const groups = foldRuleOf(test) as () => ArrayLike<number>
  const numbering = new NameCodes()
  for (const group of Array.from(groups())) numbering.add(names[group] ?? String(group))
  const queries = { ...numbering.finish(), better }
  const order = await scoreQueries(model, test, queries)
  if (!order) return { ...unscored, verdict: untested('No held-out query has two rows.') }
  const verdict = orderVerdict(order, warnings)
  if (!columns) return { ...unscored, order, verdict }
  const importances = await rankColumns(workflow, model, test, queries)
  return { ...unscored, order, verdict, importances, drivers: await driversOf(model, rowsAtHand(test), importances, verdict) }
}

async function scoreQueries(model: Pipeline, rows: Dataset, queries: Grading): Promise<OrderScores | undefined> {
  const [scores, grades] = [new Float64Array(rows.rows), new Float64Array(rows.rows)]
  let row = 0
  await eachPrediction(model, rows, (score, grade) => {
    scores[row] = score
    grades[row++] = queries.better === 'lower' ? -grade : grade
  })
  return scoreRanking(queries, grades, scores, queries.better)
}

/** Measures how much the NDCG of the first queries drops if a column is shuffled. */
async function rankColumns({ parts, listener, clock }: Workflow, model: Pipeline, test: Dataset, queries: Grading): Promise<Importance[]> {
  clock.enter('importances')
  await listener.onStage?.({ name: 'importances' })
  const groups = [...rowsByQuery(queries.codes).values()].filter((rows) => rows.length > 1)
  const numbers = Int32Array.from(groups.flatMap((rows) => rows.slice(0, most.rowsOfQuery)).slice(0, most.rows)).sort()
  const some = { ...queries, codes: numbers.map((row) => queries.codes[row]) }
  const score = async (rows: Dataset): Promise<number> => (await scoreQueries(model, rows, some))!.metrics[0].value
  const places = widthOf(test) > most.columns ? likelyColumns(model, parts.train).slice(0, most.columns) : undefined
  const options: ImportanceOptions = { nRepeats: places ? 1 : 3, onProgress: (work) => listener.onWork?.(work) }
  const importances = await importanceOf({ score }, take(test, numbers), options, places)
  if (places) listener.onNote(`only the ${places.length} likeliest of ${widthOf(test)} columns get an importance, to save time`)
  return importances
}
