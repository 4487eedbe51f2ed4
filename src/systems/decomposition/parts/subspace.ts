/**
 * Finds the largest singular vectors by subspace iteration. Workers multiply their rows with a thin matrix, and never form the full scatter
 * matrix. Centring needs no copy of the rows, because Σ x·((x − m)·Q) is already the centred product.
 */
import { padded, powerBytes, productKernels } from '../../../base/kernels/products.ts'
import { rng } from '../../../base/rng.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { dot } from '../../../base/sums.ts'
import type { RoleShape, Site, Task } from '../../../engine/roles/role.ts'
import { layOutMoments, momentsOfAll } from '../../shared/moments/class-moments.ts'
import { asComponents, type Components, countOf } from './components.ts'
import { addPowers, layOutPower } from './native-power.ts'
import { fillZeroRows, straighten } from './straighten.ts'
import { layOutEigen, symmetricEigen, turn } from './symmetric-eigen.ts'
import { partsOf, visibleRows } from '../../../engine/rows/row-window.ts'

/** The options of the systems that use subspace iteration. */
interface SubspaceOptions extends Readonly<Record<string, unknown>> {
  readonly components: number
  readonly oversamples: number
  readonly center: boolean
  readonly whiten: boolean
}

type SubspaceMemory = ReturnType<typeof layOutSubspace>

/** l, the dimension of the subspace. */
function widthOf({ width, rows, options }: RoleShape<SubspaceOptions>): number {
  return Math.min(width, options.components < 1 ? rows : options.components + options.oversamples)
}

export function layOutSubspace(shape: RoleShape<SubspaceOptions>, allocate: Allocate) {
  const { width: d } = shape
  const l = widthOf(shape)
  return {
    /** Q, `[l, d]`, with orthonormal rows. */
    basis: allocate('float64', l * d, 'basis'),
    /** Q in the kernel's layout, `[d, padded(l)]`, and the offsets −m·Q. */
    weights: allocate('float64', d * padded(l), 'basis by column'),
    offsets: allocate('float64', padded(l), 'offsets'),
    /** Σ x·(x·Q)ᵀ, `[d, padded(l)]`. */
    products: allocate('float64', d * padded(l), 'products'),
    scratch: allocate('uint8', powerBytes(d, l), 'kernel scratch'),
    native: layOutPower(shape, padded(l), allocate),
    moments: layOutMoments(shape, 1, allocate),
    eigen: layOutEigen(l, allocate),
  }
}

/** Subspace iteration on one worker. */
export function* openSubspace(site: Site<SubspaceMemory, SubspaceOptions>) {
  const { memory, data, range, width: d, options, resumed } = site
  const { basis, weights, offsets, products, moments, eigen } = memory
  const l = widthOf(site)
  const wide = padded(l)
  const visible = visibleRows(data)
  const kernels = productKernels(visible)
  const { all, own, squares } = yield* momentsOfAll(site, moments)
  const [mean, ownMean] = [all[0], own[0]]
  const spread = squares.reduce((sum, square) => sum + square, 0)
  const center = options.center ? mean.mean : new Float64Array(d)
  // The origin of the kernel's rows, minus the centre.
  const apart = moments.origin.map((value, j) => value + data.shift - center[j])

  if (resumed) basis.set(resumed['power:basis'].values as Float64Array)
  else {
    const draws = rng(site.seed, startStream)
    for (let i = 0; i < basis.length; i++) basis[i] = draws.normal()
    straighten(basis, d)
  }

  /** Z = Σ w·(x − c)(x − c)ᵀQ over all workers. */
  function* multiply(): Task {
    offsets.fill(0)
    for (let a = 0; a < l; a++) {
      for (let j = 0, at = a * d; j < d; j++, at++) {
        weights[j * wide + a] = basis[at]
        offsets[a] += apart[j] * basis[at]
      }
    }
    products.fill(0)
    const rest = addPowers(site, memory.native, moments.origin, memory, products)
    for (const { start, end } of partsOf(data, { start: rest, end: range.end }))
      kernels.power(start, end, moments.origin, visible.weight, memory, products, memory.scratch)
    for (let a = 0; a < l; a++) {
      let sum = 0
      for (let j = 0; j < d; j++) sum += (ownMean.mean[j] - center[j]) * basis[a * d + j]
      for (let j = 0; j < d; j++) products[j * wide + a] += ownMean.weight * sum * apart[j]
    }
    yield* site.sum(products)
  }

  /** Z(QᵀZ)⁻¹Zᵀ = F·Fᵀ, whose largest eigenvectors are those of FᵀF times F. */
  function solve(): Components {
    const { matrix } = eigen
    for (let a = 0; a < l; a++)
      for (let b = 0; b <= a; b++) {
        let sum = 0
        for (let j = 0; j < d; j++) sum += products[j * wide + b] * basis[a * d + j]
        matrix[a * l + b] = sum
      }
    const inner = symmetricEigen(eigen, l, () => l)
    const factors = new Float64Array(d * l)
    for (let v = 0; v < l && inner.values[v] > 1e-13 * inner.values[0]; v++) {
      const factor = 1 / Math.sqrt(inner.values[v])
      for (let j = 0; j < d; j++) {
        let sum = 0
        for (let a = 0; a < l; a++) sum += products[j * wide + a] * inner.vectors[v * l + a]
        factors[v * d + j] = factor * sum
      }
    }
    const factorRows = Array.from({ length: l }, (_, a) => factors.subarray(a * d, (a + 1) * d))
    for (let a = 0; a < l; a++) for (let b = 0; b <= a; b++) matrix[a * l + b] = dot(factorRows[a], factorRows[b])
    const outer = symmetricEigen(eigen, l, (found) => countOf(options.components, found, spread))
    const count = outer.vectors.length / l
    const vectors = new Float64Array(count * d)
    for (let v = 0; v < count; v++) {
      const own = vectors.subarray(v * d, (v + 1) * d)
      for (let a = 0; a < l; a++) for (let j = 0; j < d; j++) own[j] += outer.vectors[v * l + a] * factors[a * d + j]
    }
    straighten(vectors, d)
    fillZeroRows(vectors, d)
    for (let v = 0; v < count; v++) turn(vectors.subarray(v * d, (v + 1) * d))
    const squares = outer.values.subarray(0, count)
    const aboutMean = squares.map((square, v) => {
      const from = mean.mean.reduce((sum, value, j) => sum + (value - center[j]) * vectors[v * d + j], 0)
      return square - mean.weight * from ** 2
    })
    return asComponents({ vectors, squares, inner: aboutMean, spread }, mean, options)
  }

  return {
    /** The state for a checkpoint. */
    basis: { shape: [l, d], values: basis },
    /** Runs one iteration, with one all-reduce, and returns the current estimate of the components. */
    *turn(): Task<Components> {
      yield* multiply()
      const found = solve()
      for (let a = 0; a < l; a++) for (let j = 0; j < d; j++) basis[a * d + j] = products[j * wide + a]
      straighten(basis, d)
      return found
    },
  }
}

/** The random stream for the initial basis. */
const startStream = 6
