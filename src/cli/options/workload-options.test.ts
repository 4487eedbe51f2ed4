import { expect, test } from 'vitest'
import { workloads } from '../../workloads/index.ts'
import type { DeepWorkload } from '../../workloads/workload.ts'
import { trainOverrides } from './workload-options.ts'

const images = workloads['vgg-a-n/cifar10'] as DeepWorkload

test('an optimiser comes with its usual options, and takes those that are given', () => {
  expect(trainOverrides({ optimizer: 'adamw', weightDecay: 0.1 }, images)?.optimizer).toMatchObject({
    kind: 'adam',
    decoupled: true,
    learningRate: 1e-3,
    weightDecay: 0.1,
  })
  expect(trainOverrides({ optimizer: 'sgd', learningRate: 0.2, momentum: 0.5 }, images)?.optimizer).toMatchObject({
    kind: 'sgd',
    learningRate: 0.2,
    momentum: 0.5,
  })
  expect(() => trainOverrides({ optimizer: 'lars' }, images)).toThrow(/lars has no usual rate — expected --learning-rate/)
  expect(() => trainOverrides({ optimizer: 'adamw', momentum: 0.5 }, images)).toThrow(/--momentum: adamw has no such option/)
  // That of the recipe is meant as it stands there.
  expect(trainOverrides({ optimizer: 'sgd' }, images)?.optimizer).toEqual(images.recipe.optimizer)
})

test('none lets gradients be as long as they are, whatever the recipe says', () => {
  expect(images.recipe.gradClipNorm).toBe(5)
  expect({ ...images.recipe, ...trainOverrides({ gradClipNorm: 'none' }, images) }.gradClipNorm).toBeUndefined()
  expect(trainOverrides({ gradClipNorm: 2 }, images)).toEqual({ gradClipNorm: 2 })
})
