import { perSample, timesBatch } from '../../graph/graph.ts'
import { finite } from '../operand.ts'
import type { Reader } from '../step.ts'

/** PyTorch's numbers for the modes. */
const modes = ['sum', 'mean', 'max']

/** PyTorch's `EmbeddingBag` for bags of equal length. Inputs: the table, the flat ids, the length of a bag, and optional weights of the ids. */
export const embeddingBag: Reader = (step) => {
  const { args, module } = step.node.call!
  const [mode, padding] = [modes[Number(args[4] ?? 0)], Number(args[8])]
  if (args[3] === 'True') step.network.skipped.add(`scale_grad_by_freq in ${module}`)
  const length = step.numbers(2)[0]!
  const ids = step.reshape(step.integers(1), [timesBatch(perSample(step.shape(1)[0]!) / length), length])
  const column = [...ids.shape, 1]
  const found = step.add('embedding', [step.parameter(0, 'table'), ids], {})
  const vectors = step.has(3) ? step.add('mul', [found, step.reshape(step.floats(3), column)], {}) : found
  const isPadding = step.reshape(step.add('equals', [ids], { value: padding >= 0 ? padding : -1 }), column)
  const counts = step.add('sub', [step.constant([length]), step.add('reduceSum', [isPadding], { dims: [1] })], {})
  const kept = step.add('select', [isPadding, step.constant([mode === 'max' ? finite(-Infinity) : 0]), vectors], {})
  if (mode === 'max') return step.add('select', [counts, step.reduce('reduceMax', kept, [1]), step.constant([0])], {})
  const sums = step.add('reduceSum', [kept], { dims: [1] })
  return mode === 'sum' ? sums : step.add('div', [sums, step.add('clip', [counts], { min: 1, max: 2 ** 31 })], {})
}
