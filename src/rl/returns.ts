import type { Unrolls } from './unrolls.ts'

/** What a learner is told of each row: what the state was worth, and how much better than expected the action was. */
export interface Targets {
  readonly value: Float32Array
  readonly advantage: Float32Array
}

/** Calls `visit` for every step from the last to the first, one environment after the other: row, the row behind it, and whether it is the unroll's last. */
export function backwards({ count, steps, environments: E }: Unrolls, visit: (row: number, next: number, isLast: boolean) => void): void {
  for (let b = 0; b < count; b++)
    for (let e = 0; e < E; e++)
      for (let t = steps - 1; t >= 0; t--) {
        const row = (b * (steps + 1) + t) * E + e
        visit(row, row + E, t === steps - 1)
      }
}

/**
 * Returns of n steps, as many as there are until the unroll or the episode ends (Mnih et al. 2016, Algorithm S3).
 *
 *   R ← r_t + γ R,  R = V(x) behind the last step, or 0 where the task ended;   A_t = R − V(x_t)
 *
 * @param values - V(x) of all rows
 */
export function nStepReturns(unrolls: Unrolls, values: Float32Array, gamma: number, { value, advantage }: Targets): void {
  const { reward, bootstrap, trace, valid } = unrolls
  let R = 0
  backwards(unrolls, (row, next, isLast) => {
    if (isLast || trace[row] === 0) R = bootstrap[row] * values[next]
    R = reward[row] + gamma * R
    value[row] = R
    advantage[row] = valid[row] * (R - values[row])
  })
}
