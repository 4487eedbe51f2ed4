import { cheapestPath } from './cheapest-path.ts'
import { halvedPlan, type Planner } from './plan.ts'

/** Each of two groups of workers gets half of the batch (`rows`, the paper's dp) or half of the input features (`inputs`, mp). */
type Half = 'rows' | 'inputs'

const sides = ['rows', 'inputs'] as const

/** The bytes of a layer that each group of workers holds. */
interface Part {
  /** The weights W, and their gradient. */
  readonly weights: number
  /** The input feature map F. */
  readonly input: number
  /** The output of the layer's product. It holds partial sums if the inputs are split. */
  readonly sums: number
  /** The error E, which is the gradient of the layer's output. */
  readonly error: number
}

/**
 * HyPar arranges the workers in a binary tree. At each level, two groups split every layer by rows or by inputs, so that they communicate
 * as little as possible. This search is linear in the number of layers. Each group then splits its half in the same way.
 *
 * Each group receives these tensors, where a → b means that one layer is split by a and the next by b (rows → rows is free):
 *
 *   within a layer    rows: ∂W       inputs: partial sums of the output
 *   rows → inputs     ¼F + ¼E        each group lacks a quarter of each tensor
 *   inputs → either   ½E             both groups have the complete sums, but half of the error
 *
 * The cost counts both directions of every exchange.
 * @see Song et al., HyPar: towards hybrid parallelism for deep learning accelerator array, HPCA 2019
 */
export const hypar: Planner = (layers, { workers }) => {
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
  return halvedPlan(layers, workers, cost, levels)
}

/** The bytes that a group receives from the other group within one layer. */
function within({ weights, sums }: Part, half: Half): number {
  return half === 'rows' ? weights : sums
}

/** The bytes that a group receives between layer `k` and the layer before it, in the forward and backward pass together. */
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
