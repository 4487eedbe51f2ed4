import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { readLock } from '../../src/engine/records/folder-lock.ts'
import { autofit, data, KMeans, runWorkload } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { release, slow, slowSample } from '../slow.ts'
import { tutti } from './run-command.ts'
import { startCommand } from './start-command.ts'

const root = mkdtempSync(join(tmpdir(), 'tutti-supervised-'))
afterAll(() => rmSync(root, { recursive: true }))
const newFolder = (): string => mkdtempSync(join(root, 'run-'))
const textIn = (dir: string, name: string): string => readFileSync(join(dir, name), 'utf8')
const until = (look: () => unknown) => expect.poll(look, { timeout: 60_000 }).toBeTruthy()
const rows = Array.from({ length: 120 }, (_, row) => [row % 11, row % 7])
const table = join(root, 'table.csv')
writeFileSync(table, `a,b,y\n${rows.map(([a, b]) => `${a},${b},${a! > b! ? 'yes' : 'no'}\n`).join('')}`)
const waves = ['run', '--workload', 'mlp/waveform']

async function endlessRun(out: string, ...flags: string[]) {
  const driver = startCommand([...waves, ...flags, '--steps', '5000000', '--evaluate-every', '100', '--out', out, '--resume-or-start'])
  await until(() => textIn(out, 'metrics.jsonl'))
  return driver
}

describe('--resume-or-start', () => {
  it('needs --out', async () => {
    expect(await tutti(...waves, '--resume-or-start')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('expected --out') })
  })

  it.for([
    [...waves, '--steps', '5'],
    ['fit', table, '--estimator', 'logistic-regression'],
    ['stream', table, '--rows', '50'],
  ])('does not repeat a finished %s', slow, async (args) => {
    const out = newFolder()
    const start = async () => [(await tutti(...args, '--out', out, '--resume-or-start')).exitCode, textIn(out, 'metrics.jsonl')]
    const [, metrics] = await start()
    expect(await start()).toEqual([0, metrics])
  })

  it('leaves a live run alone, and starts after a kill before the first checkpoint', slow, async () => {
    const out = newFolder()
    const driver = await endlessRun(out)
    const again = () => tutti(...waves, '--steps', '5', '--out', out, '--resume-or-start', '--json')
    expect((await again()).stdout).toContain('another run writes')
    driver.child.kill('SIGKILL')
    await driver.ended
    rmSync(join(out, 'checkpoint'), { recursive: true, force: true })
    expect(JSON.parse((await again()).stdout)).toMatchObject({ steps: 5 })
  })
})

describe("resume: 'auto'", () => {
  it('fits an estimator once', async () => {
    const out = newFolder()
    const start = async () => [(await new KMeans({ nClusters: 2 }).fit(rows, { out, resume: 'auto' })).labels_, textIn(out, 'config.json')]
    expect(await start()).toEqual(await start())
  })

  it('returns the result of a finished search', slow, async () => {
    const options = { estimators: ['logistic-regression'], trials: 1, workers: 1, out: newFolder(), resume: 'auto' }
    const read = await data.readCsv(table)
    const [first, second] = [await autofit(read, options), await autofit(read, options)]
    expect([second.run.config.id, second.leaderboard]).toEqual([first.run.config.id, first.leaderboard])
    expect(await second.model.predict(read)).toEqual(await first.model.predict(read))
    await expect(autofit(read, { ...options, trials: 2 })).rejects.toThrow('expected the same rows and options')
  })

  it('still resumes a folder of that name', slow, () => {
    const script = `import { runWorkload } from '${new URL('../../dist/index.js', import.meta.url)}'
      const first = await runWorkload('mlp/waveform', { until: { steps: 5 }, out: 'auto' })
      const second = await runWorkload('mlp/waveform', { until: { steps: 9 }, resume: 'auto', out: 'next' })
      console.log(String(first.metrics[0].time === second.metrics[0].time))`
    const printed = execFileSync(process.execPath, ['--no-warnings', '--input-type=module', '-e', script], { cwd: newFolder() })
    expect(String(printed)).toBe('true\n')
  })
})

describe('the number of workers', slow, () => {
  it.skipIf(!hasMpi()).for([
    { args: waves, system: 'bsp', workers: 2 },
    { args: ['run', '--environment', 'cart-pole'], system: 'rl-ppo', workers: 1 },
  ])('follows --hosts-from with the default system $system', slowSample(0), async ({ args, system, workers }) => {
    const [out, hosts] = [newFolder(), join(root, 'hosts.txt')]
    writeFileSync(hosts, `localhost:${workers}\n`)
    await tutti(...args, '--steps', '2', '--fabric', 'mpi', '--hosts-from', hosts, '--out', out)
    expect(JSON.parse(textIn(out, 'config.json'))).toMatchObject({ system, workers })
  })

  it('stays the same after a search restarts', release, async () => {
    const flags = '--trials 3 --workers 2 --fault crash:0@10 --restarts 1'.split(' ')
    const out = newFolder()
    const { exitCode, stderr } = await tutti('fit', table, ...flags, '--out', out)
    expect(stderr).toContain('continuing with 2 workers')
    expect(exitCode, stderr).toBe(0)
    expect(textIn(out, 'report.html')).toContain('Rank 0 lost (')
  })
})

describe('--standby', slow, () => {
  it('takes over from a killed driver, while a second standby waits until the user stops the run', release, async () => {
    const out = newFolder()
    const standbys = [0, 1].map(() => startCommand(['run', '--standby', out]))
    const driver = await endlessRun(out, '--fabric', hasMpi() ? 'mpi' : 'threads')
    const config = textIn(out, 'config.json')
    driver.child.kill('SIGKILL')
    await until(() => textIn(out, 'config.json') !== config && textIn(out, 'metrics.jsonl'))
    standbys.find(({ child }) => child.pid === readLock(out)?.pid)!.child.kill('SIGINT')
    const exitCodes = await Promise.all(standbys.map(({ ended }) => ended))
    expect(exitCodes.sort(), standbys.map(({ stderr }) => stderr()).join('')).toEqual([0, 130])
    for (const { stderr } of standbys) expect(stderr()).not.toContain('no effect')
  })

  it('has a lock that a busy driver keeps, and whose loss stops all writes', async () => {
    const dir = newFolder()
    const path = join(dir, 'running.json')
    const ended = runWorkload('mlp/waveform', { until: { steps: 5_000_000 }, out: dir }).catch((error: Error) => error.message)
    await until(() => readLock(dir)?.hasHeartbeat)
    utimesSync(path, 0, 0)
    for (let tries = 0; tries < 600 && readLock(dir)?.refreshedAt === 0; tries++)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
    expect(readLock(dir)?.refreshedAt).toBeGreaterThan(0)

    writeFileSync(path, JSON.stringify({ host: 'elsewhere', hasHeartbeat: true }))
    expect(await ended).toContain('another driver has taken over')
    for (const name of ['model.onnx', 'summary.json']) expect(existsSync(join(dir, name))).toBe(false)
    utimesSync(path, 0, Date.now() / 1000 - 11)
    expect(readLock(dir)?.isHeld).toBe(false)
  })
})
