import type { Candidate } from '../../systems/search/parts/space.ts'
import { inputOf } from '../preparation-for.ts'
import { families } from './families.ts'
import type { Entry } from './fold-scores.ts'
import { estimatorFor, memberRecipe } from './member-recipe.ts'
import type { SearchSetup } from './search-setup.ts'

/** Converts a point in the space of a family to a model, and the input that it needs. */
export function describeMember(
  id: string,
  { columns, ...candidate }: Candidate,
  { shape, fixed, preparation }: Pick<SearchSetup, 'shape' | 'fixed' | 'preparation'>,
  seed: number,
): Pick<Entry, 'id' | 'options' | 'model' | 'input'> {
  const estimator = estimatorFor(id, shape.classes > 0 ? 'classes' : 'values')!
  const options = { ...(families[id]?.options?.(candidate, shape) ?? candidate), ...fixed[id] }
  const model = memberRecipe(id, { ...('seed' in estimator.options && { seed }), ...options }, shape)
  if (preparation?.fixed) return { id, options, model, input: 'codes and gaps' }
  if (columns === 'lean') return { id, options, model, input: 'lean codes' }
  return { id, options, model, input: preparation && (options['scaling'] === 'range' ? 'shares' : inputOf(estimator)) }
}
