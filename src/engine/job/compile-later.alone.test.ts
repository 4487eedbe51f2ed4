import { cachedDataVersionTag } from 'node:v8'
import { expect, test } from 'vitest'
import { compileLater } from './compile-later.ts'

test('the flags of V8 are restored, so that code caches stay valid', () => {
  const before = cachedDataVersionTag()
  {
    using raised = compileLater({ worldSize: 4096, isVirtual: false })
    expect(cachedDataVersionTag() === before).toBe(raised === undefined)
  }
  expect(cachedDataVersionTag()).toBe(before)
})
