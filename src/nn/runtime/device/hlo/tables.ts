/** Writes to the rows of embedding tables in place. */
import { elementCount, type TensorType } from '../../../graph/graph.ts'
import type { Lowerings } from '../../lower.ts'
import type { HloBuilder } from './builder.ts'
import { scatterRows, slicesAt } from './indexing.ts'
import { sum } from './products.ts'

/** @param isOfProducts - Whether cuBLAS should add within its product. It overwrites the other term, which would otherwise need a copy */
export function tableRules(hlo: HloBuilder, isOfProducts: (sum: TensorType) => boolean): Lowerings {
  const listed = (x: string, width: number): string => hlo.reshape(x, [elementCount(hlo.shapeOf(x)) / width, width])
  /** For each gradient of a lookup, the function that adds it to another table instead of to zeros. */
  const addedTo = new Map<string, (table: string) => string>()
  return {
    embeddingGradient({ inputs: [ids, upstream], type }) {
      const [rows, width] = type.shape.map(Number)
      const addTo = (table: string, values: string): string => scatterRows(hlo, table, listed(ids, 1), listed(values, width))
      const result = addTo(hlo.spread(hlo.scalar(0), [rows, width]), upstream)
      // The values may come from the table. If XLA computed them within the scatter, it would have to copy the whole table first.
      addedTo.set(result, (table) =>
        addTo(
          table,
          hlo.asStored(upstream, (values) => hlo.op('optimization_barrier', [values])),
        ),
      )
      return result
    },
    add({ inputs: [a, b], type }) {
      if (addedTo.has(b) && hlo.shapeOf(a).join() === hlo.shapeOf(b).join()) return addedTo.get(b)!(a)
      return hlo.isNarrow(b) && isOfProducts(type) ? sum(hlo, a, b) : hlo.add(a, b)
    },
    lastUses({ inputs: [ids], attrs: { rows } }) {
      const column = listed(ids, 1)
      const zeros = hlo.spread(hlo.scalar(0, 'i32'), [rows])
      return slicesAt(hlo, scatterRows(hlo, zeros, column, hlo.positions([hlo.shapeOf(column)[0]], 0), 'maximum'), 0, ids)
    },
  }
}
