import { expect } from 'vitest'
import type { TrainSpec } from '../../dist/index.js'
import { distance, run } from '../systems/small-run.ts'

/** Trains on both devices. */
export async function expectLikeCpu(spec: Partial<TrainSpec>, limit = 1e-4) {
  const [cpu, gpu] = [await run(spec), await run({ ...spec, device: 'gpu' })]
  expect(gpu.summary.device?.gradientError).toBeLessThan(1e-4)
  expect(distance(gpu, cpu)).toBeLessThan(limit)
  expect(gpu.summary.steps).toBe(cpu.summary.steps)
  expect(gpu.summary.finalLoss! / cpu.summary.finalLoss!).toBeCloseTo(1, 3)
  return { cpu, gpu }
}
