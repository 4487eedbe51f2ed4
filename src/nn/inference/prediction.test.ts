import { it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { toDigits } from './prediction.ts'

it('rounds to digits exactly as a text does, also near ties and powers of ten', async () => {
  const nearTie = fc
    .tuple(fc.integer({ min: -1e6, max: 1e6 }), fc.integer({ min: -30, max: 5 }))
    .map(([n, power]) => Number(`${n}5e${power}`))
  const values = fc.oneof(fc.double(), fc.float(), nearTie, fc.constantFrom(1, 0.1, 0.9999995, 0.99999951, 0.09999999999999999))
  const agrees = (value: number, digits: number) => Object.is(toDigits(value, digits), Number(value.toPrecision(digits)))
  await fc.assert(fc.property(values, fc.integer({ min: 6, max: 9 }), agrees), { numRuns: 2000 })
})
