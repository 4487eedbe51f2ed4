import { existsSync } from 'node:fs'
import { TuttiError } from '../../base/errors.ts'
import type { Embedded } from '../../data/preprocessing/automatic.ts'
import { take } from '../../data/rows/take.ts'
import { widthOf } from '../../data/sparse.ts'
import { families, untuned } from '../automl/families.ts'
import { describeMember } from '../automl/describe-member.ts'
import { costsOf } from '../automl/search-budget.ts'
import { requestOf, type SearchPlan, searchedRows } from '../automl/search-models.ts'
import { stdOf } from '../automl/search-setup.ts'
import { withTargetInMemory } from '../matrix.ts'
import { pick } from '../model-selection/rows.ts'
import { modelFrom } from '../recipe.ts'
import { evenRows } from '../trust/sample.ts'
import { fitChosen } from './fit-chosen.ts'
import type { AutofitOptions, Workflow } from './workflow.ts'

/** The early model takes time from the search, and an interrupt waits for it, so it must be cheap. */
const most = { rows: 4000, seconds: 2 } as const
/** An estimator that needs at most this many seconds is preferred. */
const instant = 0.5

/**
 * Fits the first cheap estimator of a search with quick options, and saves it. It never replaces a model, which may be better.
 * @returns the path, if a model was saved
 */
export async function saveEarlyModel(
  { parts, folder }: Workflow,
  how: AutofitOptions,
  plan: SearchPlan,
  embedded?: Embedded,
): Promise<string | undefined> {
  if (!folder || existsSync(folder.file.path)) return undefined
  const { train, weights } = parts
  const { estimators, fixed } = requestOf(parts, how)
  const rows = Math.min(train.rows, most.rows)
  const firstWithin = (seconds: number): string | undefined =>
    (plan.estimators ?? estimators).find((each) => costsOf(each, train, plan.sizes)(rows).seconds <= seconds)
  const id = firstWithin(instant) ?? firstWithin(most.seconds)
  if (id === undefined) return undefined
  try {
    const numbers = evenRows(train.rows, rows)
    const sample = withTargetInMemory(take(train, numbers))
    const { columns, encoder, preparation } = searchedRows(sample, plan, embedded)
    const target = { classes: train.classes?.length ?? 0, targetStd: stdOf(sample.target!.values), isPositive: false }
    const shape = { ...columns, ...target, rows, width: plan.derived?.width ?? widthOf(train) }
    const family = families[id] ?? untuned
    const member = describeMember(id, { ...family.starts(shape)[0], ...family.early }, { shape, fixed, preparation }, how.seed ?? 1)
    // Two classes with one score s get the logits −s and s, so the temperature 2 keeps their probabilities.
    const temperature = target.classes === 2 && 'decisionFunction' in modelFrom(member.model) ? 2 : 1
    const chosen = { members: [{ ...member, weight: 1, temperature }], temperature: 1 }
    const model = await fitChosen({ chosen, encoder, plan, embedded }, sample, weights && pick(weights.train, numbers), { workers: 1 })
    model.save(folder.file.path)
    return folder.file.path
  } catch (error) {
    // The search reports an estimator that fails, and a folder that cannot be written.
    if (error instanceof TuttiError) return undefined
    throw error
  }
}
