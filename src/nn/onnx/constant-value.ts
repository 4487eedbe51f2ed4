import type { Value } from '../graph/builder.ts'
import { elementCount, isBatchDim, parameterPrefix } from '../graph/graph.ts'
import type { ReferenceTensor } from '../graph/ops/rule.ts'
import { ruleOf } from '../graph/ops/table.ts'
import { limited } from './fold.ts'
import type { Network } from './network.ts'
import { computed, known, type Operand } from './operand.ts'

/** Evaluates what a reader has computed from constants. So an operator needs no entry in `folds` to give shapes and indices. */
export function constantValue({ builder, values, masks }: Network, value: Value): Operand {
  if (value.shape.some(isBatchDim)) return computed(value)
  const results = new Map<string, ReferenceTensor>()
  const evaluate = (id: string): ReferenceTensor =>
    results.getOrInsertComputed(id, () => {
      const [node, shape] = [builder.node(id), builder.value(id).shape.map(Number)]
      limited(elementCount(shape))
      if (node === undefined) return { shape, data: Float64Array.from(values[id.slice(parameterPrefix.length)]!) }
      return { shape, data: ruleOf(node.op).evaluate({ inputs: node.inputs.map(evaluate), shape, attrs: node.attrs }) }
    })
  const { shape, data } = evaluate(value.id)
  return value.dtype === 'int32'
    ? known('int64', shape, data)
    : known(masks.has(value.id) ? 'bool' : 'float32', shape, Float32Array.from(data))
}
