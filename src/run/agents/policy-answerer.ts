import { upTo } from '../../base/up-to.ts'
import type { Answerer } from '../../nn/inference/answerer.ts'
import type { PolicyJSON } from '../../nn/onnx/metadata.ts'

/**
 * Answers with the scores of the actions, or with a continuous action within its bounds.
 * @param network - Each row of its output starts with these. Its other columns are ignored.
 */
export function policyAnswerer(network: Answerer, { actions, bounds }: PolicyJSON['environment']): Answerer {
  const classes = bounds ? undefined : upTo(actions)
  return {
    name: network.name,
    inputs: network.inputs,
    task: 'other',
    classes,
    canUseGpu: network.canUseGpu,
    async answer(block, options, notes) {
      const output = await network.answer(block, { ...options, form: 'raw' }, notes)
      if (options.form === 'raw') return output
      const { rows } = output
      const width = output.values.length / rows
      const values = Float32Array.from({ length: rows * actions }, (_, at) => {
        const i = at % actions
        const value = output.values[Math.floor(at / actions) * width + i]!
        return bounds ? Math.min(bounds.high[i]!, Math.max(bounds.low[i]!, value)) : value
      })
      return classes ? { rows, values, classes, scores: 'scores' } : { rows, values, isVector: true }
    },
  }
}
