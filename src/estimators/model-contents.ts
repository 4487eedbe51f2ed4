/** Says which names and rows a model contains. A model contains only those that it must answer with. */
import { type Answerer, answerer } from '../nn/inference/answerer.ts'

/** The parts of a model or of its members that say what it keeps. */
interface Keeper {
  readonly keeps?: string | undefined
  readonly steps?: readonly unknown[]
  readonly options?: { readonly estimator?: unknown; readonly estimators?: unknown }
}

function keptBy(model: unknown): string[] {
  if (Array.isArray(model)) return model.flatMap(keptBy)
  if (typeof model !== 'object' || model === null) return []
  const { keeps, steps, options } = model as Keeper
  return [...(keeps ? [keeps] : []), ...keptBy([steps, options?.estimator, options?.estimators])]
}

/** The words for the classes, which every kind of model may have. */
export const ofClasses = 'the names of the classes'

export function contentsOf(model: { [answerer](): Answerer }): string[] {
  return [...new Set([...keptBy(model), ...(model[answerer]().classes?.some((name) => typeof name === 'string') ? [ofClasses] : [])])]
}
