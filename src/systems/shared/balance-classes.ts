/** Scales the row weights so that every class that occurs has the same total weight. */
export function balanceClasses(weights: Float64Array, labels: ArrayLike<number>, classes: number): void {
  const sums = new Float64Array(classes)
  for (let i = 0; i < weights.length; i++) sums[labels[i]] += weights[i]
  const factors = balancingFactors(sums)
  for (let i = 0; i < weights.length; i++) weights[i] *= factors[labels[i]] ?? 1
}

/** The factor of each class in {@link balanceClasses}. @param sums - The total weight of each class */
export function balancingFactors(sums: Float64Array): number[] {
  const all = sums.reduce((a, b) => a + b, 0)
  const present = sums.filter((each) => each > 0).length
  return Array.from(sums, (own) => (own > 0 ? all / (present * own) : 1))
}
