import { expect, it } from 'vitest'
import { machineMemory } from '../../base/memory/machine.ts'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { trainingNeeds } from '../../engine/trainer/train-rank.ts'
import { mlp } from '../../nn/index.ts'
import { planTraining } from '../prepare/train-plan.ts'
import { planMemory } from './plan-memory.ts'
import { optim } from '../../nn/optim.ts'

it('refuses a step that exceeds the free memory, unless it may have shorter texts', () => {
  const rows = fromArrays({ features: new Float32Array(128), rowShape: [2], target: new Float32Array(64) })
  const { job, spread } = planTraining({
    data: rows,
    model: mlp([2, 1]),
    optimizer: optim.sgd({ learningRate: 0.1 }),
    until: { steps: 1 },
  })
  const stepBytes = 1.4 * machineMemory().freeBytes
  const question = { job, spread, stepBytes, system: 'solo', takesPasses: undefined, hasBackend: true, needsOf: trainingNeeds }
  expect(() => planMemory(question)).toThrow(/free on this machine.*use a smaller batch/)
  const withTexts = { ...job, rows: { ...job.rows, lengths: new Int32Array(64) } }
  expect(planMemory({ ...question, job: withTexts }).memoryBytes).toBeGreaterThan(stepBytes)
})
