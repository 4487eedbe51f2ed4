import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'

it('names a Node that is too old in one line', () => {
  const pretend = "data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '24.16.0' })"
  const { status, stderr } = spawnSync(process.execPath, ['--import', pretend, 'dist/cli/main.js', 'systems'], { encoding: 'utf8' })
  expect([status, stderr]).toEqual([1, 'tutti: Node 24.16.0 is too old — expected 26 or newer (https://nodejs.org)\n'])
})
