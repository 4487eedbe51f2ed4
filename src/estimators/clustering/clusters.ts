import type { Dataset } from '../../data/dataset.ts'
import { flatten, isListOfRows, type Numbers, storedNumbers } from '../../data/numbers.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError, ShapeError } from '../../base/errors.ts'
import { middleOf } from '../../systems/clustering/parts/middle-of.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { type FitRun, withoutRowResults } from '../../run/fit.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'
import { Estimator, type FitOptions, type Plan } from '../estimator.ts'
import { defineForm, type Lowered } from '../form.ts'
import type { Rows, Target } from '../matrix.ts'
import { newFeatures, withNewColumns } from '../new-columns.ts'
import { centreDistances, inertiaOf, labelSplit, lowerCentreDistances, nearestCentres } from './centre-distances.ts'
import { builtInOf } from '../chosen-system.ts'
import type { Weighted } from '../../data/metrics/weights.ts'
import { scoreWeights } from '../score-options.ts'
import { forDistances, type UnitLimits } from '../warn-of-units.ts'
import { hasRecipe } from '../../data/facts/tensor-facts.ts'
import { joined } from '../../data/rows/row-numbers.ts'
import { overSplits } from '../../data/splits/over-splits.ts'
import { sumOf } from '../../base/sums.ts'
import { callOnSplits } from '../call-on-splits.ts'

/** Centres `[k, d]`. */
export interface Centres extends NamedTensor {
  /** For mini-batch k-means: the number of rows that each centre is the mean of. */
  readonly counts?: F64
  /** The results for the last block of `partialFit`. They are not saved. */
  readonly lastBlock?: { readonly labels: Int32Array; readonly inertia: number }
}

const centres = defineForm<Centres>(
  'centres',
  ['centers'],
  ({ centers, exactCenters, 'batch:seen': seen }) => ({
    ...((exactCenters ?? centers) as NamedTensor),
    ...(seen && { counts: new Float64Array(seen.values.subarray(0, centers.shape[0])) }),
  }),
  ({ shape, values, counts }) => ({
    centers: { shape, values },
    ...(counts && { 'batch:seen': { shape: [counts.length], values: counts } }),
  }),
  // The score is −|x − c|² + |x|² = 2x·c − |c|². The origin is the middle of the centres, because the squares would lose precision far from
  // 0.
  ({ values, shape: [k = 0, d = 0] }, { onnx, x, dtype }) => {
    if (dtype === 'float32') requireApart(values, k, d)
    const origin = Array.from(middleOf(values, k, d, 0), (value) => (dtype === 'float32' ? Math.fround(value) : value))
    const at = (c: number, j: number): number => values[c * d + j] - origin[j]
    const twice = Array.from({ length: d * k }, (_, i) => 2 * at(i % k, Math.floor(i / k)))
    const squares = Array.from({ length: k }, (_, c) => Array.from({ length: d }, (_, j) => at(c, j) ** 2).reduce((a, b) => a + b, 0))
    const moved = onnx.emit('Sub', [x, onnx.constant(origin, [d], dtype)])
    const products = onnx.emit('MatMul', [moved, onnx.constant(twice, [d, k], dtype)])
    return { clusters: onnx.emit('Sub', [products, onnx.constant(squares, [k], dtype)]) }
  },
)

/** @throws {ConfigError} if float32 cannot distinguish two centres, such as timestamps of the same day */
function requireApart(values: ArrayLike<number>, k: number, d: number): void {
  for (let c = 1; c < k; c++)
    for (let other = 0; other < c; other++) {
      let [apart, unit] = [0, 0]
      for (let j = 0; j < d; j++) {
        const [a, b] = [values[c * d + j], values[other * d + j]]
        apart = Math.max(apart, Math.abs(a - b))
        unit = Math.max(unit, 2 ** -23 * Math.abs(a))
      }
      if (apart > 0 && apart < 8 * unit)
        throw new ConfigError(
          `onnx: centres ${other} and ${c} are too close for float32 — expected a larger difference, got ${apart.toPrecision(3)} (subtract a constant from the column first, or save as .safetensors)`,
        )
    }
}

/** The systems that end by giving each row the label of its nearest centre. */
const labelByNearest: readonly unknown[] = ['km-lloyd', 'km-minibatch']

/** The labels of a large table take much memory, and few callers need them. So they are computed on first use. */
function withLateLabels(run: FitRun, data: Dataset): FitRun {
  let labels: Int32Array | undefined
  const ofRows = {
    get labels(): Int32Array {
      labels ??= joined([...overSplits(data, labelSplit, centres.from(run.state))])
      return labels
    },
  }
  return { ...run, ofRows }
}

/** The method that chooses the initial centres, or the centres themselves. */
export type Init = 'k-means++' | Numbers | readonly Numbers[]

/** The base class of estimators that assign each row to its nearest centre. */
export abstract class Clusters<Options extends object> extends Estimator<Options, Centres> {
  protected readonly form = centres
  protected readonly task = 'nothing'

  protected override unitLimits(): UnitLimits {
    return { features: forDistances }
  }

  /** Validates `k`, and converts given initial centres for the system. @param name - Name of the option for the number of clusters */
  protected startFrom(
    init: Init | string,
    name: string,
    k: number,
    data: Dataset,
    methods: readonly string[] = ['k-means++'],
  ): { readonly input?: { readonly initialCenters: Float32Array | Float64Array } } {
    const who = this.constructor.name
    if (!Number.isInteger(k) || k < 1 || k > data.rows)
      throw new ConfigError(`${who}: invalid ${name} — expected an integer from 1 to ${data.rows}, the number of rows, got ${k}`)
    if (typeof init === 'string') {
      if (methods.includes(init)) return {}
      throw new ConfigError(`${who}: unknown init "${init}" — expected "${methods.join('", "')}" or the initial centres`)
    }
    const d = widthOf(data)
    const centers = isListOfRows(init) ? flatten(init, 'init') : storedNumbers(init, `init of ${who}`)
    if (centers.length !== k * d)
      throw new ShapeError(`${who}: init has ${centers.length} elements — expected [k, d] = [${k}, ${d}] = ${k * d}`)
    return { input: { initialCenters: centers instanceof Float64Array ? centers : Float32Array.from(centers) } }
  }

  /** A system for streams scores each row before the centres are final, so the labels and the inertia need another pass. */
  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    if (hasRecipe(data.features) && labelByNearest.includes(how.system === undefined ? plan.system : builtInOf(how)?.id)) {
      const lean = { ...how, [withoutRowResults]: true }
      return withLateLabels(await super.learn(data, plan, lean), data)
    }
    const run = await super.learn(data, plan, how)
    if (!('stream' in (builtInOf(how) ?? {}))) return run
    const { centers } = run.state
    const inertia = inertiaOf(centers, data)
    return {
      ...run,
      state: { ...run.state, inertia: { shape: [1], values: Float64Array.of(inertia) } },
      ofRows: { labels: nearestCentres(centers, data) },
      summary: { ...run.summary, finalMetric: inertia },
    }
  }

  /** Nearest centre of every row, int32 `[rows]`. */
  predict(x: Rows): Int32Array {
    return nearestCentres(this.model, this.rowsOf(x))
  }

  /** Fits the estimator and returns `labels_`. */
  async fitPredict(x: Rows, how?: FitOptions): Promise<Int32Array> {
    return (await this.fit(x, how)).labels_
  }

  /**
   * The distance of every row from every centre, with the columns `kmeans0`, `kmeans1`, … A dataset keeps its target, and its test rows
   * are transformed too.
   */
  transform(x: Rows): Dataset {
    const rows = this.rowsOf(x)
    const features = newFeatures(rows, this.model.shape[0], this.exportsAs, centreDistances(this.model))
    return withNewColumns(rows, x, { features, featureNames: this.getFeatureNamesOut() }, (test) => this.transform(test))
  }

  /** Fits the estimator and returns the distances of the rows from the centres. */
  async fitTransform(x: Rows, how?: FitOptions): Promise<Dataset> {
    return (await this.fit(x, how)).transform(x)
  }

  /** The names of the columns of {@link transform}. */
  getFeatureNamesOut(): readonly string[] {
    const name = this.constructor.name.toLowerCase()
    return Array.from({ length: this.model.shape[0] }, (_, c) => `${name}${c}`)
  }

  /** Adds {@link transform} to an ONNX graph, for a step of a pipeline that is not the last one. */
  lowerTransform(onnx: OnnxBuilder, x: string): Lowered {
    return { values: lowerCentreDistances(this.model, { onnx, x, dtype: this.exportsAs }), columns: this.model.shape[0] }
  }

  /** The negative inertia: minus the sum of squared distances from the rows to their nearest centres. Higher is better. */
  score(x: Rows, y?: Target | Weighted, weighted?: Weighted): number {
    const parts = y || Object.keys(weighted ?? {}).length > 0 ? undefined : callOnSplits(this, 'score', x)
    if (parts) return sumOf(parts.map(({ score }) => score))
    const data = this.rowsOf(x)
    return -inertiaOf(this.model, data, scoreWeights(this, data.rows, y, weighted))
  }

  /** Cluster of every fitted row; after `partialFit`, of the rows of the last block. */
  get labels_(): Int32Array {
    return this.model.lastBlock?.labels ?? (this.run_.ofRows.labels as Int32Array)
  }

  /** Number of iterations of the best initialisation. */
  get nIter_(): number {
    return this.run_.summary.steps
  }
}
