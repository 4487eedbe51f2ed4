import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { epsilonOf, epsilonOfAll, noiseFor, type PrivateSteps } from './accountant.ts'

type Case = PrivateSteps & { readonly noise: number; readonly epsilon: number; readonly runs: Case[] }
const file = new URL('../../../tests/golden/privacy-accountant.json', import.meta.url)
const { spent, chosen, together } = JSON.parse(readFileSync(file, 'utf8')) as Record<'spent' | 'chosen' | 'together', readonly Case[]>

it.each(spent)('epsilon equals that of Opacus for noise $noise, rate $sampleRate and $steps steps', ({ noise, epsilon, ...steps }) => {
  expect(epsilonOf(noise, steps) / epsilon).toBeCloseTo(1, 6)
})

it.each(together)('several runs spend epsilon $epsilon together, as in Opacus', ({ runs, delta, epsilon }) => {
  expect(epsilonOfAll(runs, delta) / epsilon).toBeCloseTo(1, 6)
})

it.each(chosen)('the noise for epsilon $epsilon equals that of Opacus, and does not exceed the target', ({ noise, epsilon, ...steps }) => {
  const own = noiseFor(epsilon, steps)
  expect(own / noise).toBeCloseTo(1, 3)
  expect(epsilonOf(own, steps)).toBeLessThanOrEqual(epsilon)
})

it('rejects values that it cannot account for', () => {
  const steps = { sampleRate: 0.1, steps: 10, delta: 1e-5 }
  expect(epsilonOf(1, { ...steps, steps: 0 })).toBe(0)
  expect(() => epsilonOf(0.001, steps)).toThrow('privacy: invalid noise — expected 0.05 to 10000, got 0.001')
  expect(() => epsilonOf(1, { ...steps, delta: 0 })).toThrow('invalid delta')
  expect(() => epsilonOf(1, { ...steps, sampleRate: 0 })).toThrow('invalid sample rate')
  expect(() => noiseFor(0.01, steps)).toThrow('invalid target epsilon — expected at least 0.103 with delta 0.00001, got 0.01')
})
