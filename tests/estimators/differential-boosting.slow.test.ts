import { type Compared, differ } from './differential.ts'

/** Gradients are rounded to integers, and scores to float32. */
const rounded = { tolerance: 1e-3 }

/** How far the training loss exceeds that of scikit-learn. A tenth of the loss of the best constant is tolerated. */
const fits = {
  runs: 6,
  worse({ ours, theirs, table: { rows, values, classes } }: Compared): number {
    const outputs = ours.length / (rows + 5)
    const mean = values.reduce((sum, value) => sum + value, 0) / rows
    const lossOf = (answer: (row: number) => number): number =>
      Array.from(values, (value, row) => (outputs === 1 ? (answer(row) - value) ** 2 : -Math.log(answer(row)))).reduce((a, b) => a + b)
    const of = (answers: readonly number[]): number => lossOf((row) => answers[row * outputs + (outputs === 1 ? 0 : classes[row]!)]!)
    const ofConstant = lossOf((row) => (outputs === 1 ? mean : classes.filter((label) => label === classes[row]).length / rows))
    return of(ours) - of(theirs) - 0.1 * ofConstant
  },
}

/** scikit-learn puts a threshold next to the last row on its left, so only the training rows get the same predictions. */
const sameForFitted = {
  worse({ ours, theirs, table: { rows } }: Compared): number {
    const largest = Math.max(...theirs.map(Math.abs))
    return Math.max(...theirs.slice(0, rows).map((value, row) => Math.abs(value - ours[row]!))) - rounded.tolerance * largest
  },
}

differ('boosting', {
  'HistGradientBoostingClassifier categories': rounded,
  'HistGradientBoostingRegressor categories': rounded,
  'HistGradientBoostingClassifier monotonic': rounded,
  'HistGradientBoostingRegressor monotonic': rounded,
  'HistGradientBoostingClassifier stopping': rounded,
  'HistGradientBoostingRegressor stopping': rounded,
  'HistGradientBoostingClassifier bins': fits,
  'HistGradientBoostingRegressor bins': fits,
  'HistGradientBoostingClassifier held out': fits,
  'HistGradientBoostingRegressor held out': fits,
  'GradientBoostingClassifier drawn': fits,
  'GradientBoostingRegressor drawn': fits,
  'GradientBoostingClassifier held out': fits,
  'GradientBoostingRegressor held out': fits,
  'GradientBoostingClassifier bins': { ...fits, options: { maxBins: 16 } },
  'GradientBoostingRegressor bins': { ...fits, options: { maxBins: 16 } },
  'GradientBoostingRegressor penalty': sameForFitted,
})
