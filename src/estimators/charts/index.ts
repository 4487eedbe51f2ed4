/** Charts for evaluating models. Each function returns the text of a complete SVG file. The package exports them as `charts`. */
export { calibration, type CurveChartOptions, precisionRecallCurve, rocCurve } from './class-curves.ts'
export { confusionMatrix } from './confusion-matrix.ts'
export { type ImportanceOptions, importances } from './importances.ts'
export { leaderboard } from './leaderboard.ts'
export { predictedAgainstTrue, residuals } from './value-plots.ts'
