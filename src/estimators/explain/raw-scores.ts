/** The outputs of linear models and perceptrons before they become probabilities. */
import type { Dataset } from '../../data/dataset.ts'
import { Pipeline } from '../pipeline.ts'
import type { Explainable } from './model-outputs.ts'
import { bothClasses } from '../classifier.ts'

/** The `decisionFunction` of a classifier as `[rows, classes]`, or the predictions of a regressor. */
export function rawScores(model: Explainable, rows: Dataset): Float64Array {
  const [last, prepared] = model instanceof Pipeline ? [model.estimator_, model.transform(rows)] : [model, rows]
  const { classes_: classes } = last as { readonly classes_?: readonly unknown[] }
  if (!classes) return last.predict(prepared) as Float64Array
  const scores = (last as unknown as { decisionFunction(rows: Dataset): Float64Array }).decisionFunction(prepared)
  return classes.length === 2 ? bothClasses(scores) : scores
}
