import { expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { timestampText } from './timestamp-text.ts'

it('writes every date as JavaScript does', async () => {
  await fc.assert(
    fc.property(fc.date({ noInvalidDate: true }), (date) => {
      expect(timestampText(BigInt(date.getTime()), 3)).toBe(date.toJSON().replace(/(\.000)?Z/, ''))
    }),
  )
})

it('keeps nanoseconds before 1970, and counts that are no date', () => {
  expect(timestampText(-1n, 9)).toBe('1969-12-31T23:59:59.999999999')
  expect(timestampText(2n ** 63n - 1n, 6)).toBe(2n ** 63n - 1n)
})
