import { type AnyEstimator, estimators } from '../table.ts'
import { recipeOf } from '../recipe.ts'
import type { Recipe } from '../../systems/shared/recipe.ts'
import type { Candidate } from '../../systems/search/parts/space.ts'
import { ColumnTransformer } from '../../data/preprocessing/column-transformer.ts'
import { preparationSteps } from '../../data/preprocessing/legacy-preparation.ts'
import type { TableShape } from './families.ts'

/** The estimator of an id for a task, with its defaults. Undefined if there is none. */
export function estimatorFor(id: string, task: 'classes' | 'values'): AnyEstimator | undefined {
  const Kind = Object.hasOwn(estimators, id) ? estimators[id][task] : undefined
  return Kind && (new Kind() as AnyEstimator)
}

/**
 * An estimator with the preprocessing that it needs after the common first step, which only turns categories into codes. Both are fitted
 * inside each fold.
 * @param options - Those of the estimator, and `scaling`
 */
export function memberRecipe(id: string, { scaling, ...options }: Candidate, shape: TableShape): Recipe {
  const estimator = estimatorFor(id, shape.classes > 0 ? 'classes' : 'values')!
  const last = { kind: estimator.constructor.name, options }
  const { numbers, codes, unscaled } = shape
  if (estimator.takes === 'codes and gaps' || numbers.length + codes.length === 0) return last
  const steps = preparationSteps(scaling === 'range' ? 'shares' : estimator.takes, numbers, codes)
  return { kind: 'Pipeline', steps: [recipeOf(new ColumnTransformer([...steps, ['unscaled', 'passthrough', unscaled]])), last] }
}
