/**
 * L-BFGS with a line search, as an update rule. Each call gets the loss and the gradient at the current trial point, and writes the next
 * trial point to the parameters. So one training step is one evaluation. Ranks with the same sums make the same decisions, so it can be
 * distributed like any other optimiser.
 *
 *     try w₀ + α·d  ─ loss too high ──▸ smaller α
 *                   ─ still steep ────▸ larger α
 *                   ─ good ───────────▸ w₀ moves there, (s, y) is stored, new d
 *
 * @see Liu, Nocedal, On the limited memory BFGS method for large scale optimization, Mathematical Programming 45, 1989
 * @see Lewis, Overton, Nonsmooth optimization via quasi-Newton methods, Mathematical Programming 141, 2013 (the bisection of the line
 * search)
 */
import type { Kernels } from '../../base/kernels/kernels.ts'
import type { F32, F64 } from '../../base/memory/dtype.ts'
import type { LbfgsSpec } from '../../nn/optimizer-spec.ts'

type Flat = F32 | F64

/** Multiplies a direction by an approximate inverse Hessian, in place. */
export type Precondition = (direction: Flat) => void

/**
 * The state of the line search is stored in the first elements of its own slot, so that checkpoints save it like any other slot. The slot
 * is long enough, because a layout pads parameters to 16 elements.
 */
const word = { phase: 0, loss: 1, slope: 2, step: 3, low: 4, high: 5, trials: 6, pairs: 7, next: 8 } as const

/** The maximum number of evaluations per line search. If all fail, the search restarts with steepest descent. */
const maxTrials = 20

/**
 * One step of L-BFGS.
 * @param slots - The search state, the origin, its gradient, the direction, then `history` differences of points and as many of gradients
 * @param loss - The loss at `w`, over all rows
 * @param precondition - The initial inverse Hessian, if it is roughly known
 */
export function lbfgsUpdate(
  kernels: Kernels,
  spec: LbfgsSpec,
  w: Flat,
  g: Flat,
  slots: readonly Flat[],
  loss: number,
  precondition?: Precondition,
): void {
  const [search, origin, slope, direction, ...memory] = slots as [Flat, Flat, Flat, Flat, ...Flat[]]
  const [points, gradients] = [memory.slice(0, spec.history), memory.slice(spec.history)]
  let value = loss
  if (spec.weightDecay > 0) {
    value += (spec.weightDecay / 2) * kernels.dot(w, w)
    kernels.axpy(spec.weightDecay, w, g)
  }
  if (search[word.phase] === 0) return begin(precondition ? 1 : Math.min(1, 1 / Math.max(1e-12, norm(kernels, g))))
  const step = search[word.step]
  const along = kernels.dot(direction, g)
  const allowed = search[word.loss] + spec.sufficientDecrease * step * search[word.slope]
  const tried = search[word.trials] + 1
  const isTooHigh = !(value <= allowed)
  const isTooSteep = along < spec.curvature * search[word.slope]
  if ((isTooHigh || isTooSteep) && tried < maxTrials) {
    search[word.trials] = tried
    search[isTooHigh ? word.high : word.low] = step
    const [low, high] = [search[word.low], search[word.high]]
    moveTo(high === Number.POSITIVE_INFINITY ? 2 * low : (low + high) / 2)
    return
  }
  if (isTooHigh) {
    // The loss does not fall along this direction, so the history is misleading. Restart from the origin with steepest descent.
    search[word.pairs] = 0
    kernels.copy(origin, w)
    kernels.copy(slope, g)
    value = search[word.loss]
    return begin(step / 2)
  }
  remember()
  begin(1)

  /** Takes `w` as the new origin and tries the first point of a new direction. */
  function begin(first: number): void {
    search[word.phase] = 1
    search[word.loss] = value
    kernels.copy(w, origin)
    kernels.copy(g, slope)
    chooseDirection()
    const down = kernels.dot(direction, slope)
    if (!(down < 0)) {
      search[word.pairs] = 0
      kernels.copy(slope, direction)
      kernels.scale(-1, direction)
    }
    search[word.slope] = kernels.dot(direction, slope)
    search[word.low] = 0
    search[word.high] = Number.POSITIVE_INFINITY
    search[word.trials] = 0
    moveTo(first * spec.learningRate)
  }

  function moveTo(next: number): void {
    search[word.step] = next
    kernels.copy(origin, w)
    kernels.axpy(next, direction, w)
  }

  /** Stores s = w − w₀ and y = g − g₀ if they satisfy the curvature condition sᵀy > 0. */
  function remember(): void {
    const at = search[word.next]
    const [s, y] = [points[at], gradients[at]]
    kernels.copy(w, s)
    kernels.axpy(-1, origin, s)
    kernels.copy(g, y)
    kernels.axpy(-1, slope, y)
    if (!(kernels.dot(s, y) > 1e-10 * kernels.dot(y, y))) {
      // The pair is dropped. If the history was full, it has overwritten the oldest pair.
      search[word.pairs] = Math.min(spec.history - 1, search[word.pairs])
      return
    }
    search[word.next] = (at + 1) % spec.history
    search[word.pairs] = Math.min(spec.history, search[word.pairs] + 1)
  }

  /** d = −H·g, by the two-loop recursion. */
  function chooseDirection(): void {
    const pairs = search[word.pairs]
    const latest = Array.from({ length: pairs }, (_, k) => (search[word.next] - 1 - k + 2 * spec.history) % spec.history)
    kernels.copy(slope, direction)
    const alphas = latest.map((k) => {
      const [s, y] = [points[k], gradients[k]]
      const along = kernels.dot(y, s)
      const alpha = kernels.dot(s, direction) / along
      kernels.axpy(-alpha, y, direction)
      return [alpha, along] as const
    })
    const [last] = latest
    if (last !== undefined) {
      const [s, y] = [points[last], gradients[last]]
      const along = kernels.dot(s, y)
      if (precondition) {
        // `w` is free until the next point is tried.
        kernels.copy(y, w)
        precondition(w)
        precondition(direction)
      }
      kernels.scale(along / kernels.dot(y, precondition ? w : y), direction)
    } else precondition?.(direction)
    for (const [i, k] of [...latest.entries()].reverse()) {
      const [s, y] = [points[k], gradients[k]]
      const [alpha, along] = alphas[i]
      kernels.axpy(alpha - kernels.dot(y, direction) / along, s, direction)
    }
    kernels.scale(-1, direction)
  }
}

/** Whether the last trial point was accepted, so that the next one starts a new direction. */
export function lbfgsHasMoved([search]: readonly Flat[]): boolean {
  return search[word.trials] === 0
}

/**
 * The last accepted point, which becomes the model after the final step. A run that stops earlier keeps its trial point, so that it can be
 * resumed.
 */
export function lbfgsAccepted<F extends Flat>(slots: readonly F[]): F {
  return slots[1]
}

export function norm(kernels: Kernels, values: Flat): number {
  return Math.sqrt(kernels.dot(values, values))
}
