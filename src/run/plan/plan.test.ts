import { expect, it } from 'vitest'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { cnn3d } from '../../nn/models/cnn3d.ts'
import { valueSizes } from '../../engine/program/frames.ts'
import { planTraining } from '../prepare/train-plan.ts'
import { fullestRankBytes } from './rank-ways.ts'
import { optim } from '../../nn/optim.ts'

it('fullestRankBytes counts 1/S of the activations plus halos if S workers split each image', () => {
  const rows = 8
  const data = fromArrays({ features: new Float32Array(rows * 32 ** 3), rowShape: [1, 32, 32, 32], target: new Float32Array(rows) })
  const spec = { model: cnn3d(), data, optimizer: optim.sgd({ learningRate: 0.1 }), globalBatchSize: rows, until: { steps: 1 } } as const
  const jobOf = (workers: number) =>
    planTraining({ ...spec, system: 'oyama', fabric: 'virtual', workers, systemOptions: { ranksPerSample: workers } }).job
  const kept = (workers: number): number =>
    [...valueSizes(jobOf(workers).program, 0, rows).values()].reduce((sum, [, length]) => sum + length, 0)
  for (const ranks of [2, 4]) {
    expect(kept(ranks) / kept(1)).toBeGreaterThan(1 / ranks)
    expect(kept(ranks) / kept(1)).toBeLessThan(1.35 / ranks)
  }
  const alone = fullestRankBytes(planTraining({ ...spec, system: 'solo' }).job, 1)
  expect(fullestRankBytes(jobOf(4), 4)).toBeLessThan(alone / 2)
})
