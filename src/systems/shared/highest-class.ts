import type { I32 } from '../../base/memory/dtype.ts'

/** The argmax of each row of `scores` `[n, classes]`. The lowest class wins a tie. */
export function highestClass(scores: Float64Array, classes: number): I32 {
  const highest = new Int32Array(scores.length / classes)
  for (let row = 0; row < highest.length; row++) highest[row] = highestAt(scores, row * classes, classes)
  return highest
}

/** The argmax of the row that starts at `scores[first]`. The lowest class wins a tie. */
export function highestAt(scores: Float64Array, first: number, classes: number): number {
  let best = 0
  for (let c = 1; c < classes; c++) if (scores[first + c] > scores[first + best]) best = c
  return best
}
