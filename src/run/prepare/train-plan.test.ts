import { describe, expect, it } from 'vitest'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { ConfigError } from '../../base/errors.ts'
import * as nn from '../../nn/index.ts'
import { hasLibrary } from '../../nn/runtime/onednn/library.ts'
import type { TrainSpec } from '../options/spec.ts'
import { planAgent } from '../agents/train-agent.ts'
import { planTraining } from './train-plan.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { optim } from '../../nn/optim.ts'

const clicks = nn.model('clicks', { x: [2] }, ({ x }) => nn.dense(x, 1))
const words = nn.model('words', { tokens: { shape: [2], dtype: 'int32' } }, ({ tokens }) =>
  nn.dense(nn.flatten(nn.embedding(tokens, 5, 3, { name: 'words' })), 2),
)

const texts = (tokens: number[]) =>
  fromArrays({
    features: Int32Array.from(tokens),
    shape: [tokens.length / 2, 2],
    target: Int32Array.from(tokens, (_, i) => i % 2).subarray(0, tokens.length / 2),
    name: 'texts',
  })

const spec = (tokens: number[], changes: Partial<TrainSpec> = {}): TrainSpec => ({
  model: words,
  data: texts(tokens),
  optimizer: optim.sgd({ learningRate: 0.1 }),
  globalBatchSize: 2,
  until: { steps: 1 },
  ...changes,
})

describe('planTraining', () => {
  it('limits the default batch size to the rows, and rejects more workers than rows', () => {
    const { globalBatchSize: _, ...rest } = spec([0, 1, 2, 3])
    expect(planTraining(rest).job.globalBatchSize).toBe(2)
    expect(() => planTraining({ ...rest, system: 'bsp', workers: 3 })).toThrow(
      'train: there are more workers than rows — expected at most 2, got 3',
    )
  })

  it('warms up by default only if a step is short', () => {
    const wide = nn.model('wide', { x: [2] }, ({ x }) => nn.dense(nn.dense(nn.dense(x, 4096), 4096), 1))
    const data = fromArrays({ features: new Float32Array(1024), shape: [512, 2], target: new Float32Array(512) })
    const passes = (changes: Partial<TrainSpec>) => planTraining(spec([0, 1], { model: wide, data, ...changes })).job.warmUpSteps
    expect(passes({ globalBatchSize: 64 })).toBe(2)
    expect(passes({ globalBatchSize: 512 })).toBe(0)
    expect(passes({ globalBatchSize: 512, warmUpSteps: 3 })).toBe(3)
  })

  it('divides the cores of a host among its workers', () => {
    const threads = (workers: number, hosts?: string[]) => {
      const spread = { system: 'bsp', workers, fabric: 'mpi', ...(hosts === undefined ? {} : { hosts }) } as const
      return planTraining(spec([0, 1, 2, 3], { ...spread, intraOpThreads: 'auto', globalBatchSize: 2 })).job.intraOpThreads
    }
    const cores = availableCores()
    expect(threads(1)).toBe(cores)
    expect(threads(2)).toBe(Math.max(1, Math.floor(cores / 2)))
    expect(threads(2, ['a', 'b'])).toBe(cores)
  })

  it('accepts backend as another name for driver, and rejects two different values', () => {
    const plan = (changes: Partial<TrainSpec>) => planTraining(spec([0, 1, 2, 3], changes)).job.driverPlan
    const fast = hasLibrary() ? 'onednn' : 'onnxruntime'
    expect(plan({ backend: fast })).toEqual({ driver: fast })
    expect(plan({ backend: fast, driver: fast })).toEqual({ driver: fast })
    expect(() => plan({ backend: 'onnxruntime', driver: 'auto' })).toThrow('backend and driver are the same option')
  })

  it('rejects huge numbers of workers and threads before it allocates anything', async () => {
    const many = (changes: Partial<TrainSpec>) => () => planTraining(spec([0, 1, 2, 3], { system: 'bsp', ...changes }))
    expect(many({ workers: 1e9 })).toThrow('workers: expected at most 65536, got 1000000000')
    expect(many({ workers: 1000 })).toThrow('launch: too many threads — expected at most 128, got 1000')
    expect(many({ intraOpThreads: 1e9 })).toThrow("expected at most 1024, or 'auto', got 1000000000")
    await expect(planAgent({ environment: 'cart-pole', workers: 1e9 })).rejects.toThrow('workers: expected at most 65536')
  })

  it('rejects tokens outside the embedding table, in training and validation rows', () => {
    const good = [0, 1, 2, 3, 4, 0]
    expect(planTraining(spec(good)).job.steps).toBe(1)
    const bad = [0, 1, 2, 5, 4, 0]
    const message = 'data: texts cannot be read by words — expected integers from 0 to 4 (rows of words.weight), got 5 in row 1, column 1'
    expect(() => planTraining(spec(bad))).toThrow(expect.objectContaining({ code: 'DATA', message }))
    expect(() => planTraining(spec(good, { validation: texts(bad) }))).toThrow(expect.objectContaining({ code: 'DATA', message }))
  })

  it.each([
    ['cross-entropy', words, Int32Array.of(0, 1, 2), 'expected 0 to 1, or −1 for a target to ignore, got 2 in row 2'],
    ['cross-entropy', words, Int32Array.of(0, -2, -1), 'got -2 in row 1'],
    ['binary-cross-entropy', clicks, Float32Array.of(0, 0.5, 3), 'expected 0 to 1, got 3 in row 2'],
  ] as const)('rejects %s targets that are out of range, in training and validation rows', (loss, model, values, message) => {
    const features = loss === 'cross-entropy' ? new Int32Array(6) : new Float32Array(6)
    const fine = fromArrays({ features, shape: [3, 2], target: values.slice().fill(0) })
    const wrong = { ...fine, target: { ...(fine.target as NonNullable<typeof fine.target>), values } }
    const plan = (data: typeof fine, validation: typeof fine) => planTraining({ ...spec([0, 1, 2, 3]), model, loss, data, validation })
    expect(plan(fine, fine).job.steps).toBe(1)
    const error = expect.objectContaining({ code: 'DATA', message: expect.stringContaining(message) })
    expect(() => plan(wrong, fine)).toThrow(error)
    expect(() => plan(fine, wrong)).toThrow(error)
  })

  it('rejects validation rows of another width', () => {
    const narrow = fromArrays({ features: Int32Array.of(1, 2, 3), shape: [3, 1], target: Int32Array.of(0, 1, 0), name: 'narrow' })
    expect(() => planTraining(spec([0, 1, 2, 3], { validation: narrow }))).toThrow('narrow has [1] = 1')
  })

  it('rejects an until.metric that the metric cannot reach', () => {
    const tokens = [0, 1, 2, 3]
    const until = { epochs: 1, metric: 90 }
    expect(() => planTraining(spec(tokens, { validation: texts(tokens), until }))).toThrow(
      new ConfigError('until: accuracy can never reach this value — expected a value from 0 to 1, got 90 (90 % is 0.9)'),
    )
  })
})
