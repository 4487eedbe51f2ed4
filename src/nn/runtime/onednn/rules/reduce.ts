/** Sums over leading dimensions, as in the gradients of biases. */
import { elementCount } from '../../../graph/graph.ts'
import { emitProduct } from './matmul.ts'
import { type DnnRule, inputsOf } from './rule.ts'

/** Computed as a product with a row of ones, because oneDNN has no fast kernel for such sums. */
export const reduceSum: DnnRule<'reduceSum'> = {
  supports: (node, [shape = []]) => node.attrs.dims.length < shape.length && node.attrs.dims.every((dim, d) => dim === d),
  emit({ node, record, resources }) {
    const [x] = inputsOf(node)
    const rows = elementCount(record.shapeOf(x).slice(0, node.attrs.dims.length))
    const columns = elementCount(node.shape.map(Number))
    const ones = { slot: record.ones(rows), descriptor: resources.plain([1, rows]) }
    emitProduct(record, ones, record.readPlain(x, [rows, columns]), record.writePlain(node.id, [1, columns]))
  },
}
