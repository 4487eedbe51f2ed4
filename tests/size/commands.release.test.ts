import { existsSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { readRun } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { runCommand } from '../cli/start-command.ts'
import { writeSales } from './sales.ts'
import { workingFolder } from '../working-folder.ts'

const folder = workingFolder('size')
afterEach(() => vi.unstubAllEnvs())

const run = (line: string) => tutti(...line.split(' '))
/** For commands whose memory is measured. */
const runAlone = (line: string) => runCommand(line.split(' '), folder)
const modelIn = (dir: string): Buffer => readFileSync(join(folder, dir, 'model.safetensors'))

it('fit trains in passes if the rows exceed --memory, reports it, and saves the same model', async () => {
  const fit = 'fit --estimator logistic-regression --data twonorm --rows 120k --workers 1'
  const limited = await runAlone(`${fit} --memory 6MB --out limited`)
  expect(limited.stderr).toContain('training in passes: the rows do not fit into memory')
  expect((await run(`${fit} --out whole`)).stderr).not.toContain('passes')
  expect(modelIn('limited')).toEqual(modelIn('whole'))
  expect(limited.stderr).toContain('more than its limit of 5.72 MiB, because Node')
})

it('run counts the values of a step against --memory, and fits with the advised micro-batches', async () => {
  writeSales(join(folder, 'steps.csv'), 12_000)
  const train = 'run --data steps.csv --model mlp:4096 --global-batch-size 8192 --steps 1 --memory 100MB'
  const refused = await run(train)
  expect(refused.stderr).toMatch(/does not fit .* or use a smaller batch or more micro-batches\)\n$/)
  expect(refused.exitCode).toBe(2)
  expect((await run(`${train} --micro-batches 16`)).exitCode).toBe(0)
})

it('fit --resume continues after a lost worker', async () => {
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '1000')
  writeSales(join(folder, 'sales.csv'), 5000)
  const fit = 'fit --estimator hist-gradient-boosting --data sales.csv --set max-iter=40 --workers 2 --fabric threads'
  expect((await run(`${fit} --out cut --fault crash:1@60`)).exitCode).toBe(1)
  expect((await run('fit --resume cut --test 0.5')).stderr).toContain('--test differs from the first part')
  expect((await run('fit --resume cut')).exitCode).toBe(0)
  await run(`${fit} --out uncut`)
  expect(modelIn('cut')).toEqual(modelIn('uncut'))
  expect(existsSync(join(folder, 'cut', 'refit-checkpoint'))).toBe(false)
  expect((await run('fit --resume cut')).stderr).toContain('got a finished one')
})

it.each(['fit --estimator random-forest', 'run --system fl-fedavg --workers 2'])(
  '%s rejects a huge file by its first rows',
  async (command) => {
    // Only the start of the file is valid, so a command that read on would fail in another way.
    truncateSync(writeSales(join(folder, 'huge.csv'), 400_000), 2e10)
    const { exitCode, stderr } = await run(`${command} --data huge.csv --memory 2GB`)
    expect(stderr).toMatch(
      /^tutti: memory: .* does not fit — expected at most 1.86 GiB \(--memory\).*ask for at most [\d.]+M rows with --rows.*\n$/,
    )
    expect(exitCode).toBe(2)
  },
)

it.each(['fit --estimator logistic-regression', 'fit --estimator k-means --set k=2', 'run --steps 20 --model mlp:4'])(
  '%s keeps 20 GB of zeros sparse',
  async (command) => {
    const line = (row: number): string => `${row % 2} ${1 + (row % 2)}:1 ${100_000 - row}:0.5\n`
    writeFileSync(join(folder, 'wide.svm'), Array.from({ length: 50_000 }, (_, row) => line(row)).join(''))
    const { exitCode, stderr } = await runAlone(`${command} --data wide.svm --out wide --force`)
    expect(exitCode, stderr).toBe(0)
    expect(readRun(join(folder, 'wide')).ranks[0]!.peakRssBytes).toBeLessThan(600e6)
  },
)
