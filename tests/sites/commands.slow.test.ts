/** The commands of a coordinator, without a group of real owners. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { tutti } from '../cli/run-command.ts'
import { startCommand } from '../cli/start-command.ts'
import { release, slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { useGroupCommands } from './clinics.ts'
import { cellsOf, countRowsIn, header, markedRows } from './find-rows.ts'
import { clinics, columns, patients, rareTown, writeTable } from './patients.ts'

const root = tempFolder('group')
const rows = clinics.flatMap((name, at) => patients(at, 300).map((row) => [...row, name]))
const table = ['--data', writeTable(root, 'all.csv', rows, [...columns, 'clinic'])]

/** Runs a fit, and checks its run folder. @returns the notes of the command */
async function expectRunFolder(command: string[], estimator: string, title: string, names: string): Promise<string> {
  const out = join(root, estimator)
  const { exitCode, stdout, stderr } = await tutti(...command, '--estimator', estimator, '--out', out, '--json')
  expect(exitCode, stderr).toBe(0)
  expect(JSON.parse(stdout)).toMatchObject({ estimator, dir: out })
  const report = readFileSync(join(out, 'report.html'), 'utf8')
  for (const text of [title, `The rows stayed at the sites ${names}.`]) expect(report).toContain(text)
  for (const name of readdirSync(out)) expect(readFileSync(join(out, name), 'latin1')).not.toContain(rareTown)
  const predicted = await tutti('predict', out, table[1])
  expect([predicted.exitCode, predicted.stdout.trim().split('\n').length]).toEqual([0, rows.length])
  return stderr
}

it('tutti group demo writes the run folder of a private fit that tutti predict reads', async () => {
  const demo = ['group', 'demo', ...table, '--by', 'clinic', '--target', 'stroke', '--epsilon', '8']
  const notes = await expectRunFolder(demo, 'logistic-regression', 'Predicting stroke', 'east, north and south')
  expect(notes).toContain('started 3 sites: east (300 rows), north (300 rows), south (300 rows)')
})

it('the run folder of a group has no row', async () => {
  const marked = [0, 1].map((site) => markedRows(site, 10))
  const cells = marked.flatMap((own, site) => own.map((row) => [...cellsOf(row), site]))
  const [file, out] = [writeTable(root, 'marked.csv', cells, [...header, 'site']), join(root, 'marked')]
  const flags = [
    '--data',
    file,
    '--target',
    'class',
    '--estimator',
    'hist-gradient-boosting',
    '--set',
    'max-iter=2',
    '--no-refit',
    '--out',
    out,
  ]
  async function rowsLeftBy(...command: string[]): Promise<number> {
    expect((await tutti(...command, ...flags, '--force')).exitCode).toBe(0)
    const files = readdirSync(out, { withFileTypes: true }).flatMap((each) => (each.isFile() ? readFileSync(join(out, each.name)) : []))
    return countRowsIn([...files, ...files.map(String)], marked.flat())
  }
  expect(await rowsLeftBy('group', 'demo', '--by', 'site')).toBe(0)
  // The search finds the rows in a file that has them.
  expect(countRowsIn([readFileSync(file, 'utf8')], marked.flat())).toBeGreaterThan(50)
})

describe('with running sites', () => {
  const now = useGroupCommands()
  const atSites = ['--group', 'demo', '--data', 'patients']

  it.each([
    ['hist-gradient-boosting', 'stroke', ['--set', 'max-iter=2', '--set', 'max-leaf-nodes=4'], 'Predicting stroke'],
    ['ridge', 'cost', ['--no-refit'], 'Predicting cost'],
    ['k-means', 'stroke', ['--set', 'n-clusters=3'], 'Model of'],
  ])('tutti fit --group writes a run folder of %s that tutti predict reads', slowSample(0), async (estimator, target, more, title) => {
    await expectRunFolder(['fit', ...atSites, '--target', target, ...more], estimator, title, 'north, east and south')
  })

  it('tutti fit --group is interrupted, and resumed to the same model', release, async () => {
    const { sites } = now
    sites.left[0].length = 0
    const [whole, out] = [join(root, 'whole'), join(root, 'stopped')]
    const fit = ['fit', ...atSites, '--target', 'stroke', '--estimator', 'mlp', '--set', 'max-iter=20', '--no-refit']
    const command = startCommand([...fit, '--out', out])
    // A site sends its next term only after an answer. So the coordinator has read the progress, and knows that there is a step to save.
    await vi.waitFor(() => expect(sites.typesFrom(0).join()).toMatch(/progress.*term.*term/), { timeout: 60_000, interval: 5 })
    await command.says('20 steps')
    command.child.kill('SIGINT')
    expect([await command.ended, command.stderr()]).toEqual([130, expect.stringContaining(`continue with: tutti fit --resume ${out}`)])
    expect([(await tutti('fit', '--resume', out)).exitCode, (await tutti(...fit, '--out', whole)).exitCode]).toEqual([0, 0])
    expect(sites.notes[0].join('\n')).toMatch(/train a network \(fl-secagg\) on patients to predict stroke, from step \d+/)
    expect((await tutti('predict', out, table[1])).stdout).toBe((await tutti('predict', whole, table[1])).stdout)
  })

  it('tutti run --group trains and scores a network, and is resumed after an interrupt', release, async () => {
    const out = join(root, 'diloco')
    const flags = [...atSites, '--target', 'stroke', '--ignore', 'cost', '--system', 'diloco', '--set', 'inner-steps=5']
    const command = startCommand(['run', ...flags, '--steps', '150', '--checkpoint-every-seconds', '0.01', '--out', out])
    await vi.waitFor(() => expect(existsSync(join(out, 'checkpoint/latest.json'))).toBe(true), { timeout: 60_000, interval: 5 })
    command.child.kill('SIGINT')
    expect([await command.ended, command.stderr()]).toEqual([130, expect.stringContaining(`resume with: tutti run --resume ${out}`)])
    const { stdout, stderr } = await tutti('run', '--resume', out, '--json')
    expect(JSON.parse(stdout), stderr).toMatchObject({
      system: 'diloco',
      fabric: 'sites',
      steps: 150,
      stages: ['start', 'read', 'prepare', 'train', 'score', 'report'].map((name) => ({ name })),
      score: { name: 'accuracy', on: 'test' },
    })
    const scored = await tutti('evaluate', out, table[1], '--out', join(root, 'scored'), '--json')
    expect(JSON.parse(scored.stdout), scored.stderr).toMatchObject({
      target: 'stroke',
      verdict: { headline: expect.stringContaining('clearly') },
    })
  })
})

it.each([
  [['group', 'demo', ...table, '--by', 'clinik', '--target', 'stroke', '--estimator', 'mlp'], /--by: unknown column 'clinik'.*clinic/],
  [['group', 'demo', ...table, '--by', 'age', '--target', 'stroke', '--estimator', 'mlp'], /age has 0 values with at least 100 rows/],
  [['group', 'demo', ...table, '--by', 'clinic', '--target', 'stroke', '--estimator', 'svm'], /SVC needs all rows in one place/],
  [['group', 'demo', ...table, '--by', 'clinic', '--target', 'stroke'], /sites fit one estimator/],
  [['group', 'create', '../up', '--address', 'hub.example.org:443'], /invalid name/],
  [['group', 'create', 'clinics', '--address', 'https://hub.example.org'], /invalid address/],
  [['group', 'create', 'clinics', '--address', '0.0.0.0:8080'], /sites cannot dial 0.0.0.0/],
  [['run', '--group', 'clinics', '--data', 'patients', '--fabric', 'mpi'], /--fabric: it does not apply with --group/],
  [['group', 'admit', 'north'], /has no group \(start with tutti group create/],
  [['site', 'join', 'tutti-eyJ', '--name', 'north', '--table', 'a=b.csv'], /the invitation is damaged/],
  [['site', 'run'], /has no site \(start with tutti site join/],
  [['fit', '--group', 'clinics', '--data', 'patients', '--workers', '2'], /--workers: it does not apply with --group/],
  [['fit', '--group', 'clinics', '--data', 'patients', '--split', 'by:name'], /--split: .* in the rule person/],
  [['evaluate', root, '--group', 'clinics', '--weight', 'age'], /--weight: it does not apply with --group/],
  [['evaluate', root, table[1], '--epsilon', '1'], /--epsilon: it applies only to the rows of a group/],
  [['evaluate', root], /expected a file after the model, or --group/],
  [['fit', ...table, '--epsilon', '1'], /--epsilon: privacy for rows needs sites/],
])('%j fails with one line', async (args, message) => {
  vi.stubEnv('TUTTI_HOME', join(root, 'empty'))
  onTestFinished(() => void vi.unstubAllEnvs())
  const { exitCode, stderr } = await tutti(...args)
  expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/^tutti: .*\n$/)])
  expect(stderr).toMatch(message)
})
