/** Installations that lack a package or a binary. They are copied from this clone, which is quicker than npm. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import sharp from 'sharp'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Check } from '../../src/cli/commands/doctor/check.ts'
import { type Ended, run } from './run.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const project = mkdtempSync(join(tmpdir(), 'tutti-missing-'))
const table = ['--data', join(root, 'examples/customers.csv'), '--target', 'stays']

// Vitest sets NODE_PATH, through which the project would find the packages of the clone.
const tutti = (...args: string[]): Promise<Ended> =>
  run(process.execPath, ['node_modules/tutti/dist/cli/main.js', ...args], project, { NODE_PATH: '' })

function copy(paths: readonly string[], target = project): void {
  for (const path of paths)
    cpSync(join(root, path), join(target, path), { recursive: true, filter: (file) => !/\.d\.ts$|napi-v6$/.test(file) })
}

async function doctor(): Promise<Record<string, Check>> {
  const { status, stdout } = await tutti('doctor', '--json')
  expect(status).toBe(1)
  return Object.fromEntries((JSON.parse(stdout) as { checks: Check[] }).checks.map((check) => [check.name, check]))
}

beforeAll(async () => {
  const lock = readFileSync(join(root, 'package-lock.json'), 'utf8')
  const { packages } = JSON.parse(lock) as { packages: Record<string, object> }
  copy(Object.keys(packages).filter((path) => path !== '' && !['dev', 'optional', 'devOptional'].some((flag) => flag in packages[path]!)))
  copy(['dist', 'package.json'], join(project, 'node_modules/tutti'))
  writeFileSync(join(project, 'script.ts'), 'console.log(1 as number)')
  for (const background of ['red', 'blue']) {
    mkdirSync(join(project, 'images', background), { recursive: true })
    await sharp({ create: { width: 2, height: 2, channels: 3, background } }).toFile(join(project, 'images', background, '1.png'))
  }
})

afterAll(() => rmSync(project, { recursive: true, force: true }))

// Each group adds packages to the installation of the group before it.
describe.each([
  ['optional packages', []],
  ['the binaries of optional packages', ['koffi', 'esbuild', 'sharp', 'detect-libc', 'semver', '@img/colour']],
])('without %s', (_, added) => {
  beforeAll(() => copy(added.map((name) => `node_modules/${name}`)))

  it('a command of sites prints one line on what to install', async () => {
    const { status, stderr } = await tutti('site', 'log')
    expect([status, stderr]).toEqual([1, expect.stringMatching(/^tutti: sites: .*\(run npm install --include=optional aedes mqtt .*\)\n$/)])
  })

  it.each([
    ['koffi', ['fit', '--estimator', 'logistic-regression', ...table]],
    ['esbuild', ['exec', 'script.ts']],
    ['sharp', ['data', 'show', 'images']],
  ])('a command that needs %s prints one line on what to install', async (name, args) => {
    const { status, stderr } = await tutti(...args)
    expect(stderr).toMatch(new RegExp(`^tutti: ${name}: .*\\(run npm install --include=optional ${name}\\)\\n$`))
    expect(status).toBe(1)
  })

  it('doctor shows them', async () => {
    expect(await doctor()).toMatchObject({
      koffi: { status: 'problem', mend: 'npm install --include=optional koffi' },
      esbuild: { status: 'missing', mend: 'npm install --include=optional esbuild' },
      'lz4-napi': { status: 'missing', mend: 'npm install --include=optional lz4-napi' },
      sharp: { status: 'missing', mend: 'npm install --include=optional sharp' },
    })
  })
})

describe('a package that was built for another platform', () => {
  beforeAll(() => copy(['node_modules/koffi', 'node_modules/@koromix']))

  it('explains how to get ONNX Runtime', async () => {
    const fix = expect.stringContaining(`TUTTI_PLATFORMS=${process.platform}-${process.arch}`)
    expect(await tutti('run', ...table, '--steps', '1', '--workers', '1')).toMatchObject({ status: 1, stderr: fix })
    expect(await doctor()).toMatchObject({ koffi: { status: 'ok' }, 'ONNX Runtime': { status: 'problem', detail: fix } })
  })
})
