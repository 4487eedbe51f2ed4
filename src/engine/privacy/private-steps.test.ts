import { expect, it } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import { privateGradient } from './private-steps.ts'

/** The rows whose gradients one step computes, of 2000 persons with two rows each. */
function drawnRows(sampleRate: number): number[] {
  const drawn: number[] = []
  const none = new Float32Array(0)
  function gradient(rows: Int32Array): never[] {
    drawn.push(...rows)
    return []
  }
  const training = { network: { memory: { gradients: none } }, gradient } as never
  const kernels = { axpy() {}, dot: () => 0 } as never
  const own = {
    rows: Int32Array.from(upTo(4000)),
    persons: upTo(2000).map((at) => [2 * at, 2 * at + 1]),
    ofPerson: none,
    sum: none,
    kernels,
  }
  privateGradient(training, own, { noise: 1, sampleRate, steps: 1, clip: 1 }).next()
  return drawn
}

it('draws whole persons at the rate that the ledger counts, and others in each step', () => {
  const rows = drawnRows(0.25)
  const { size } = new Set(rows.map((row) => row >> 1))
  expect(rows).toHaveLength(2 * size)
  // This is more than six standard deviations.
  expect(Math.abs(size - 500)).toBeLessThan(120)
  expect(drawnRows(0.25)).not.toEqual(rows)
})
