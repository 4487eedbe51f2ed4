import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { componentArrays, type Components, componentsFrom, stateOfComponents } from '../../systems/decomposition/parts/components.ts'
import { multiplyRows } from '../../data/metrics/multiply-rows.ts'
import { Estimator, type FitOptions, type Plan } from '../estimator.ts'
import { defineForm } from '../form.ts'
import { type Rows, rowsAsDataset } from '../matrix.ts'
import { newFeatures, withNewColumns } from '../new-columns.ts'
import { requireSquares } from '../require-squares.ts'

const components = defineForm<Components>(
  'components',
  componentArrays,
  componentsFrom,
  stateOfComponents,
  (model, { onnx, x, width, dtype }) => {
    const { center, scales } = model
    const k = scales.length
    const weights = Array.from({ length: width * k }, (_, i) => model.components[(i % k) * width + Math.floor(i / k)] / scales[i % k])
    const apart = onnx.emit('Sub', [x, onnx.constant([...center], [width], dtype)])
    return { values: onnx.emit('MatMul', [apart, onnx.constant(weights, [width, k], dtype)]), columns: k }
  },
)

/** The base class of estimators that reduce the number of features by projecting rows onto the directions of largest variance. */
export abstract class Decomposition<Options extends object> extends Estimator<Options, Components> {
  protected readonly form = components
  protected readonly task = 'nothing'

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    requireSquares(this.constructor.name, data)
    // `la-tsqr` would otherwise solve least squares.
    return super.learn(data, { ...plan, systemOptions: { ...plan.systemOptions, result: 'components' } }, how)
  }

  /**
   * Projects rows onto the components, with the columns `pca0`, `pca1`, … A dataset keeps its target, and its test rows are projected too.
   */
  transform(x: Rows): Dataset {
    const rows = this.rowsOf(x)
    const { center, scales, components, totalVariance } = this.model
    const { nFeaturesIn_: d } = this
    const weights = components.map((value, at) => value / scales[Math.floor(at / d)])
    // Columns far from 0 are centred first, for precision. Other columns keep their zeros, and their mean is subtracted from the result.
    const isFar = (mean: number): boolean => mean ** 2 > 1e6 * totalVariance
    const offsets = Float64Array.from(scales, (_, v) =>
      center.reduce((sum, mean, j) => (isFar(mean) ? sum : sum - mean * weights[v * d + j]), 0),
    )
    const origin = center.map((mean) => (isFar(mean) ? mean : 0))
    const features = this.#multiplied(rows, weights, offsets, origin)
    return withNewColumns(rows, x, { features, featureNames: this.getFeatureNamesOut() }, (test) => this.transform(test))
  }

  /** Fits the estimator and returns the projected rows. */
  async fitTransform(x: Rows, how?: FitOptions): Promise<Dataset> {
    return (await this.fit(x, how)).transform(x)
  }

  /** Maps projected rows back to the original features. Variance outside the components is lost. @param z - The result of `transform` */
  inverseTransform(z: Rows): Dataset {
    const rows = rowsAsDataset(z)
    const { center, scales, components } = this.model
    const { nFeaturesIn_: d } = this
    const k = scales.length
    const weights = Float64Array.from({ length: d * k }, (_, at) => components[(at % k) * d + Math.floor(at / k)] * scales[at % k])
    const features = this.#multiplied(rows, weights, center)
    return withNewColumns(rows, z, { features, featureNames: this.featureNamesIn_ }, (test) => this.inverseTransform(test))
  }

  /** The result of {@link multiplyRows} as features. */
  #multiplied(rows: Dataset, weights: Float64Array, offsets: Float64Array, origin?: Float64Array): Dataset['features'] {
    return newFeatures(rows, offsets.length, this.exportsAs, (block) => multiplyRows(block, weights, offsets, origin))
  }

  /** The names of the output columns. */
  getFeatureNamesOut(): readonly string[] {
    const name = this.constructor.name.toLowerCase()
    return Array.from(this.model.scales, (_, v) => `${name}${v}`)
  }

  /** The components, sorted by descending explained variance, float64 `[k, d]`. */
  get components_(): Float64Array {
    return this.model.components
  }

  /** Variance of the rows along each component. */
  get explainedVariance_(): Float64Array {
    return this.model.variances
  }

  /** Fraction of the total variance that each component explains. */
  get explainedVarianceRatio_(): Float64Array {
    const { variances, totalVariance } = this.model
    return variances.map((variance) => variance / totalVariance)
  }

  get singularValues_(): Float64Array {
    return this.model.singularValues
  }
}
