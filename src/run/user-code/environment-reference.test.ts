import { expect, it } from 'vitest'
import { environments } from '../../systems/reinforcement/parts/environments/index.ts'
import { requireEnvironmentSpec } from './environment-reference.ts'

it('accepts all built-in environments', () => {
  for (const spec of Object.values(environments)) expect(() => requireEnvironmentSpec(spec.id, spec)).not.toThrow()
})

it.each([
  { id: undefined },
  { observation: 4 },
  { observation: [] },
  { observation: [2, 0] },
  { observation: [1000, 1001] },
  { actions: 0 },
  { actions: 1e9 },
  { bounds: { low: [0], high: [1] } },
  { bounds: { low: [0, 1], high: [1, 1] } },
  { bounds: { low: [0, 0], high: [1, Number.POSITIVE_INFINITY] } },
  { bounds: { low: [0, 0], high: [1, 1] }, players: 2 },
  { players: 1 },
  { solvedAt: Number.NaN },
  { make: undefined },
])('names the wrong field of %j', (change) => {
  const spec = { ...environments['cart-pole'], ...change }
  expect(() => requireEnvironmentSpec('mine.ts', spec)).toThrow(`mine.ts: ${Object.keys(change)[0]} cannot be used — expected`)
})
