import { unlabelled } from '../../../data/rows/unlabelled.ts'
import { permutation } from '../../../base/rng.ts'
import { option } from '../../define.ts'

/** The option with which a system simulates few labels on a dataset that has many. */
export const labelsPerClass = option.integer({
  default: 0,
  min: 0,
  doc: 'keep the labels of only this many random rows of each class, and hide the others; 0: keep all labels',
})

const hidingStream = 6100

/**
 * Simulates few labels: returns a copy of `labels` in which only some random rows of each class keep their label.
 * @param perClass - 0 keeps all labels
 */
export function hideLabels(labels: ArrayLike<number>, classes: number, perClass: number, seed: number): Int32Array<ArrayBuffer> {
  const shown = Int32Array.from(labels)
  if (perClass === 0) return shown
  const counts = new Int32Array(classes)
  for (const row of permutation(seed, hidingStream, shown.length))
    if (shown[row] !== unlabelled && counts[shown[row]]++ >= perClass) shown[row] = unlabelled
  return shown
}
