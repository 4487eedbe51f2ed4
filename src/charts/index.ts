/** Charts for evaluating models. Each function returns the text of a complete SVG file. The package exports them as `charts`. */
export { confusionMatrix } from './confusion-matrix.ts'
export { type ImportanceOptions, importances } from './importances.ts'
export { rocCurve } from './roc-curve.ts'
