import { expect, it } from 'vitest'
import { withZeros } from './lost-digits.ts'

it('restores zeros only if one known code has the digits', () => {
  const known = ['007', '042', '7']
  const restored = ['42', '42.0', '7', '007', '07', '7.0'].map((text) => withZeros(text, known, (word) => known.includes(word)))
  expect(restored).toEqual(['042', '042', '7', '007', '07', '7.0'])
})
