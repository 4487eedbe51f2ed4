/**
 * A function that computes its answer once for each object, because a model that answers row by row would otherwise look through all its categories for each of them.
 * The result is shared, so callers must not change it.
 */
export function remembered<From extends object, To>(compute: (from: From) => To): (from: From) => To {
  const known = new WeakMap<From, { readonly answer: To }>()
  return (from) => {
    const found = known.get(from) ?? { answer: compute(from) }
    known.set(from, found)
    return found.answer
  }
}
