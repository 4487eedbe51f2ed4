/** The exported classes with `fit`, for tests that must cover all of them. */
import * as tutti from '../../dist/index.js'

/** The methods that such tests call. Not every model has all of them. */
export type Model = Record<
  'fit' | 'predict' | 'predictProba' | 'decisionFunction' | 'scoreSamples' | 'transform' | 'score',
  (...given: unknown[]) => unknown
> &
  Record<string, unknown>

const classes = tutti as unknown as Record<string, new (...given: unknown[]) => Model>
const bases = ['Estimator', 'Classifier', 'Regressor', 'Decomposition', 'Transformer']

export const modelNames: readonly string[] = Object.keys(classes).filter((name) => classes[name].prototype?.fit && !bases.includes(name))

export const modelOf = (name: string, ...given: unknown[]): Model => new classes[name](...given)
