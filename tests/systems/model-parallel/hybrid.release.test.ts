/** Groups, pipelines and overlapped sums work when some workers share a process and others do not. */
import { describe, expect, it } from 'vitest'
import { data, nn, optim, type TrainSpec } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { distance, run } from '../small-run.ts'

const labels = { target: Int32Array.from({ length: 100 }, (_, i) => i % 3), classes: ['a', 'b', 'c'] }
const images = {
  data: data.fromArrays({ ...labels, features: Float32Array.from({ length: 100 * 64 }, (_, i) => Math.sin(i * i)), rowShape: [1, 8, 8] }),
  model: nn.model('images', { image: [1, 8, 8] }, ({ image }) => {
    const maps = nn.relu(nn.conv2d(nn.relu(nn.conv2d(image, 8, 3, { padding: 1 })), 8, 3, { padding: 1 }))
    return nn.dense(nn.relu(nn.dense(nn.flatten(maps), 16)), 3)
  }),
}
const tokens = (body: (x: nn.Tensor) => nn.Tensor) => ({
  data: data.fromArrays({ ...labels, features: Int32Array.from({ length: 100 * 4 }, (_, i) => (i * i) % 11), rowShape: [4] }),
  model: nn.model('tokens', { ids: { shape: [4], dtype: 'int32' } }, ({ ids }) => nn.dense(nn.flatten(body(nn.embedding(ids, 11, 8))), 3)),
})

const cases: [string, Partial<TrainSpec>][] = [
  ['gpipe', { systemOptions: { replicas: 2 } }],
  ['pdream', { systemOptions: { replicas: 3 } }],
  ['hvd', { systemOptions: { bucketBytes: 1024 } }],
  ['spect', { optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }) }],
  ['ono', tokens((x) => nn.lstm(nn.lstm(x, 8).sequence, 8).sequence)],
  ['p3', tokens((x) => nn.relu(nn.dense(x, 8)))],
  ['planned', { systemOptions: { plan: '0-3/0-3:inputs2/0-3:units2:inputs2/1-2' } }],
  ...['lee', 'fdg', 'ddg', 'dgl', 'mpl', 'tp', 'owt', 'yadan', 'alex2', 'oyama'].map((id): [string, object] => [id, {}]),
]

describe.skipIf(!hasMpi())('on 2 processes of 2 threads', () => {
  it.each(cases)('%s learns the same as on virtual', async (system, own) => {
    const spec = { ...images, system, workers: 4, until: { steps: 12 }, evaluateEvery: 6, driver: 'onnxruntime', ...own } as const
    expect(
      distance(await run({ ...spec, fabric: 'hybrid', threadsPerProcess: 2 }), await run({ ...spec, fabric: 'virtual' })),
    ).toBeLessThan(1e-6)
  })
})
