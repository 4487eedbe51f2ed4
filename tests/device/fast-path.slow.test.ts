/** What NVIDIA's plugin makes of whole steps for an H200. */
import { afterAll, describe, expect, it } from 'vitest'
import { inPacks, packsOf } from '../../src/engine/device/packs.ts'
import { updateGraph } from '../../src/engine/device/update-graph.ts'
import { networkLayout } from '../../src/engine/roles/network.ts'
import { maskInputs } from '../../src/nn/forms.ts'
import { bindBatch } from '../../src/nn/graph/bind.ts'
import { sparseRows } from '../../src/nn/graph/transforms/sparse-rows.ts'
import * as nn from '../../src/nn/index.ts'
import { interfaceOf } from '../../src/nn/runtime/bind-buffers.ts'
import { type HloOptions, lowerToHlo } from '../../src/nn/runtime/device/hlo/lower-graph.ts'
import { trainingGraph } from '../../src/nn/training-graph.ts'
import { optim } from '../../dist/index.js'
import { H200 } from './h200.ts'
import { cudaPlugin, lacksPlugins } from './plugins.ts'
import { release, slowSample } from '../slow.ts'

const optimizer = optim.adagrad()
let gpu: H200 | undefined

function compileStep(model: nn.Model, { batchSize, tables = [], ...options }: HloOptions & { tables?: string[] }) {
  const loss = tables.length > 0 ? 'binary-cross-entropy' : 'cross-entropy'
  const ranges = inPacks(networkLayout(model).ranges, tables)
  const masks = Object.fromEntries(maskInputs(model).map(({ name, rate }, stream) => [name, { stream, keep: 1 - rate }]))
  const { graph } = sparseRows(trainingGraph(model, loss), batchSize, tables)
  const update = updateGraph(ranges, { optimizer }, interfaceOf(bindBatch(graph, batchSize)).outputs)
  gpu ??= new H200(cudaPlugin)
  return gpu.compile(lowerToHlo(graph, { batchSize, masks, update, packs: packsOf(ranges), capability: 9, ...options }).code)
}

describe.skipIf(lacksPlugins())('for an H200', () => {
  afterAll(() => gpu?.[Symbol.dispose]())

  it('a step of a ResNet is one CUDA graph, in which cuDNN convolves', release, () => {
    const { module, launches } = compileStep(nn.resnetCifar(8), { batchSize: 64, precision: 'bfloat16' })
    // The first layer needs no gradient of its input, and each other convolution has two gradients.
    expect(module.match(/custom_call_target="__cudnn\$conv/g)).toHaveLength(3 * 7 - 1)
    expect(launches).toEqual(['CommandBuffer'])
  })

  it('a step of an LSTM is one CUDA graph', () => {
    const { launches } = compileStep(nn.lstmLm({ vocabulary: 100, steps: 8 }), { batchSize: 20, precision: 'tf32' })
    expect(launches).toEqual(['CommandBuffer'])
  })

  // Only cuDNN's choice of a kernel needs a GPU. It follows all of XLA's checks and optimisations.
  it.each([16, 512])('attention over %i tokens reaches cuDNN', slowSample(0), (steps) => {
    const model = nn.transformerLm({ vocabulary: 64, steps, width: 128, heads: 2, layers: 1 })
    expect(() => compileStep(model, { batchSize: 4, precision: 'bfloat16' })).toThrow(/StreamExecutor is null.*__cudnn\$fmhaSoftmax/)
  })

  it('recomputing the activations saves memory', release, () => {
    const model = nn.transformerLm({ vocabulary: 64, steps: 64, width: 128, heads: 2, layers: 4 })
    const [kept, recomputed] = [false, true].map((recompute) => compileStep(model, { batchSize: 256, precision: 'tf32', recompute }))
    expect(recomputed.temporaryBytes).toBeLessThan(0.7 * kept.temporaryBytes)
  })

  it('an update of embeddings needs no copy of a table', () => {
    const [ids, tables] = [1e6, ['fields.weight', 'wide.weight']]
    const { temporaryBytes } = compileStep(nn.ctrNetwork({ ids, width: 16 }), { batchSize: 256, tables })
    expect(temporaryBytes).toBeLessThan(4 * ids * 16)
  })
})
