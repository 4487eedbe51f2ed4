import type { Nearest } from '../../kernels/neighbours.ts'

/** What each neighbour counts: all alike, or by the inverse of its distance. */
export type NeighbourWeights = 'uniform' | 'distance'

/**
 * Means over the neighbours of each row, `[questions, outputs]`.
 * @param add - Adds what a neighbour says, times its weight, to the answer that begins at a place
 */
function meansOf(
  { places, distances }: Nearest,
  k: number,
  outputs: number,
  weights: NeighbourWeights,
  add: (into: Float64Array, at: number, neighbour: number, weight: number) => void,
): Float64Array {
  const means = new Float64Array((places.length / k) * outputs)
  for (let first = 0, at = 0; first < places.length; first += k, at += outputs) {
    // A row that is there itself is the only one that counts.
    const isThere = weights === 'distance' && distances[first] === 0
    let sum = 0
    for (let i = first; i < first + k && places[i] >= 0; i++) {
      const weight = weights === 'uniform' ? 1 : isThere ? (distances[i] === 0 ? 1 : 0) : 1 / distances[i]
      sum += weight
      add(means, at, places[i], weight)
    }
    if (sum > 0) for (let o = at; o < at + outputs; o++) means[o] /= sum
  }
  return means
}

/** Share of the neighbours that each class has. @param classes - Class of every row that can be one */
export function sharesOf(
  nearest: Nearest,
  k: number,
  numClasses: number,
  weights: NeighbourWeights,
  classes: ArrayLike<number>,
): Float64Array {
  return meansOf(nearest, k, numClasses, weights, (into, at, neighbour, weight) => {
    into[at + classes[neighbour]] += weight
  })
}

/** Mean value of the neighbours. @param values - Of every row that can be one */
export function valuesOf(nearest: Nearest, k: number, weights: NeighbourWeights, values: ArrayLike<number>): Float64Array {
  return meansOf(nearest, k, 1, weights, (into, at, neighbour, weight) => {
    into[at] += weight * values[neighbour]
  })
}
