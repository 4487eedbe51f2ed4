import { expect, test } from 'vitest'
import { fc } from '../../../../tests/property.ts'
import { u } from '../../../base/rng.ts'
import { bindBatch } from '../../graph/bind.ts'
import * as nn from '../../index.ts'
import { hasLibrary } from '../onednn/library.ts'
import { evaluate } from '../reference.ts'
import { compilePartitioned } from './partitioned.ts'
import { trainingGraph } from '../../training-graph.ts'

const between = (min: number, max: number) => fc.integer({ min, max })
const layers = fc
  .record({
    channels: fc.constantFrom(3, 16, 24),
    height: between(1, 11),
    width: between(1, 11),
    size: between(4, 7),
    stride: between(1, 3),
    padding: between(0, 3),
  })
  .filter(({ height, width, size, padding }) => Math.min(height, width) + 2 * padding >= size)

test.skipIf(!hasLibrary())('wide depthwise filters get the gradients of the reference, also on tiny images', async () => {
  const agrees = fc.property(layers, async ({ channels, height, width, size, stride, padding }) => {
    const model = nn.model('net', { image: [channels, height, width] }, ({ image }) =>
      nn.flatten(nn.conv2d(image, channels, size, { groups: channels, stride, padding })),
    )
    const graph = bindBatch(trainingGraph(model, 'mean-squared-error'), 2)
    await using executable = await compilePartitioned(graph, { intraOpThreads: 1 })
    const inputs = executable.inputs.map(({ name, length }, i) => [name, Float32Array.from({ length }, (_, j) => u(3, 1, i, j))])
    const outputs = executable.outputs.map(({ name, length }) => [name, new Float32Array(length)] as const)
    await executable.bind(Object.fromEntries([...inputs, ...outputs])).run()
    const expected = evaluate(graph, Object.fromEntries(inputs))
    for (const [name, got] of outputs) {
      const errors = got.map((value, i) => Math.abs(value - expected[name]![i]!))
      expect(Math.max(...errors), name).toBeLessThan(1e-4 * Math.max(...got.map(Math.abs)))
    }
  })
  await fc.assert(agrees, { numRuns: 12 })
})
