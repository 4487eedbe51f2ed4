/** For tests of planners: networks that are small enough for an exhaustive search. */
import { fc } from './property.ts'
import type { NetworkLayer } from '../src/nn/planners/network.ts'

/** Networks of up to `most` layers with very different sizes. */
export function smallNetworks(most: number): fc.Arbitrary<NetworkLayer[]> {
  const size = fc.integer({ min: 1, max: 4096 })
  const layer = fc.record({
    kind: fc.constantFrom('convolution', 'dense'),
    forward: size,
    backward: size,
    weightBytes: size,
    inputBytes: size,
    outputBytes: size,
  })
  return fc.array(layer, { minLength: 1, maxLength: most }).map((layers) => layers.map((each, n) => ({ name: `layer ${n}`, ...each })))
}

/** All sequences of `length` elements from `states`. */
export function combinations<S>(length: number, states: readonly S[]): S[][] {
  if (length === 0) return [[]]
  return combinations(length - 1, states).flatMap((chosen) => states.map((state) => [...chosen, state]))
}
