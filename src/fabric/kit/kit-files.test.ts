import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { packageFiles } from './kit-files.ts'

it('finds hoisted, linked and nested packages, and leaves out those of the user', () => {
  const project = realpathSync(mkdtempSync(join(tmpdir(), 'tutti-kit-files-')))
  onTestFinished(() => rmSync(project, { recursive: true }))
  function install(folder: string, ...needed: string[]): void {
    mkdirSync(join(project, folder), { recursive: true })
    const dependencies = Object.fromEntries(needed.map((name) => [name, '*']))
    writeFileSync(join(project, folder, 'package.json'), JSON.stringify({ dependencies }))
  }
  install('node_modules/tutti', 'linked', 'buffer', 'esbuild', 'absent')
  for (const name of ['buffer', 'esbuild', 'private']) install(`node_modules/${name}`)
  install('store/node_modules/linked', 'buffer')
  install('store/node_modules/buffer', 'linked')
  symlinkSync(join(project, 'store/node_modules/linked'), join(project, 'node_modules/linked'))

  const packages = [...packageFiles(join(project, 'node_modules/tutti'))].filter(([path]) => path.includes('node_modules'))
  expect(packages.map(([path, source]) => [path, relative(project, source)])).toEqual([
    ['tutti/node_modules/linked/package.json', 'store/node_modules/linked/package.json'],
    ['tutti/node_modules/buffer/package.json', 'node_modules/buffer/package.json'],
    ['tutti/node_modules/linked/node_modules/buffer/package.json', 'store/node_modules/buffer/package.json'],
  ])
})
