/** From a user's table to predictions: `tutti data show`, `tutti run --data`, `tutti predict`. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { tutti } from './run-command.ts'
import { runCommand } from './start-command.ts'

let home: string
let people: string

/** Pilots and smiths over forty are rich. */
beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'tutti-own-table-'))
  people = join(home, 'people.csv')
  const jobs = ['pilot', 'cook', 'smith', 'clerk', '']
  const rows = Array.from({ length: 200 }, (_, i) => {
    const [job, age] = [jobs[i % 5]!, 18 + ((i * 13) % 50)]
    return `${5000 + i},${job},${i % 11 === 0 ? '' : age},${age > 40 && (job === 'pilot' || job === 'smith') ? '>50K' : '<=50K'}`
  })
  await writeFile(people, `id,job,age,income\n${rows.join('\n')}\n`)
})

afterAll(async () => {
  await rm(home, { recursive: true, force: true })
})

describe('a user’s table', () => {
  it('data show lists the columns, their contents, missing values and assumptions', async () => {
    const { stdout } = await tutti('data', 'show', people)
    expect(stdout).toMatch(/^people\.csv: 200 rows, 3 columns and a target$/m)
    expect(stdout).toMatch(/^id +id +– +5000 … 5199, mean 5099\.5$/m)
    expect(stdout).toMatch(/^job +words +40 +clerk 20 %, cook 20 %, pilot 20 %, smith 20 %$/m)
    expect(stdout).toMatch(/^age +numbers +19 +18 … 67/m)
    expect(stdout).toMatch(/^income +target: classes +– +<=50K \d+ %, >50K \d+ %$/m)
    expect(stdout).toContain('column 3 (income) is the target, because it is the last')
  })

  it('data show numbers unnamed columns as --target does', async () => {
    const file = join(home, 'unnamed.csv')
    await writeFile(file, Array.from({ length: 60 }, (_, i) => `${(i % 7) / 2},${(i % 5) / 4},${(i % 7) / 2 + i / 100}`).join('\n'))
    const { stdout } = await tutti('data', 'show', file, '--target', '1')
    expect(stdout.match(/^(column \d|target)/gm)).toEqual(['column 0', 'column 2', 'target'])
    const fit = ['fit', '--estimator', 'ridge', '--data', file, '--target', '0', '--task', 'values', '--out', join(home, 'unnamed')]
    expect((await tutti(...fit)).stdout).toMatch(/^column 2 +\d/m)
  })

  it('run partitions the rows by a text column', async () => {
    const file = join(home, 'regions.csv')
    const rows = Array.from({ length: 300 }, (_, i) => `${i % 7},${['north', 'south', 'west'][i % 3]},${i % 2 ? 'yes' : 'no'}\n`)
    await writeFile(file, `age,region,ill\n${rows.join('')}`)
    const flags = '--model mlp:4 --steps 2 --system fl-fedavg --partition by-group:region'.split(' ')
    const run = (clients: number) =>
      tutti('run', '--data', file, ...flags, '--set', `clients=${clients}`, '--out', join(home, `clients-${clients}`))
    expect(await run(3)).toMatchObject({ exitCode: 0 })
    expect((await run(4)).stderr).toContain('too few groups — expected at least 4, got 3')
  })

  it('run trains on it, and predict accepts its raw rows', async () => {
    const out = join(home, 'run')
    const run = await tutti('run', '--data', people, '--target', 'income', '--model', 'mlp:16', '--epochs', '80', '--out', out, '--json')
    expect(run.stderr).toContain('not used as a feature, because it only identifies the rows: id')
    expect(JSON.parse(run.stdout)).toMatchObject({ workload: 'mlp-16/people', rows: 160, metricName: 'accuracy' })
    expect((JSON.parse(run.stdout) as { finalMetric: number }).finalMetric).toBeGreaterThan(0.85)
    await writeFile(join(home, 'new.csv'), 'age,name,job\n60,Ada,pilot\n60,Bob,clown\n20,Cy,pilot\n')
    const { stdout } = await tutti('predict', out, join(home, 'new.csv'))
    expect(stdout.split('\n').map((line) => line.split(',')[0])).toEqual(['>50K', expect.any(String), '<=50K', ''])
    expect(JSON.parse(await readFile(join(out, 'command.json'), 'utf8'))).toMatchObject({ data: people, target: 'income' })
  })

  it('the default network learns on two workers, exports to ONNX, and resumes', async () => {
    const out = join(home, 'default')
    await tutti('run', '--data', people, '--workers', '2', '--steps', '150', '--out', out)
    const run = await tutti('run', '--resume', out, '--steps', '300', '--json')
    expect(JSON.parse(run.stdout)).toMatchObject({ workload: 'mlp-bins/people', steps: 300 })
    expect((JSON.parse(run.stdout) as { finalMetric: number }).finalMetric).toBeGreaterThanOrEqual(0.9)
    const [model, rows] = [join(home, 'default.onnx'), join(home, 'old-and-young.csv')]
    await writeFile(rows, 'age,job\n60,pilot\n20,pilot\n1e9,cook\n')
    await tutti('export', out, '-o', model)
    const { stdout } = await tutti('predict', model, rows)
    expect(stdout.split('\n').map((line) => line.split(',')[0])).toEqual(['>50K', '<=50K', '<=50K', ''])
  })

  it('a run whose settings name no model resumes as mlp:64,32', async () => {
    const out = join(home, 'unnamed-model')
    await tutti('run', '--data', people, '--model', 'mlp:64,32', '--steps', '5', '--out', out)
    const { model: _, version: __, ...settings } = JSON.parse(await readFile(join(out, 'command.json'), 'utf8'))
    await writeFile(join(out, 'command.json'), JSON.stringify(settings))
    const run = await tutti('run', '--resume', out, '--steps', '10', '--json')
    expect(JSON.parse(run.stdout)).toMatchObject({ workload: 'mlp-64-32/people', steps: 10 })
  })

  it.each([
    ['--system', 'sblast'],
    ['--system', 'lars'],
    ['--optimizer', 'lbfgs'],
  ])('%s %s gets the plain model', async (flag, value) => {
    const more = ['--steps', '2', '--global-batch-size', '160']
    const run = await tutti('run', '--data', people, flag, value, ...more, '--out', join(home, value), '--json')
    expect(JSON.parse(run.stdout)).toMatchObject({ workload: 'mlp-64-32/people', status: 'done' })
  })

  it('rows without a target are left out and counted', async () => {
    const [head, ...rows] = (await readFile(people, 'utf8')).trimEnd().split('\n')
    const file = join(home, 'open.csv')
    await writeFile(file, [head, ...rows.map((row, i) => (i % 50 === 0 ? row.replace(/[^,]*$/, '') : row))].join('\n'))
    const note = '4 rows were left out: the target, column 3 (income), has no value there'
    expect((await tutti('data', 'show', file, '--target', 'income')).stdout).toContain(note)
    const run = await tutti('run', '--data', file, '--steps', '2', '--out', join(home, 'open'))
    expect(run).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(note) })
  })

  it('--model needs only a function that creates the model', async () => {
    const file = join(home, 'my-model.mjs')
    await writeFile(file, 'export default 3\n')
    const { stderr } = await runCommand(['run', '--data', people, '--model', file])
    expect(stderr).toMatch(/exports no model — expected a default export: a model, or \(columns, outputs\) => nn\.mlp/)
  })
})
