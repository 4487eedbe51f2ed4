/** Exact Shapley values of a linear model: input j contributes w_j · (x_j − the mean of x_j in the background). */
import { LinearClassifier, LinearRegressor } from '../linear/linear-model.ts'
import { columnMeans, type Explainer, type Setting, type Suited } from './explainer.ts'
import { inputsOf } from './model-inputs.ts'
import { estimatorOf, outputWidth, rawScores } from './model-outputs.ts'

/** The exact method, if the model is linear and each of its inputs depends on one column. */
export function linearShap({ model, outputs, background }: Setting): Suited | undefined {
  const last = estimatorOf(model)
  if (!(last instanceof LinearRegressor || last instanceof LinearClassifier)) return undefined
  const inputs = inputsOf(model, background)
  if (!inputs) return undefined
  const [width, columns, K] = [inputs.origins.length, inputs.numOrigins, outputWidth(outputs)]
  const open = (): Explainer => {
    const means = columnMeans(inputs.of(background), width)
    const bases = columnMeans(rawScores(model, background), K)
    const { coef_: coefficients } = last
    return {
      explain(rows, classes) {
        const [x, scores] = [inputs.of(rows), rawScores(model, rows)]
        return Array.from(classes, (label, row) => {
          // Two classes share one row of coefficients, which belongs to the second class.
          const [first, sign] = K === 2 ? [0, 2 * label - 1] : [label * width, 1]
          const contributions = new Float64Array(columns)
          for (let j = 0; j < width; j++)
            contributions[inputs.origins[j]] += sign * coefficients[first + j] * (x[row * width + j] - means[j])
          return { prediction: scores[row * K + label], base: bases[label], contributions: inputs.byColumn(contributions) }
        })
      },
    }
  }
  const isLogOdds = K === 2 && last instanceof LinearClassifier && last['hasShares']
  return {
    unit: last instanceof LinearRegressor ? 'target' : isLogOdds ? 'log-odds' : 'score',
    isSlow: false,
    backgroundRows: background.rows,
    open,
  }
}
