/** The number of each row's label, and the count of rows with each number. */
export interface NumberedLabels {
  readonly labels: Int32Array
  readonly sizes: readonly number[]
}

/** Numbers classes or clusters in order of first appearance. @param check - Called with the first row of each label */
export function numberLabels(given: ArrayLike<unknown>, check?: (row: number) => void): NumberedLabels {
  const numbers = new Map<unknown, number>()
  const labels = new Int32Array(given.length)
  const sizes: number[] = []
  for (let row = 0; row < labels.length; row++) {
    let number = numbers.get(given[row])
    if (number === undefined) {
      check?.(row)
      number = sizes.push(0) - 1
      numbers.set(given[row], number)
    }
    labels[row] = number
    sizes[number]++
  }
  return { labels, sizes }
}
