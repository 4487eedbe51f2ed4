import { expect, test } from 'vitest'
import { requireRuntime } from './require-runtime.ts'

test('only Bun is refused', () => {
  expect(() => requireRuntime({ node: '24.3.0', bun: '1.5.0' })).toThrow('got Bun 1.5.0 (run this with node)')
  expect(() => requireRuntime({ node: '24.3.0', deno: '2.9.0' })).not.toThrow()
})
