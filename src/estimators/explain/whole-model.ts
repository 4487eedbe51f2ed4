/** Explains a whole model on a background whose rare rows count with their true frequency. */
import { joinAligned } from './aligned-rows.ts'
import { type Explanation, type ExplainOptions, explain } from './explain.ts'
import type { Explainable } from './model-outputs.ts'
import { type Dependence, type DependenceOptions, partialDependence } from './partial-dependence.ts'
import type { Background } from './rare-rows.ts'

/** A mean over all rows needs less precision for each row. */
const maxEvaluations = 1000

/** Explains all rows of a background. The importances are their weighted means. */
export async function explainBackground(
  model: Explainable,
  { sample, rare }: Background,
  options: Omit<ExplainOptions, 'background'>,
): Promise<Explanation> {
  const groups = [{ rows: sample, share: rare.reduce((rest, { share }) => rest - share, 1) }, ...rare]
  const found = await explain(model, joinAligned(groups.map(({ rows }) => rows)), { maxEvaluations, ...options, background: sample })
  const weights = groups.flatMap(({ rows, share }) => Array<number>(rows.rows).fill(share / rows.rows))
  const importances = found.rows[0].contributions.map(({ column }, at) => ({
    column,
    importance: found.rows.reduce((sum, { contributions }, row) => sum + weights[row] * Math.abs(contributions[at].contribution), 0),
  }))
  return { ...found, importances: importances.sort((a, b) => b.importance - a.importance) }
}

/** Like `partialDependence`. The rare rows of a column count only for its own curve, which replaces their rare values. */
export async function backgroundDependence(
  model: Explainable,
  { sample, rare }: Background,
  options: DependenceOptions & { readonly columns: readonly string[] },
): Promise<readonly Dependence[]> {
  const { columns } = options
  const special = rare.filter(({ column }) => columns.includes(column))
  const usual = columns.filter((name) => !special.some(({ column }) => column === name))
  const curves = usual.length > 0 ? [...(await partialDependence(model, sample, { ...options, columns: usual }))] : []
  for (const { column, rows } of special)
    curves.push(...(await partialDependence(model, joinAligned([sample, rows]), { ...options, columns: [column] })))
  return curves.sort((a, b) => columns.indexOf(a.column) - columns.indexOf(b.column))
}
