/** The sizes of jobs, for `workers: 'auto'`. They only have to tell tenths of a second from seconds. */
import { type Dataset, isDataset } from '../data/dataset.ts'
import { lazyOf } from '../data/disk/lazy-tensor.ts'
import { sparseOf, widthOf } from '../data/sparse.ts'
import { usesBatchStatistics } from '../nn/batch-norm-form.ts'
import type { Model } from '../nn/model.ts'
import { type AnySystem, resolveOptions } from './define.ts'
import { findSystem } from './index.ts'

/** A rough description of a job whose result does not depend on the number of workers. */
export interface JobSize {
  /** The time on one worker. */
  readonly seconds: number
  /** The time that two threads spend on communication (default: 0). It grows with the logarithm of the workers. */
  readonly syncSeconds?: number
  /** The number of parts into which the job can be divided (default: any). */
  readonly parts?: number
}

/** The options of `fit` and `train` that decide the size. */
interface Sized {
  readonly system?: string | AnySystem
  readonly systemOptions?: Readonly<Record<string, unknown>>
  readonly data?: Dataset
  readonly maxSteps?: number
  readonly globalBatchSize?: number
  readonly until?: { readonly steps?: number; readonly epochs?: number }
}

/** `cells` counts the stored values. `outputs` is 1 for values and for two classes. `k` counts clusters, components or factors. */
type Shape = Readonly<Record<'rows' | 'width' | 'cells' | 'classes' | 'outputs' | 'steps' | 'k', number>>
type SizeOf = (shape: Shape, options: Readonly<Record<string, unknown>>) => JobSize | undefined

/** Most iterative fits converge after about this many steps. */
const usual = (steps: number): number => Math.min(steps, 30)

const centres: SizeOf = ({ rows, cells, k, steps }) => ({ seconds: usual(steps) * (k + 8) * (2e-9 * rows + 5e-11 * cells) })
const products: SizeOf = ({ cells, width }) => ({ seconds: cells * (4e-9 + 2e-11 * width), syncSeconds: 1e-8 * width ** 2 })
const itemsets: SizeOf = ({ cells }) => ({ seconds: 3e-7 * cells })
const perOutput: SizeOf = ({ rows, cells, outputs, steps }, { parallel }) =>
  parallel === 'rows' ? undefined : { seconds: usual(steps) * outputs * (3e-8 * rows + 1e-9 * cells), parts: outputs }
const linear: SizeOf = ({ rows, width, cells, outputs, steps }) => ({
  seconds: usual(steps) * (2e-8 * rows * outputs + 2e-10 * cells * (outputs + 4)),
  syncSeconds: usual(steps) * (2e-3 + 4e-9 * width * outputs),
})

/** A system may be listed only if several workers learn the same as one. */
export const systemSizes: Readonly<Record<string, SizeOf>> = {
  'gbt-hist': ({ rows, width, cells, outputs, steps }, { parallel }) =>
    parallel === 'voting'
      ? undefined
      : { seconds: steps * outputs * (2e-8 * rows + 2e-9 * cells + 1e-5 * width), syncSeconds: 0.05 + 5e-4 * steps },
  'rf-dist': ({ rows, width, steps }) => ({ seconds: 2.5e-7 * steps * rows * Math.sqrt(width), parts: steps }),
  // Workers divide only the search for stumps of classes.
  'boost-adaboost': ({ cells, width, classes, steps }, { depth }) => ({
    seconds: 8e-9 * steps * cells * Number(depth),
    syncSeconds: 2e-3 * steps,
    parts: depth === 1 && classes > 0 ? width : 1,
  }),
  'svm-smo': ({ rows, cells }) => ({ seconds: rows * (5e-9 * rows + 1e-10 * cells), syncSeconds: 1e-5 * rows }),
  'knn-search': ({ rows, cells }, { questions }) => ({ seconds: (Number(questions) || rows / 10) * (2e-9 * rows + 3e-11 * cells) }),
  'dbscan-pds': ({ rows, cells, width }) => ({ seconds: 4e-6 * rows + 3e-11 * cells * Math.min(rows, 2 ** width) }),
  'hac-chain': ({ rows, cells }) => ({ seconds: 3e-10 * rows * cells, syncSeconds: 2e-4 * rows }),
  'ssl-labelprop': ({ rows, cells }) => ({ seconds: rows * (2e-9 * rows + 3e-11 * cells) }),
  'gmm-em': ({ cells, width, k, steps }, { covariance }) => ({
    seconds: (k > 1 ? usual(steps) : 2) * k * cells * (3e-9 + (covariance === 'full' ? 1e-10 * width : 0)),
  }),
  'mf-als': ({ rows, k, steps }) => ({ seconds: 1e-8 * steps * rows * k }),
  'la-rsvd': ({ cells, k, steps }) => ({ seconds: 2e-10 * usual(steps) * cells * (k + 10) }),
  'mm-summa': ({ rows, cells }) => ({ seconds: 1e-11 * rows * cells, syncSeconds: 4e-9 * cells }),
  'nb-sums': ({ cells }) => ({ seconds: 5e-9 * cells }),
  'ad-hst': ({ rows }, { nTrees }) => ({ seconds: 1e-7 * rows * Number(nTrees), parts: Number(nTrees) }),
  'st-vht': ({ cells, width }) => ({ seconds: 5e-8 * cells, parts: width / 100 }),
  'km-lloyd': centres,
  'fcm-dist': centres,
  'lin-ols': products,
  'pca-dist': products,
  'ar-pfp': ({ cells }) => ({ seconds: 1e-7 * cells }),
  'ar-count': itemsets,
  'lin-dual': perOutput,
  'lin-sgd': perOutput,
  'lin-lbfgs': linear,
  'lin-newton': linear,
  'lin-newton-cg': linear,
}

/** The size of a run of a classical system. */
export function fitSize({ system: named, systemOptions = {}, data, maxSteps: steps = 300 }: Sized): JobSize | undefined {
  if (!named || !isDataset(data)) return undefined
  const system = findSystem(named)
  const options = resolveOptions(system, systemOptions)
  const { rows, features, classes = [] } = data
  const width = widthOf(data)
  const cells = (lazyOf(features) ? undefined : sparseOf(features)?.values.length) ?? rows * width
  // With `auto`, all numbers of clusters up to `maxK` are fitted.
  const k = options['k'] === 'auto' ? Number(options['maxK']) ** 2 / 2 : Number(options['k'] ?? options['components'] ?? options['factors'])
  return systemSizes[system.id]?.(
    { rows, width, cells, classes: classes.length, outputs: classes.length > 2 ? classes.length : 1, steps, k },
    options,
  )
}

/** The size of a run of a network. Batch norm uses each worker's own rows, so its result depends on their number. */
export function trainingSize({ spec, model, data: { rows } }: { spec: Sized; model: Model; data: Dataset }): JobSize | undefined {
  const { system = 'bsp', globalBatchSize = Math.min(64, rows), until = {} } = spec
  if (usesBatchStatistics(model) || !['bsp', 'hvd'].includes(findSystem(system).id)) return undefined
  const steps = until.steps ?? ((until.epochs ?? 1) * rows) / globalBatchSize
  const seconds = (3 * steps * globalBatchSize * model.flopsPerSample) / 4e10
  return { seconds, syncSeconds: steps * (1e-4 + 5e-10 * model.numParameters), parts: globalBatchSize }
}
