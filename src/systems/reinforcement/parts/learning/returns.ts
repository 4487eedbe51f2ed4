/** The three ways to compute the learning targets of unrolls. */
import type { Unrolls } from '../replay/unrolls.ts'

/** The learning targets of each row: the value of the state, and the advantage of the action. */
export interface Targets {
  readonly value: Float32Array
  readonly advantage: Float32Array
}

/**
 * Visits the steps of each environment from last to first. `visit` gets the row, the next row, and whether it is the last step of the
 * unroll.
 */
function backwards({ count, steps, environments: E }: Unrolls, visit: (row: number, next: number, isLast: boolean) => void): void {
  for (let b = 0; b < count; b++)
    for (let e = 0; e < E; e++)
      for (let t = steps - 1; t >= 0; t--) {
        const row = (b * (steps + 1) + t) * E + e
        visit(row, row + E, t === steps - 1)
      }
}

/**
 * n-step returns up to the end of the unroll or of the episode (Mnih et al. 2016, Algorithm S3).
 *
 *   R ← r_t + γ R,  R = V(x) after the last step, or 0 if the task ended;   A_t = R − V(x_t)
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

/**
 * Generalised advantage estimation (Schulman et al. 2016). Writes A and v into `into`.
 *
 *   δ_t = r_t + γ V(x_{t+1}) − V(x_t);   A_t = δ_t + γλ A_{t+1} until the episode ends;   v_t = A_t + V(x_t)
 *
 * @param values - V(x) of all rows
 */
export function generalisedAdvantages(unrolls: Unrolls, values: Float32Array, gamma: number, lambda: number, into: Targets): void {
  const { reward, bootstrap, trace, valid } = unrolls
  let A = 0
  backwards(unrolls, (row, next, isLast) => {
    A = reward[row] + gamma * bootstrap[row] * values[next] - values[row] + (isLast ? 0 : gamma * lambda * trace[row] * A)
    into.value[row] = A + values[row]
    into.advantage[row] = valid[row] * A
  })
}

/**
 * V-trace (Espeholt et al. 2018, eq. 1) with ρ̄ = c̄ = 1. Estimates the returns of the policy π from steps of a behaviour policy μ.
 *
 *   δ_t = ρ_t (r_t + γ b_t V(x_{t+1}) − V(x_t)),   ρ_t = min(1, π/μ),   c_t = λ ρ_t
 *   v_t = V(x_t) + δ_t + γ e_t c_t (v_{t+1} − V(x_{t+1})),   A_t = ρ_t (r_t + γ b_t v_{t+1} − V(x_t))
 *
 * @param values - V(x) of all rows
 * @param ratios - π(a|x)/μ(a|x)
 */
export function vTrace(
  unrolls: Unrolls,
  values: Float32Array,
  ratios: Float32Array,
  gamma: number,
  { value, advantage }: Targets,
  lambda = 1,
): void {
  const { reward, bootstrap, trace, valid } = unrolls
  let ahead = 0 // v_{t+1} − V(x_{t+1})
  backwards(unrolls, (row, next, isLast) => {
    if (isLast || trace[row] === 0) ahead = 0
    const [own, behind] = [values[row], values[next]]
    const rho = Math.min(1, ratios[row]) * valid[row]
    const discount = gamma * bootstrap[row]
    const delta = rho * (reward[row] + discount * behind - own)
    advantage[row] = rho * (reward[row] + discount * (behind + ahead) - own)
    ahead = delta + gamma * lambda * rho * ahead
    value[row] = own + ahead
  })
}
