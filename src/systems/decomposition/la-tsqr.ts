import { DataError } from '../../base/errors.ts'
import { type CentredQr, decomposeRows, decomposeStacked, pack, uncentred, unpack } from './parts/centred-qr.ts'
import { keptShare, stateOfComponents } from './parts/components.ts'
import { componentsOf, leastSquaresOf } from './parts/from-triangle.ts'
import { layOutTriangle } from './parts/triangle.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { requireMemory } from '../../base/memory/machine.ts'
import type { Site, State } from '../../engine/roles/role.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import { defineRoleSystem, option, type OptionValues } from '../define.ts'
import { decompositionSystem } from './parts/decomposition-system.ts'

const messages = defineMessages({ triangle: { packed: 'float64[]' } })

const options = {
  result: option.choice(['coefficients', 'components'], {
    default: 'coefficients',
    doc: 'what to compute from R: least squares for the target, or the principal components of the features',
  }),
  center: option.boolean({ default: true, doc: 'subtract the mean of each column; for coefficients, this fits an intercept' }),
  alpha: option.number({ default: 0, min: 0, doc: 'for coefficients: λ of ridge regression; the intercept is not regularised' }),
  components: option.number({
    default: 0,
    min: 0,
    doc: 'for components: their number; below 1: fraction of the variance to explain; 0: all',
  }),
  whiten: option.boolean({ default: false, doc: 'for components: scale each to variance 1' }),
}

/**
 * Use this system for least squares or PCA if columns are nearly dependent, so that `lin-ols` and `pca-dist` lose too many digits.
 *
 * Those systems sum XᵀX, whose condition number is the square of that of X. This one finds the triangle R of X = QR instead.
 *
 *   X_j = Q_j·R_j                    each worker for its rows, by Householder reflections
 *   up a binary tree:                log₂ p rounds
 *     [R_a; R_b] = Q·R               worker b sends its triangle to worker a
 *   rank 0 solves R·w = Qᵀy, or finds the singular vectors of R
 *
 * For least squares, y is the last column of X, so Qᵀy is the last column of R. The run also returns R itself, as the array `r`.
 */
export const laTsqr = defineRoleSystem({
  ...decompositionSystem,
  id: 'la-tsqr',
  title: 'Tall and skinny QR decomposition (TSQR)',
  module: import.meta.url,
  learns: 'triangle',
  summary: 'Each worker reduces its rows to a triangle. The triangles are stacked in pairs and reduced again, until one is left.',
  reference: {
    authors: 'Demmel, Grigori, Hoemmen, Langou',
    title: 'Communication-optimal parallel and sequential QR and LU factorizations',
    venue: 'SIAM Journal on Scientific Computing 34(1)',
    year: 2012,
  },
  evaluates: 'the RMSE of the training rows; for components, the square root of the fraction of the variance that they leave out',
  bytesPerStep: '8·(d+2)(d+3)/2·(p−1)/p, once; for components, 8·(d+1)(d+2)/2·(p−1)/p',
  workloads: ['ols/ill-conditioned', 'ols/linear', 'ols/linear-small'],
  deviations: [
    'Q is not stored, because least squares and PCA do not need it.',
    'Each triangle belongs to centred rows, and is sent with their mean. This equals a first column of ones, but keeps constant columns exact.',
  ],
  tuning:
    'There is nothing to tune. With well-conditioned columns, `lin-ols` and `pca-dist` are as exact and faster. ' +
    'For components or dependent columns, rank 0 needs several seconds from about 500 columns on, and this time grows with their cube.',
  options,
  metric: { name: 'rmse', better: 'lower' },
  layOut: ({ width }, allocate) => layOutTriangle(width + 2, allocate),
  roles: {
    *worker(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { rank, worldSize: p, memory: block } = site
      const { send, receive } = messages.on(site)
      const n = columnsOf(site)
      let qr = decomposeRows(site, n, block)
      for (let apart = 1; apart < p && rank % apart === 0; apart *= 2) {
        if (rank % (2 * apart) > 0) yield* send(rank - apart, 'triangle', { packed: pack(qr) })
        else if (rank + apart < p) qr = decomposeStacked(qr, unpack((yield* receive('triangle', rank + apart)).packed, n), block)
      }
      const { score, state } = rank === 0 ? resultOf(site, qr) : { score: 0, state: {} }
      site.endIf(true)
      yield* site.step(score, state)
      return { state }
    },
  },
})

type Worker = Site<F64, OptionValues<typeof options>>

/** The number of columns of R. @throws {DataError} for least squares without a numeric target */
function columnsOf({ data, width: d, classes, options }: Worker): number {
  // A worker holds up to four triangles at a time.
  requireMemory(4 * 8 * d ** 2, `la-tsqr with ${d} columns`)
  if (options.result === 'components') return d
  if (data.targetWidth === 1 && classes === 0) return d + 1
  const got = data.targetWidth === 0 ? 'none' : data.targetWidth > 1 ? `${data.targetWidth} values` : 'a class'
  throw new DataError(`la-tsqr: the target cannot be learned — expected one value per row, got ${got} (or set result to components)`)
}

function resultOf({ memory: block, options, rows }: Worker, qr: CentredQr): { readonly score: number; readonly state: State } {
  const n = qr.mean.length
  const r = { shape: [n, n], values: options.center ? qr.r : uncentred(qr, block) }
  if (options.result === 'components') {
    const found = componentsOf(qr, block, { ...options, rows })
    return { score: Math.sqrt(Math.max(0, 1 - keptShare(found))), state: { ...stateOfComponents(found), r } }
  }
  const { coefficients, intercept, rmse } = leastSquaresOf(qr, block, { alpha: options.alpha, fitIntercept: options.center })
  const vector = (values: ArrayLike<number>) => ({ shape: [values.length], values: Float64Array.from(values) })
  return { score: rmse, state: { coef: vector(coefficients), intercept: vector([intercept]), r } }
}
