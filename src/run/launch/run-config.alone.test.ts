import { mkdirSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { defaultRunFolder } from './run-config.ts'

it('defaultRunFolder returns a new folder for a second run in the same second', () => {
  process.chdir(mkdtempSync(join(tmpdir(), 'tutti-folder-')))
  const now = new Date('2026-01-31T10:00:00.250Z')
  const first = defaultRunFolder('bsp-mlp/waveform', now)
  expect(first).toBe(join('runs', '2026-01-31T10-00-00-bsp-mlp-waveform'))
  mkdirSync(first, { recursive: true })
  expect(defaultRunFolder('bsp-mlp/waveform', now)).toBe(`${first}-2`)
})
