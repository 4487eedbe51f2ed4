import type { Candidate } from '../../systems/search/parts/space.ts'
import { inputOf } from '../preparation-for.ts'
import { families, type TableShape } from './families.ts'
import type { Entry } from './fold-scores.ts'
import type { SearchSetup } from './search-setup.ts'
import { type AnyEstimator, estimators } from '../table.ts'
import { recipeOf } from '../recipe.ts'
import type { Recipe } from '../../systems/shared/recipe.ts'
import { ColumnTransformer } from '../../data/preprocessing/column-transformer.ts'
import { preparationSteps } from '../../data/preprocessing/plain-preparation.ts'

/** Converts a point in the space of a family to a model, and the input that it needs. */
export function describeMember(
  id: string,
  { columns, ...candidate }: Candidate,
  { shape, fixed, preparation }: Pick<SearchSetup, 'shape' | 'fixed' | 'preparation'>,
  seed: number,
): Pick<Entry, 'id' | 'options' | 'model' | 'input'> {
  const estimator = estimatorFor(id, shape.classes > 0 ? 'classes' : 'values')!
  const options = { ...(families[id]?.options?.(candidate, shape) ?? candidate), ...fixed[id] }
  const model = memberRecipe(estimator, { ...('seed' in estimator.options && { seed }), ...options }, shape)
  if (preparation?.fixed) return { id, options, model, input: 'codes and gaps' }
  if (columns === 'lean') return { id, options, model, input: 'lean codes' }
  return { id, options, model, input: preparation && (options['scaling'] === 'range' ? 'shares' : inputOf(estimator)) }
}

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
function memberRecipe(estimator: AnyEstimator, { scaling, ...options }: Candidate, shape: TableShape): Recipe {
  const last = { kind: estimator.constructor.name, options }
  const { numbers, codes, unscaled } = shape
  if (estimator.takes === 'codes and gaps' || numbers.length + codes.length === 0) return last
  const steps = preparationSteps(scaling === 'range' ? 'shares' : estimator.takes, numbers, codes)
  return { kind: 'Pipeline', steps: [recipeOf(new ColumnTransformer([...steps, ['unscaled', 'passthrough', unscaled]])), last] }
}
