/** New runs in a folder that has results of version 1 of the suite. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import type { suiteDocument } from '../../dist/experiments/suite/write-report.js'
import { tutti } from '../cli/run-command.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'

const released = fileURLToPath(new URL('../released/0.4.0/suite/', import.meta.url))
const out = tempFolder('suite-versions')
const partText = (dir: string, name: string): string => readFileSync(join(dir, 'parts', name), 'utf8')

it('keeps the old results, and never counts one of their records as new', slow, async () => {
  cpSync(released, out, { recursive: true })
  const { exitCode, stdout, stderr } = await tutti('suite', 'run', '--out', out, '--workloads', 'bayes/waveform,ols/linear-small', '--json')
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining('has results of version 1')])
  expect(partText(out, 'smoke.v1.json')).toBe(partText(released, 'smoke.json'))

  const { parts, tables }: ReturnType<typeof suiteDocument> = JSON.parse(stdout)
  expect(parts.map(({ version, runs }) => `${version}: ${runs.length}`)).toEqual(['2: 4', '1: 2'])
  expect(new Set(parts.flatMap(({ runs }) => runs)).size).toBe(6)
  expect(tables.filter(({ name }) => name.startsWith('systems-bayes')).map(({ version }) => version)).toEqual([2, 1])

  const against = await tutti('suite', 'report', out, '--against', released, '--format', 'csv')
  expect(against.stdout).toContain('This leaves out 2 configurations')

  writeFileSync(join(out, 'parts', 'smoke.json'), partText(out, 'smoke.json').replace('"version":2', '"version":99'))
  expect((await tutti('suite', 'run', '--out', out)).stderr).toContain('got 99 (upgrade tutti)')
})
