/** A run resumes from what it has stored, and never touches the files of a newer tutti. */
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { readRun } from '../../dist/index.js'
import { workingFolder } from '../working-folder.ts'
import { tutti } from './run-command.ts'

workingFolder('stored-options')
const start = (out: string) =>
  tutti(...`run --workload mlp/waveform --rows 200 --system local --steps 2 --fabric virtual --out ${out}`.split(' '))

function edit(file: string, change: (content: ReturnType<typeof JSON.parse>) => void): string {
  const content = JSON.parse(readFileSync(file, 'utf8'))
  change(content)
  writeFileSync(file, JSON.stringify(content))
  return JSON.stringify(content)
}

it('a resumed run keeps the defaults with which it began', async () => {
  await start('begun')
  edit('begun/config.json', ({ recipe, systemOptions }) => {
    recipe.optimizer.learningRate = 0.0123
    systemOptions.allReduce = 'ring'
  })
  const { exitCode, stderr } = await tutti('run', '--resume', 'begun', '--steps', '4')
  expect(exitCode, stderr).toBe(0)
  expect(readRun('begun').config).toMatchObject({ options: { optimizer: { learningRate: 0.0123 } }, systemOptions: { allReduce: 'ring' } })
})

it.each([
  ['config.json', 'recordVersion'],
  ['command.json', 'version'],
  ['checkpoint/latest.json', 'version'],
])('a newer %s is refused in one line, and stays as it is', async (name, field) => {
  const out = name.slice(0, 3)
  await start(out)
  const written = edit(`${out}/${name}`, (content) => content[field]++)
  const { exitCode, stderr } = await tutti('run', '--resume', out, '--steps', '4')
  expect(exitCode).toBeGreaterThan(0)
  expect(stderr.trim().split('\n').at(-1)).toMatch(/was written by a newer tutti.*upgrade tutti/)
  expect(readFileSync(`${out}/${name}`, 'utf8')).toBe(written)
})
