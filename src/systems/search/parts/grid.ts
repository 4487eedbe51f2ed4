import { upTo } from '../../../base/up-to.ts'
import { axesOf, type Candidate, choicesOf, type Space } from './space.ts'

/**
 * All combinations of the values of some spaces, one space after the other. They are not stored, so a grid may be huge.
 * As in scikit-learn, the options are sorted by name, and the last one changes fastest.
 * @param points - The number of evenly spaced values that an interval contributes, including its ends
 */
export function gridOf(spaces: readonly Space[], points = 2): { readonly size: number; at(index: number): Candidate } {
  const grids = spaces.map((space) => {
    const lists = axesOf(space).map((axis) => {
      const values = choicesOf(space[axis.name]) ?? [...new Set(upTo(points).map((at) => axis.valueAt(at / (points - 1))))]
      return { name: axis.name, values }
    })
    return { lists: lists.sort((a, b) => (a.name < b.name ? -1 : 1)), size: lists.reduce((size, { values }) => size * values.length, 1) }
  })
  return {
    size: grids.reduce((sum, { size }) => sum + size, 0),
    at(index) {
      let [rest, at] = [index, 0]
      while (rest >= grids[at].size) rest -= grids[at++].size
      let stride = grids[at].size
      return Object.fromEntries(
        grids[at].lists.map(({ name, values }) => {
          stride /= values.length
          return [name, values[Math.floor(rest / stride) % values.length]]
        }),
      )
    },
  }
}

/** The number of different candidates, or Infinity if there is an interval. */
export function countCandidates(spaces: readonly Space[]): number {
  return spaces.every((space) => Object.values(space).every(choicesOf)) ? gridOf(spaces).size : Number.POSITIVE_INFINITY
}
