import { setImmediate } from 'node:timers/promises'
import { cachedDataVersionTag } from 'node:v8'
import { expect, it } from 'vitest'
import { collectGarbage } from './collect-garbage.ts'

it('frees unused objects, and leaves the saved bytecode valid', async () => {
  const tag = cachedDataVersionTag()
  const unused = new WeakRef({})
  await setImmediate()
  collectGarbage('all')
  expect([unused.deref(), cachedDataVersionTag()]).toEqual([undefined, tag])
})
