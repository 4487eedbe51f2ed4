import { expect, it } from 'vitest'
import { Call } from './call.ts'

function callOf(itemMs: number): Call {
  const call = new Call({ module: import.meta.url, name: 'none' }, undefined, true, undefined)
  for (let value = 0; value < 100; value++) call.add({ value })
  call.itemMs = itemMs
  return call
}

const next = (call: Call) => call.bunchFor(0, [0, 1], false)

it('sends quick items in bunches that shrink to single items', () => {
  const call = callOf(1)
  const bunches = Array.from({ length: 100 }, () => next(call)).filter(({ length }) => length > 0)
  expect(bunches.flat().map(({ index }) => index)).toEqual([...Array(100).keys()])
  expect([bunches[0]!.length, bunches.at(-5)!.length]).toEqual([16, 1])
})

it('sends slow items one by one, and all items after a loss', () => {
  expect(next(callOf(1000))).toHaveLength(1)
  const call = callOf(1)
  for (const item of next(call)) call.retry(item)
  expect(next(call)).toMatchObject([{ index: 0 }])
})
