import { describe, expect, test } from 'vitest'
import { conv2d, globalAvgPool, tanh } from '../../layers/index.ts'
import { model } from '../../model.ts'
import { trainingGraph } from '../../training-graph.ts'
import { u } from '../../../base/rng.ts'
import { compile, type CompileOptions } from '../compile.ts'
import { hasLibrary } from '../onednn/library.ts'

/** The loss and the gradients of a network whose second convolution has 3 × 3 filters, by name. */
async function outputsOf(
  [channels, filters, height, width]: readonly number[],
  options: CompileOptions,
): Promise<[string, Float32Array][]> {
  const net = model('wide', { image: [2, height!, width!] }, ({ image }) =>
    globalAvgPool(tanh(conv2d(tanh(conv2d(image, channels!, 1)), filters!, 3, { padding: 1 }))),
  )
  await using executable = await compile(trainingGraph(net, 'mean-squared-error'), options)
  const inputs = executable.inputs.map(({ name, length }, i) => {
    const range = name === 'image' ? 8 : 0.2
    return [name, new Float32Array(length).map((_, j) => (name === 'weight' || name === 'divisor' ? 1 : range * (u(5, 1, i, j) - 0.5)))]
  })
  const outputs = executable.outputs.map(({ name, length }): [string, Float32Array] => [name, new Float32Array(length)])
  await executable.bind(Object.fromEntries([...inputs, ...outputs])).run()
  return outputs
}

describe.runIf(hasLibrary())("convolutions that are large enough for Winograd's algorithm", () => {
  test.each([
    { sizes: [128, 256, 33, 35], batchSize: 3, intraOpThreads: 1 },
    { sizes: [400, 328, 7, 7], batchSize: 17, intraOpThreads: 2 },
  ])('have the gradients of ONNX Runtime: $sizes', async ({ sizes, ...options }) => {
    const expected = new Map(await outputsOf(sizes, { ...options, driver: 'onnxruntime' }))
    for (const [name, values] of await outputsOf(sizes, { ...options, driver: 'onednn' })) {
      const other = expected.get(name)!
      const scale = other.reduce((most, value) => Math.max(most, Math.abs(value)), 0)
      const worst = other.reduce((most, value, i) => Math.max(most, Math.abs(values[i]! - value)), 0)
      expect(worst / scale, name).toBeLessThan(1e-3)
    }
  })
})
