import { cheapestPath } from './cheapest-path.ts'
import { halvedPlan, type Planner, type Side } from './plan.ts'

/** The tiling of a tensor across two groups: split by rows (R), split by columns (C) or replicated (r). */
type Tile = 'R' | 'C' | 'r'

/** Tilings of the operands and the result with which an operator needs no communication. `red` means partial sums. */
interface Form {
  readonly a: Tile
  readonly b: Tile
  readonly result: Tile | 'red'
}

/** F W, and the dimension that each form splits. */
const forward: readonly (Form & { readonly shares: Side })[] = [
  { a: 'R', b: 'r', result: 'R', shares: 'rows' },
  { a: 'r', b: 'C', result: 'C', shares: 'units' },
  { a: 'C', b: 'R', result: 'red', shares: 'inputs' },
]
/** Fᵀ E */
const weightGradient: readonly Form[] = [
  { a: 'R', b: 'R', result: 'red' },
  { a: 'C', b: 'r', result: 'R' },
  { a: 'r', b: 'C', result: 'C' },
]
/** E Wᵀ */
const inputGradient: readonly Form[] = [
  { a: 'R', b: 'r', result: 'R' },
  { a: 'r', b: 'R', result: 'C' },
  { a: 'C', b: 'C', result: 'red' },
]

/** Element-wise operators: activation functions and their gradients. */
const elementwise: readonly Form[] = [
  { a: 'R', b: 'R', result: 'R' },
  { a: 'C', b: 'C', result: 'C' },
  { a: 'r', b: 'r', result: 'r' },
]
/** The gradient of the loss needs complete rows of scores. */
const loss: readonly Form[] = [
  { a: 'R', b: 'r', result: 'R' },
  { a: 'r', b: 'r', result: 'r' },
]

/** The bytes sent to convert one tiling to another, in both directions together, as a multiple of the tensor's size. */
const conversion: Readonly<Record<Tile | 'red', Readonly<Record<Tile, number>>>> = {
  R: { R: 0, C: 0.5, r: 1 },
  C: { R: 0.5, C: 0, r: 1 },
  r: { R: 0, C: 0, r: 0 },
  red: { R: 1, C: 1, r: 2 },
}

/** The bytes of a layer's tensors that one group holds. */
interface Part {
  /** The input F, and its gradient E, which goes to the previous layer. */
  readonly input: number
  readonly inputError: number
  /** The weights W. Their gradient and their updated values have the same size. */
  readonly weights: number
  /** The product before activation functions and pooling, and its gradient. */
  readonly sums: number
  readonly sumsError: number
}

/** The tilings of the activations and their gradients between two layers. */
interface Boundary {
  readonly values: Tile
  readonly errors: Tile
}

/** The tilings of one layer between two boundaries. */
interface LayerTiles {
  readonly cost: number
  readonly input: Boundary
  readonly output: Boundary
  readonly weights: Tile
  readonly sumsError: Tile
  readonly shares: Side
}

const tiles = ['R', 'C', 'r'] as const
/** Replication comes first so that it wins ties. A split of equal cost would only make the weights look smaller at the next level. */
const weightTiles = ['r', 'R', 'C'] as const
const boundaries = tiles.flatMap((values) => tiles.map((errors): Boundary => ({ values, errors })))

/**
 * SoyBean splits every tensor of a training step by rows or by columns, or replicates it, so that two groups of workers communicate as
 * little as possible. Each group then splits its half in the same way. Between two layers, there are nine tilings of the activations and
 * their gradients. Dynamic programming finds the cheapest sequence of them, and each layer chooses the best tilings for its weights and its
 * three products:
 *
 *   Z = F W     ∂W = Fᵀ ∂Z     ∂F = ∂Z Wᵀ     W ← W − η ∂W
 *
 * @see Wang, Huang, Li, Unifying data, model and hybrid parallelism in deep learning via tensor tiling, arXiv 1805.04170, 2018
 */
export const soyb: Planner = (layers, { workers }) => {
  let parts = layers.map(
    ({ inputBytes, weightBytes, outputBytes }): Part => ({
      input: inputBytes,
      inputError: inputBytes,
      weights: weightBytes,
      sums: outputBytes,
      sumsError: outputBytes,
    }),
  )
  let cost = 0
  const levels: Side[][] = []
  for (let groups = 1; groups < workers; groups *= 2) {
    const held = parts
    const path = cheapestPath(held.length, boundaries, (k, before, state) => cheapestTiles(held, k, before, state).cost)
    const level = path.states.map((state, k) => cheapestTiles(held, k, path.states[k - 1], state))
    cost += groups * path.cost
    levels.push(level.map(({ shares }) => shares))
    parts = parts.map((part, k) => halfOf(part, level[k]))
  }
  return halvedPlan(layers, workers, cost, levels)
}

/**
 * The cheapest tilings for layer `k` between two boundaries. The first layer reads the data, which is available in any tiling at no cost.
 */
function cheapestTiles(parts: readonly Part[], k: number, before: Boundary | undefined, output: Boundary): LayerTiles {
  const { input, inputError, weights, sums, sumsError } = parts[k]
  const next = parts[k + 1]
  let best: LayerTiles | undefined
  for (const from of before ? [before] : tiles.map((values) => ({ values, errors: values }))) {
    for (const w of weightTiles) {
      for (const e of tiles) {
        const product = cheapest(forward, input, from.values, weights, w, sums, output.values)
        const cost =
          product.cost +
          (next
            ? cheapest(elementwise, next.inputError, output.errors, sums, output.values, sumsError, e).cost
            : cheapest(loss, sums, output.values, 0, 'r', sumsError, e).cost) +
          cheapest(weightGradient, input, from.values, sumsError, e, weights, w).cost +
          (before ? cheapest(inputGradient, sumsError, e, weights, w, inputError, before.errors).cost : 0)
        if (best === undefined || cost < best.cost)
          best = { cost, input: from, output, weights: w, sumsError: e, shares: product.form.shares }
      }
    }
  }
  return best as LayerTiles
}

/** The form of an operator that communicates least, given the tilings of its operands and of its result. */
function cheapest<F extends Form>(forms: readonly F[], sizeA: number, a: Tile, sizeB: number, b: Tile, sizeOfResult: number, result: Tile) {
  const all = forms.map((form) => ({
    form,
    cost: sizeA * conversion[a][form.a] + sizeB * conversion[b][form.b] + sizeOfResult * conversion[form.result][result],
  }))
  return all.reduce((best, each) => (each.cost < best.cost ? each : best))
}

function halfOf(part: Part, { input, output, weights, sumsError }: LayerTiles): Part {
  const held = (size: number, tile: Tile): number => (tile === 'r' ? size : size / 2)
  return {
    input: held(part.input, input.values),
    inputError: held(part.inputError, input.errors),
    weights: held(part.weights, weights),
    sums: held(part.sums, output.values),
    sumsError: held(part.sumsError, sumsError),
  }
}
