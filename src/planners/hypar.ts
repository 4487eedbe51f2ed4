import { upTo } from '../up-to.ts'
import { cheapestPath } from './cheapest-path.ts'
import type { NetworkLayer } from './network.ts'
import { cutsOf, type Planner, ringBytes } from './plan.ts'

/** Half of the rows, or half of the inputs: data or model parallelism (dp, mp). */
type Half = 'rows' | 'inputs'

const sides = ['rows', 'inputs'] as const

/** What each group of ranks has of a layer: bytes. */
interface Part {
  /** W, and its gradient. */
  readonly weights: number
  /** F, as the layer reads it. */
  readonly input: number
  /** What its products write: partial sums where inputs are shared. */
  readonly sums: number
  /** E, as the layer needs it. */
  readonly error: number
}

/**
 * HyPar: ranks stand in a binary tree. At each level two groups share every layer by its rows or by its inputs, so that least travels between them, which
 * takes time in proportion to the layers; then each group does the same with its half.
 *
 *   within a layer    rows: ∂W       inputs: partial sums of F
 *   rows → inputs     ¼F + ¼E        each group has a quarter of what it needs
 *   inputs → either   ½E             sums are whole on both sides; the error comes in halves
 *
 * The cost counts both ways of every exchange.
 * @see Song et al., HyPar: towards hybrid parallelism for deep learning accelerator array, HPCA 2019
 */
export const hypar: Planner = (layers, { workers }) => {
  const { cost, levels } = spread(layers, workers)
  return {
    layers: layers.map(({ name }, k) => ({ layer: name, ranks: upTo(workers), cuts: cutsOf(levels.map((level) => level[k])) })),
    cost,
    rowsOnlyCost: ringBytes(layers, workers),
    unit: 'bytes',
  }
}

function spread(layers: readonly NetworkLayer[], workers: number) {
  let parts = layers.map(
    ({ weightBytes, inputBytes, outputBytes }, k): Part => ({
      weights: weightBytes,
      input: inputBytes,
      sums: outputBytes,
      error: layers[k + 1]?.inputBytes ?? 0,
    }),
  )
  let cost = 0
  const levels: (readonly Half[])[] = []
  for (let groups = 1; groups < workers; groups *= 2) {
    const level = cheapestPath(parts.length, sides, (k, before, half) => between(parts, k, before, half) + within(parts[k], half))
    cost += 2 * groups * level.cost
    levels.push(level.states)
    parts = parts.map((part, k) => halfOf(part, level.states[k] as Half))
  }
  return { cost, levels }
}

/** What one of two groups gets from the other for a layer by itself. */
function within({ weights, sums }: Part, half: Half): number {
  return half === 'rows' ? weights : sums
}

/** What it gets to go from the layer before to layer `k`, and back. */
function between(parts: readonly Part[], k: number, before: Half | undefined, half: Half): number {
  if (before === undefined) return 0
  const { error } = parts[k - 1]
  if (before === 'inputs') return error / 2
  return half === 'rows' ? 0 : (parts[k].input + error) / 4
}

function halfOf({ weights, input, sums, error }: Part, half: Half): Part {
  return half === 'rows'
    ? { weights, input: input / 2, sums: sums / 2, error: error / 2 }
    : { weights: weights / 2, input: input / 2, sums, error }
}
