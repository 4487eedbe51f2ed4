/** The preset smoke, from the command to the files of a paper. It asserts counts and statuses, and no times. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { suiteDocument } from '../../dist/experiments/suite/write-report.js'
import { systems } from '../../dist/index.js'
import { launchBrowser, skipsBrowser } from '../browser.ts'
import { tutti } from '../cli/run-command.ts'
import { startCommand } from '../cli/start-command.ts'
import { skipsWithout } from '../skips-without.ts'
import { release } from '../slow.ts'

const home = mkdtempSync(join(tmpdir(), 'tutti-suite-'))
afterAll(() => rmSync(home, { recursive: true, force: true }))
const out = join(home, 'smoke')
const run = ['suite', 'run', '--preset', 'smoke', '--out', out]
/** Three families, with a lost worker, two hosts and a simulated network. tests/contracts/systems.test.ts runs all systems. */
const chosen = ['bsp', 'km-lloyd', 'lin-ols']
const workloads = 'mlp/waveform,lenet-5/mnist,kmeans/blobs,ols/linear-small,ols/linear'
const runChosen = [...run, '--systems', chosen.join(), '--workloads', workloads]
type Results = ReturnType<typeof suiteDocument>
const json = (...path: string[]): Pick<Results, 'rows'> => JSON.parse(readFileSync(join(...path), 'utf8'))

describe('tutti suite', () => {
  it('is stopped, and then continues with the missing runs', { timeout: 600_000 }, async () => {
    const first = startCommand(runChosen)
    await first.says('km-lloyd · threads ×2')
    first.child.kill('SIGINT')
    expect(await first.ended).toBe(130)
    const early = json(out, 'parts', 'smoke.json').rows
    expect(early.length).toBeGreaterThanOrEqual(3)

    const { exitCode, stdout } = await tutti(...runChosen, '--json')
    expect(exitCode).toBe(0)
    const { rows, missing, experiments }: Results = JSON.parse(stdout)
    expect(rows.slice(0, early.length)).toEqual(early)
    expect(rows.filter(({ status, loss }) => status !== 'done' || loss?.isMissed)).toEqual([])
    expect(rows.map(({ system }) => system)).toEqual(expect.arrayContaining(chosen))
    // Only what this machine lacks may be missing.
    const wanted = missing.filter(({ system, workload }) => chosen.includes(system) && workloads.split(',').includes(workload))
    expect(wanted.filter(({ reason }) => !/^(data|mpi|namespaces)/.test(reason))).toEqual([])
    const families = (ids: string[]) => new Set(ids.map((id) => systems[id].family))
    expect(families([...rows, ...missing].map(({ system }) => system))).toEqual(families(Object.keys(systems)))
    expect(experiments.map(({ outcome }) => outcome)).toEqual(Array(11).fill('unclear'))
  })

  it('writes every table in three formats, and every figure with its numbers', () => {
    const names = (folder: string, ending: string) =>
      readdirSync(join(out, folder)).flatMap((name) => (name.endsWith(ending) ? [name.slice(0, -ending.length)] : []))
    expect(names('tables', '.csv')).toContain('systems-clustering')
    for (const ending of ['.md', '.tex']) expect(names('tables', ending)).toEqual(names('tables', '.csv'))
    expect(names('figures', '.svg').length).toBeGreaterThan(0)
    expect(names('figures', '.csv')).toEqual(names('figures', '.svg'))
    expect(readFileSync(join(out, 'references.bib'), 'utf8')).toContain('@misc{km-lloyd,')
  })

  it.skipIf(skipsWithout('pdfLaTeX', !spawnSync('pdflatex', ['--version']).error))('writes LaTeX that compiles', () => {
    const { status, stdout } = spawnSync('pdflatex', ['-interaction=nonstopmode', '-halt-on-error', 'tables.tex'], {
      cwd: out,
      encoding: 'utf8',
    })
    expect({ status, end: status === 0 ? '' : stdout.slice(-600) }).toEqual({ status: 0, end: '' })
  })

  it.skipIf(skipsBrowser)('writes a report that fits a phone', async () => {
    const browser = await launchBrowser()
    try {
      const page = await browser.newPage({ viewport: { width: 375, height: 800 } })
      await page.goto(pathToFileURL(join(out, 'report.html')).href)
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(375)
      expect(await page.locator('.answers li').count()).toBe(11)
    } finally {
      await browser.close()
    }
  })

  it('measures one system again with its baseline, and finds only real changes', async () => {
    const earlier = join(home, 'earlier')
    cpSync(join(out, 'parts'), join(earlier, 'parts'), { recursive: true })
    const before = json(out, 'parts', 'smoke.json').rows
    expect((await tutti('suite', 'run', '--out', out, '--redo', 'lin-ols', '--workloads', 'ols/linear-small')).exitCode).toBe(0)
    const renewed = json(out, 'parts', 'smoke.json').rows.filter(({ id }, at) => id !== before[at].id)
    expect(json(out, 'parts', 'smoke.json').rows).toHaveLength(before.length)
    expect(renewed.map(({ system, workers }) => `${system} ${workers}`)).toEqual(['lin-ols 1', 'lin-ols 2'])
    const against = ['suite', 'report', out, '--against', earlier, '--format', 'csv', '--json']
    const changes = async () => JSON.parse((await tutti(...against)).stdout).changes
    expect(await changes()).toEqual([])

    const path = join(earlier, 'parts', 'smoke.json')
    const rows = before.map((row) => (row.workload === 'ols/linear-small' ? { ...row, bytesPerStep: 2 * row.bytesPerStep } : row))
    writeFileSync(path, JSON.stringify({ ...json(path), rows }))
    expect(await changes()).toMatchObject([{ what: 'bytes per step', run: expect.stringContaining('lin-ols') }])
  })

  it('repeats a noisy run only if asked to', async () => {
    const path = join(out, 'runs', 'smoke', 'ols-linear-small-lin-ols-threads-1-1000-s1', 'summary.json')
    const idOfRun = () =>
      json(out, 'parts', 'smoke.json').rows.find(({ workload, workers }) => workload === 'ols/linear-small' && workers === 1)!.id
    const ids = [idOfRun()]
    writeFileSync(path, JSON.stringify({ ...json(path), slowdown: 2 }))
    for (const flags of [[], ['--retry-noisy']]) {
      expect((await tutti(...run, '--workloads', 'ols/linear-small', ...flags)).exitCode).toBe(0)
      ids.push(idOfRun())
    }
    expect([ids[1] === ids[0], ids[2] === ids[0]]).toEqual([true, false])
  })

  it('lists the runs without a dataset as missing', async () => {
    const cwd = join(home, 'far', 'away')
    mkdirSync(cwd, { recursive: true })
    const variables = ['TUTTI_DATA=', 'TUTTI_OFFLINE=1', `XDG_CACHE_HOME=${cwd}`]
    const command = startCommand(['suite', 'run', '--preset', 'standard', '--part', 'sync', '--json'], cwd, (...words) => [
      'env',
      [...variables, ...words],
    ])
    expect(await command.ended).toBe(0)
    const { rows, experiments }: Results = JSON.parse(command.stdout())
    expect(rows).toEqual([])
    expect(experiments.find(({ id }) => id === 'sync')!.sentence).toMatch(/^Some of its runs are missing: data: dataset mnist not found/)
  })

  it('lists the runs that need MPI or namespaces as missing, if their programs are', release, async () => {
    const args = ['suite', 'run', '--preset', 'standard', '--part', 'faults', '--systems', 'lin-ols', '--json', '--out', join(home, 'bare')]
    const command = startCommand(args, home, (...words) => ['env', [`PATH=${home}`, ...words]])
    expect(await command.ended).toBe(0)
    const { rows, missing }: Results = JSON.parse(command.stdout())
    expect(rows.map(({ fabric, status }) => `${fabric} ${status}`)).toEqual(['threads done', 'threads done'])
    const areas = missing.filter(({ isPostponed }) => !isPostponed).map(({ reason }) => reason.split(':')[0])
    expect(areas).toEqual(expect.arrayContaining(['mpi', 'namespaces']))
  })

  it.each([
    [['run', '--preset', 'standard', '--out', out], 'expected the preset smoke, got standard'],
    [['run', '--preset', 'standard', '--part', 'clasical', '--dry-run'], 'did you mean classical'],
    [['run', '--systems', 'hvd', '--out', out], 'no run of the preset smoke fits the selection'],
    [['report', home], 'has no folder parts/'],
    [['report', out, out], 'two folders have the part smoke'],
  ])('refuses %j in one line', async (args, line) => {
    const { exitCode, stderr } = await tutti('suite', ...args)
    expect([exitCode, stderr.trim().split('\n')]).toEqual([2, [expect.stringContaining(line)]])
  })
})
