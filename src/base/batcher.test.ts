import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Batcher } from './batcher.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => void vi.useRealTimers())

function withItems(...items: number[]) {
  const batches: (readonly number[])[] = []
  const batcher = new Batcher<number>((batch) => batches.push(batch))
  for (const item of items) batcher.add(item)
  return { batcher, batches }
}

it('delivers the first item at once, and the next ones together', () => {
  const { batches } = withItems(1, 2, 3)
  expect(batches).toEqual([[1]])
  vi.runAllTimers()
  expect(batches).toEqual([[1], [2, 3]])
})

it('delivers flushed items only once', () => {
  const { batcher, batches } = withItems(1, 2)
  batcher.flush()
  batcher.flush()
  expect([batches, vi.getTimerCount()]).toEqual([[[1], [2]], 0])
})

it('delivers while no timer can fire', () => {
  const { batcher, batches } = withItems(1, 2)
  vi.clearAllTimers()
  vi.advanceTimersByTime(1000)
  batcher.add(3)
  expect(batches).toEqual([[1], [2, 3]])
})
