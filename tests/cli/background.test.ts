/** `--detach`, `tutti runs --follow` and `--stop` on one machine. tests/ssh/slurm.slow.test.ts has other hosts and `nohup`. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { release, slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'
import { runCommand, startCommand } from './start-command.ts'

const home = tempFolder('background')
const table = resolve(import.meta.dirname, '../../examples/customers.csv')
const endless = ['run', '--workload', 'mlp/waveform', '--rows', '500', '--steps', '100000000']
const jsonIn = (...path: string[]) => JSON.parse(readFileSync(join(...path), 'utf8'))
const stopAtEnd = (dir: string) => onTestFinished(async () => void (await tutti('runs', '--stop', dir)))

it.each([
  [['fit', '-', '--detach'], 'cannot read a pipe'],
  [['stream', '--detach'], /cannot read a pipe|source is missing/],
  [['fit', table, '--detach', '--out', 's3://bucket/run'], 'the run folder is remote'],
  [['fit', table, '--detach', '--estimator', 'rige'], 'did you mean ridge'],
  [['run', '--standby', home, '--detach'], '--standby starts no run'],
  [['runs', '--follow', home], 'there is no run'],
  [['runs', '--stop', home, 'second'], 'take one run'],
])('refuses case %#', async (args, line) => {
  expect(await tutti(...args)).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(line) })
})

it('reports an error of the start, and can then use the folder', slow, async () => {
  const out = join(home, 'ridge')
  const rows = join(home, 'rows.csv')
  writeFileSync(rows, `a,y\n${Array.from({ length: 60 }, (_, i) => `${i % 7},${i / 4}\n`).join('')}`)
  const args = ['fit', rows, '--estimator', 'ridge', '--out', out, '--detach', '--json']
  const failed = await tutti(...args, '--target', 'wrong')
  expect(failed).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(/^tutti: .*wrong.*\n$/) })
  expect(JSON.parse(failed.stdout).error.message).toContain('wrong')

  expect(JSON.parse((await tutti(...args)).stdout)).toMatchObject({ dir: out })
  const followed = await tutti('runs', '--follow', out, '--json')
  expect(followed.stderr).not.toContain('wrong')
  expect(JSON.parse(followed.stdout)).toMatchObject({ status: 'done', exitCode: 0, result: { dir: out } })
  expect(jsonIn(out, 'config.json').options.fit.flags).not.toHaveProperty('detach')
  expect(await tutti('runs', '--stop', out)).toMatchObject({ exitCode: 0, stdout: 'nothing to stop: the run has finished\n' })
})

it('detaches a search without --out, which outlives its follower and saves when it is stopped', release, async () => {
  // A search of decision trees would end after one model.
  const search = ['--estimator', 'mlp', '--minutes', '30', '--workers', '1']
  const { dir, status } = JSON.parse((await runCommand(['fit', table, '--target', 'stays', ...search, '--detach', '--json'], home)).stdout)
  stopAtEnd(dir)
  expect({ dir, status }).toEqual({ dir: expect.stringMatching(/runs\/.*-best-customers$/), status: 'running' })
  const follower = startCommand(['runs', '--follow', dir])
  await follower.says(/running as process.*search ×1/s)
  follower.child.kill('SIGINT')
  expect(await follower.ended).toBe(130)
  expect(follower.stderr()).toContain('the run continues')
  expect(await tutti('fit', '--resume', dir, '--detach')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('another run') })
  expect(JSON.parse((await tutti('runs', '--stop', dir, '--json')).stdout)).toEqual({ dir, status: 'interrupted', wasActive: true })
  expect(jsonIn(dir, 'summary.json').steps).toBeGreaterThan(0)
  expect((await tutti('runs', '--follow', dir)).exitCode).toBe(130)
})

it('stops a run in a terminal, and notices a killed driver', slow, async () => {
  const out = join(home, 'endless')
  stopAtEnd(out)
  const command = startCommand([...endless, '--out', out])
  await expect.poll(() => jsonIn(out, '.driver/progress.json').hasStepped, { timeout: 60_000 }).toBe(true)
  expect(await tutti('runs', '--stop', out)).toMatchObject({ exitCode: 0, stdout: 'the run was stopped\n' })
  expect(await command.ended).toBe(130)
  expect(existsSync(join(out, '.driver'))).toBe(false)

  const { pid } = JSON.parse((await tutti('run', '--resume', out, '--detach', '--json')).stdout)
  const followed = tutti('runs', '--follow', out)
  process.kill(-pid, 'SIGKILL')
  expect(await followed).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('the driver was killed') })
})
