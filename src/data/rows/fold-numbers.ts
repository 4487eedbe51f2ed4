/** Assigns each row to a fold, for cross-validation. */

/** Changes the order of row numbers. @param j - Selects one of several independent shuffles */
type Order = (numbers: Int32Array, j: number) => Int32Array

const unchanged: Order = (numbers) => numbers

/** The fold of every row, for consecutive folds of equal size. */
export function consecutiveFolds(rows: number, count: number, inOrder = unchanged): Int32Array {
  const folds = new Int32Array(rows)
  const all = folds.map((_, row) => row)
  fill(folds, inOrder(all, 0), evenSizes(rows, count))
  return folds
}

/** The fold of every row, for folds that keep the class proportions. @param byClass - The row numbers of each class */
export function stratifiedFolds(byClass: readonly (readonly number[])[], count: number, inOrder = unchanged): Int32Array {
  const folds = new Int32Array(byClass.reduce((sum, { length }) => sum + length, 0))
  // The rows are counted class by class in round-robin order, so that the folds also have equal sizes.
  let dealt = 0
  for (const [label, own] of byClass.entries()) {
    fill(folds, inOrder(Int32Array.from(own), label), evenSizes(own.length, count, dealt))
    dealt += own.length
  }
  return folds
}

/** The fold of every row, for folds of whole groups. The largest group comes first, and each goes to the smallest fold. */
export function groupFolds(byGroup: readonly (readonly number[])[], count: number): Int32Array {
  const folds = new Int32Array(byGroup.reduce((sum, { length }) => sum + length, 0))
  const sizes = Array<number>(count).fill(0)
  for (const own of byGroup.toSorted((a, b) => b.length - a.length)) {
    const fold = sizes.indexOf(Math.min(...sizes))
    sizes[fold] += own.length
    for (const row of own) folds[row] = fold
  }
  return folds
}

/** For each fold, the row numbers of all other folds and its own. */
export function rowsOfFolds(folds: Int32Array, count: number): (readonly [train: Int32Array, test: Int32Array])[] {
  return Array.from({ length: count }, (_, fold) => {
    const test: number[] = []
    const train = new Int32Array(folds.length)
    for (let row = 0; row < folds.length; row++) {
      if (folds[row] === fold) test.push(row)
      else train[row - test.length] = row
    }
    return [train.slice(0, folds.length - test.length), new Int32Array(test)]
  })
}

function fill(folds: Int32Array, order: Int32Array, sizes: readonly number[]): void {
  let at = 0
  for (const [fold, size] of sizes.entries()) for (const end = at + size; at < end; at++) folds[order[at]] = fold
}

/** Splits `whole` into `parts` nearly equal integers. The remainder is dealt in round-robin order, after `dealt` earlier turns. */
export const evenSizes = (whole: number, parts: number, dealt = 0): number[] =>
  Array.from({ length: parts }, (_, part) => Math.floor(whole / parts) + ((part + parts - (dealt % parts)) % parts < whole % parts ? 1 : 0))

/** Groups the row numbers by their label, in order of first appearance. */
export function rowsBy<Label>(labels: ArrayLike<Label>): Map<Label, number[]> {
  const found = new Map<Label, number[]>()
  for (let row = 0; row < labels.length; row++) {
    const own = found.get(labels[row])
    if (own) own.push(row)
    else found.set(labels[row], [row])
  }
  return found
}
