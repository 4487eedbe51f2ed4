/**
 * Integrated gradients of a network, averaged over the background rows z: input j contributes (x_j − z_j) times the mean of ∂F/∂x_j on the
 * straight line from z to x. The mean is taken at evenly spaced points, so the contributions miss F(x) − F(z) by a small gap. The gap is
 * reported, and divided among the columns in proportion to the size of their contributions.
 * @see Sundararajan, Taly, Yan, Axiomatic attribution for deep networks, ICML 2017
 */
import { rowRange, sampleRows } from './aligned-rows.ts'
import { columnMeans, type Explainer, type Setting, type Suited } from './explainer.ts'
import { inputsOf, type ModelInputs } from './model-inputs.ts'
import { outputWidth } from './model-outputs.ts'
import { type Differentiable, differentiable } from './network-slopes.ts'

/** The least and the largest number of points on one line. */
const [fewestPoints, mostPoints] = [32, 256]

/** Integrated gradients, if the model is a network with a gradient for its inputs, and each input depends on one column. */
export function integratedGradients(setting: Setting): Suited | undefined {
  const { model, outputs, maxEvaluations, seed } = setting
  const background = sampleRows(setting.background, Math.max(1, Math.floor(maxEvaluations / fewestPoints)), seed)
  const network = differentiable(model, outputs)
  const inputs = network && inputsOf(model, background)
  if (!inputs) return undefined
  return {
    unit: network.unit,
    isSlow: true,
    backgroundRows: background.rows,
    open: () => explainerOf(network, inputs, { ...setting, background }),
  }
}

async function explainerOf(network: Differentiable, inputs: ModelInputs, setting: Setting): Promise<Explainer> {
  const { outputs, background, maxEvaluations } = setting
  const points = Math.max(fewestPoints, Math.min(mostPoints, Math.floor(maxEvaluations / background.rows)))
  const [width, columns, K] = [inputs.origins.length, inputs.numOrigins, outputWidth(outputs)]
  const z = inputs.of(background)
  const bases = columnMeans(await network.outputsOf(background), K)
  const total = background.rows * points
  const slopes = await network.open(width, total)
  const { batch } = slopes
  const batchSize = batch.length / width

  /** The contribution of each input of the row `x`. */
  async function integrate(x: Float64Array, label: number): Promise<Float64Array> {
    const sums = new Float64Array(width)
    for (let first = 0; first < total; first += batchSize) {
      const count = Math.min(batchSize, total - first)
      for (let i = 0; i < count; i++) {
        const line = Math.floor((first + i) / points)
        const start = line * width
        // Each line has its points at other places, so that a steep part close to x is not missed by all lines.
        const along = (((first + i) % points) + (line + 0.5) / background.rows) / points
        for (let j = 0; j < width; j++) batch[i * width + j] = z[start + j] + along * (x[j] - z[start + j])
      }
      const gradients = await slopes.compute(label)
      for (let i = 0; i < count; i++) {
        const start = Math.floor((first + i) / points) * width
        for (let j = 0; j < width; j++) sums[j] += gradients[i * width + j] * (x[j] - z[start + j])
      }
    }
    return sums.map((sum) => sum / total)
  }

  return {
    async explain(rows, classes) {
      const splits = []
      for (const [row, label] of classes.entries()) {
        const alone = rowRange(rows, row, row + 1)
        const found = new Float64Array(columns)
        for (const [j, part] of (await integrate(inputs.of(alone), label)).entries()) found[inputs.origins[j]] += part
        const [prediction, base] = [(await network.outputsOf(alone))[label], bases[label]]
        const gap = prediction - base - found.reduce((sum, part) => sum + part, 0)
        const size = found.reduce((sum, part) => sum + Math.abs(part), 0)
        splits.push({
          prediction,
          base,
          gap,
          contributions: inputs.byColumn(found.map((part) => part + gap * (size > 0 ? Math.abs(part) / size : 1 / columns))),
        })
      }
      return splits
    },
    close: async () => slopes.close?.(),
  }
}
