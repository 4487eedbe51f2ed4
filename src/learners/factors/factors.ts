import type { State } from '../../train/roles/role.ts'

/** Biased factors of users and items: a rating is mean + b_u + b_i + p_u·q_i. Rows of the tables are factors, then the bias. */
export interface Factors {
  /** `[users, f + 1]` */
  readonly users: Float32Array
  /** `[items, f + 1]` */
  readonly items: Float32Array
  readonly mean: number
  /** f, the number of factors. */
  readonly factors: number
}

/** The factors in the learned state of a run. */
export function factorsFrom(state: State): Factors {
  const { shape, values } = state['users']
  return {
    users: values as Float32Array,
    items: state['items'].values as Float32Array,
    mean: state['mean'].values[0],
    factors: shape[1] - 1,
  }
}

/** Predicts the ratings of `pairs` `[n, 2]` of user and item. An unknown user or item adds nothing to the mean. */
export function ratingsOf({ users, items, mean, factors: f }: Factors, pairs: ArrayLike<number>): Float64Array {
  const ratings = new Float64Array(pairs.length / 2)
  for (let row = 0; row < ratings.length; row++) {
    const [u, i] = [pairs[2 * row] * (f + 1), pairs[2 * row + 1] * (f + 1)]
    const [ofUser, ofItem] = [users[u + f], items[i + f]]
    let rating = mean + (ofUser ?? 0) + (ofItem ?? 0)
    if (ofUser !== undefined && ofItem !== undefined) for (let j = 0; j < f; j++) rating += users[u + j] * items[i + j]
    ratings[row] = rating
  }
  return ratings
}

/**
 * One SGD step on one rating: e = r − r̂, then x ← x + η(e·∂r̂/∂x − λx) for the factors and biases of the user and the item.
 * @param u - The offset of the user's row in `users`
 * @param v - The item's row
 * @returns e
 */
export function ratingStep(
  users: Float32Array,
  u: number,
  v: Float32Array,
  f: number,
  r: number,
  mean: number,
  eta: number,
  lambda: number,
): number {
  let e = r - mean - users[u + f] - v[f]
  for (let j = 0; j < f; j++) e -= users[u + j] * v[j]
  for (let j = 0; j < f; j++) {
    const [a, b] = [users[u + j], v[j]]
    users[u + j] = a + eta * (e * b - lambda * a)
    v[j] = b + eta * (e * a - lambda * b)
  }
  users[u + f] = users[u + f] + eta * (e - lambda * users[u + f])
  v[f] = v[f] + eta * (e - lambda * v[f])
  return e
}
