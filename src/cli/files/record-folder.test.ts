import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { lacking, requireFreeRunFolder, settingsFile } from './record-folder.ts'

it('requireFreeRunFolder suggests --resume only for an unfinished run with settings and a checkpoint', () => {
  const dir = mkdtempSync(join(tmpdir(), 'tutti-record-'))
  expect(() => requireFreeRunFolder(dir)).not.toThrow()
  writeFileSync(join(dir, 'config.json'), '{}')
  expect(() => requireFreeRunFolder(dir)).toThrow(
    /an unfinished run — expected a new folder \(choose another --out, or overwrite it with --force/,
  )
  writeFileSync(join(dir, settingsFile), '{}')
  expect(() => requireFreeRunFolder(dir)).toThrow(/\(choose another --out, or overwrite it with --force/)
  mkdirSync(join(dir, 'checkpoint'))
  writeFileSync(join(dir, 'checkpoint', 'latest.json'), '{}')
  expect(() => requireFreeRunFolder(dir)).toThrow(/\(resume it with tutti run --resume /)
  expect(lacking(dir, 'fit.json')).toBe('no fit.json there (use tutti run --resume)')
})
