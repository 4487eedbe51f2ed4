import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

it('prints into a pipe if its dependencies are behind a link, as with pnpm', () => {
  const root = mkdtempSync(join(tmpdir(), 'tutti-linked-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const name of ['dist', 'package.json'])
    cpSync(name, join(root, name), { recursive: true, filter: (path) => !/\.(cache|flags|ts)$/.test(path) })
  symlinkSync(resolve('node_modules'), join(root, 'node_modules'))
  const { stdout, stderr } = spawnSync(process.execPath, [join(root, 'dist/cli/main.js'), '--version'], { encoding: 'utf8' })
  expect([stdout, stderr]).toEqual([expect.stringMatching(/^\d+\.\d+/), ''])
})
