/** oneDNN keeps images in its own layout between subgraphs, if their channels fill its vectors. ONNX Runtime does not. */
import { describe, expect, it } from 'vitest'
import { data, nn, optim } from '../../dist/index.js'
import { hasLibrary } from '../../src/nn/runtime/onednn/library.ts'
import { slowUnless } from '../slow.ts'
import { distance, run } from '../systems/small-run.ts'

const images = data.fromArrays({
  features: Float32Array.from({ length: 100 * 64 }, (_, i) => Math.sin(i * i)),
  rowShape: [1, 8, 8],
  target: Int32Array.from({ length: 100 }, (_, i) => i % 3),
})

const model = nn.model('images', { image: [1, 8, 8] }, ({ image }) => {
  const block = (maps: typeof image) => nn.relu(nn.conv2d(maps, 32, 3, { padding: 1 }))
  const pooled = nn.maxPool(block(block(image)), 2)
  return nn.dense(nn.relu(nn.dense(nn.flatten(block(block(pooled))), 16)), 3)
})

const optimizer = optim.sgd({ learningRate: 0.1, momentum: 0.9 })

describe.runIf(hasLibrary())('a cut convolutional network learns the same on both backends', () => {
  for (const system of ['lee', 'fsdp', 'mpl', 'gpipe', 'pdream', 'spect', 'ddg', 'fdg', 'dgl', 'tp', 'owt', 'yadan', 'oyama', 'planned']) {
    it(system, slowUnless(system === 'gpipe'), async () => {
      // The micro-batches of 35 rows differ in size.
      const spec = {
        system,
        model,
        optimizer,
        data: images,
        fabric: 'virtual',
        workers: 2,
        globalBatchSize: 35,
        until: { steps: 4 },
      } as const
      expect(distance(await run({ ...spec, driver: 'onednn' }), await run({ ...spec, driver: 'onnxruntime' }))).toBeLessThan(1e-4)
    })
  }
})
