import { cachedDataVersionTag } from 'node:v8'
import { expect, test } from 'vitest'
import { tuneForPass } from '../../base/v8-flags.ts'
import { compileLater } from './compile-later.ts'

test.each([
  ['a run', () => compileLater({ worldSize: 4096, isVirtual: false })],
  ['a pass', tuneForPass],
])('the flags of V8 are restored after %s, so that code caches stay valid', (_, change) => {
  const before = cachedDataVersionTag()
  {
    using raised = change()
    expect(cachedDataVersionTag() === before).toBe(raised === undefined)
  }
  expect(cachedDataVersionTag()).toBe(before)
})
