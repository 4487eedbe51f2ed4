/** Until a caller reads the `values` of a loaded model, they cannot have changed. So copies of them stay valid without a comparison. */
import type { Weighted } from '../replace-head.ts'

const unseen = new WeakMap<Weighted, Weighted['values']>()

/** Starts to watch a model whose values no other code has. */
export function watchValues<Loaded extends Weighted>(loaded: Loaded): Loaded {
  let { values } = loaded
  unseen.set(loaded, values)
  const reveal = (value = values): Weighted['values'] => {
    unseen.delete(loaded)
    values = value
    return values
  }
  return Object.defineProperty(loaded, 'values', { get: reveal, set: reveal })
}

export const isUnseen = (source: Weighted): boolean => unseen.has(source)

/** The values, for code that does not change them. */
export const peekValues = (source: Weighted): Weighted['values'] => unseen.get(source) ?? source.values
