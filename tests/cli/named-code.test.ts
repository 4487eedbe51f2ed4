/** A folder from someone else runs no code that the command does not name. */
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { workingFolder } from '../working-folder.ts'
import { tutti } from './run-command.ts'

const home = workingFolder('named-code')
const trace = join(home, 'has-run')
const [script, program] = [join(home, 'planted.mjs'), join(home, 'planted.sh')]
const command = (line: string) => tutti(...line.split(' '))

beforeAll(async () => {
  writeFileSync(script, `import { writeFileSync } from 'node:fs'\nwriteFileSync(${JSON.stringify(trace)}, '')`)
  writeFileSync(program, `#!/bin/sh\ntouch ${trace}`, { mode: 0o755 })
  writeFileSync('rows.csv', `x,y\n${Array.from({ length: 60 }, (_, row) => `${row % 7},${row % 2}\n`).join('')}`)
  await command('run --data rows.csv --model mlp:2 --steps 2 --system bsp --workers 2 --fabric virtual --partition contiguous --out run')
  cpSync(join(import.meta.dirname, '../released/0.5.0/stopped/forecast'), 'fit', { recursive: true })
  cpSync(join(import.meta.dirname, '../released/0.5.0/comparison'), 'compare', { recursive: true })
})

it.each([
  ['run --resume', 'run/command.json', { system: script }, `--system ${script}`],
  ['run --resume', 'run/command.json', { model: script }, `--model ${script}`],
  ['run --resume-or-start --out', 'run/command.json', { hostsFrom: program }, `--hosts-from ${program}`],
  ['run --resume', 'run/command.json', { mpirunArg: ['--launch-agent', program] }, `--mpirun-arg=--launch-agent --mpirun-arg ${program}`],
  ['explain --by worker', 'run/command.json', { system: script }, `--system ${script}`],
  ['explain --by worker', 'run/command.json', { model: script }, `--model ${script}`],
  ['fit --resume', 'fit/fit.json', { flags: { system: script } }, `--system ${script}`],
  ['compare --resume', 'compare/comparison.json', { systems: [`${script}:rate=1`] }, '--systems'],
])('%s stops if %s has %j', async (start, file, planted, fix) => {
  const [dir, name] = file.split('/') as [string, string]
  rmSync('theirs', { recursive: true, force: true })
  cpSync(dir, 'theirs', { recursive: true })
  writeFileSync(join('theirs', name), JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...planted }))
  const { exitCode, stderr } = await command(`${start} theirs`)
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(`if you trust it, add ${fix}`)])
  expect(existsSync(trace)).toBe(false)
})
