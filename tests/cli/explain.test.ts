import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { type Explanation, nn, TrainedModel } from '../../dist/index.js'
import { slow } from '../slow.ts'
import { tutti } from './run-command.ts'

const dir = mkdtempSync(join(tmpdir(), 'tutti-explain-'))
const at = (name: string): string => join(dir, name)
const [run, people, fresh] = [at('run'), at('people.csv'), at('new.csv')]
const jobs = ['clerk', '<b>cook</b>', 'driver']

beforeAll(async () => {
  const lines = Array.from({ length: 150 }, (_, i) => {
    const [age, job] = [20 + ((i * 37) % 50), jobs[i % 3]]
    return [`P${i}`, age, job, (i * 13) % 7, age + (job === 'clerk' ? 15 : 0) > 50 ? 'yes' : 'no'].join()
  })
  writeFileSync(people, `id,age,job,noise,left\n${lines.join('\n')}\n`)
  writeFileSync(fresh, 'job,id,noise,age\n<b>cook</b>,A,1,68\nclerk,B,2,21\n')
  expect((await tutti('fit', '--data', people, '--target', 'left', '--estimator', 'decision-tree', '--out', run)).exitCode).toBe(0)
})

type Explained = { readonly explanations: Explanation['rows']; readonly method: string }
const explained = async (...args: string[]): Promise<Explained> =>
  JSON.parse((await tutti('explain', ...args, '--json')).stdout) as Explained

it('names the columns that raised and lowered each prediction', async () => {
  const { stdout, stderr } = await tutti('explain', run, fresh, '--keep', 'id')
  expect(stderr).toBe('')
  expect(stdout).toContain('Row 1 (id A): predicted yes, with a probability of 100.0 %')
  expect(stdout).toMatch(/\nage +68 +\+[\d.]+ points +█{14}\n/)
  expect(stdout).toMatch(/\nage +21 +-[\d.]+ points +█{14}\n/)
  const many = await tutti('explain', run, people)
  expect(many.stdout.match(/^Row /gm)).toHaveLength(5)
  expect(many.stderr).toContain('people.csv has more rows')
})

it('finds the effects of a flag and a category that 100 random rows lack', async () => {
  const lines = Array.from({ length: 3000 }, (_, i) => {
    const [recall, isVan, age] = [Number(i % 500 === 137), i % 1000 === 5, (i * 37) % 11]
    return [recall, isVan ? 'van' : 'car', age, 100 * recall + 100 * Number(isVan) + 0.01 * age].join()
  })
  writeFileSync(at('cars.csv'), `recall,kind,age,cost\n${lines.join('\n')}\n`)
  await tutti('fit', '--data', at('cars.csv'), '--task', 'values', '--estimator', 'decision-tree', '--out', at('cars'))
  for (const flags of [[], ['--background', at('cars.csv')]]) {
    const { importances, partialDependence } = JSON.parse((await tutti('explain', at('cars'), '--json', ...flags)).stdout)
    expect(importances.slice(0, 2)).toEqual([
      { column: 'recall', importance: expect.closeTo(0.2) },
      { column: 'kind', importance: expect.closeTo(0.1) },
    ])
    expect(partialDependence[0]).toMatchObject({ values: [0, 1], average: [expect.closeTo(0, 0), expect.closeTo(100, 0)] })
  }
  const { rare: _, ...older } = JSON.parse(readFileSync(at('cars/background.json'), 'utf8'))
  writeFileSync(at('cars/background.json'), JSON.stringify({ ...older, version: 1 }))
  expect((await tutti('explain', at('cars'))).stderr).toContain('only one value of recall, kind')
})

it('writes all rows as CSV, with contributions that add up', async () => {
  await tutti('explain', run, people, '--keep', 'id', '--class', 'no', '-o', at('why.csv'))
  const [header, ...lines] = readFileSync(at('why.csv'), 'utf8').trimEnd().split('\n')
  expect(header).toBe(
    'id,predicted_class,explained_class,probability,unit,prediction,base,age_contribution,job_contribution,noise_contribution',
  )
  expect(lines).toHaveLength(150)
  for (const line of lines) {
    const [prediction, ...parts] = line.split(',').slice(5).map(Number)
    expect(parts.reduce((a, b) => a + b)).toBeCloseTo(prediction!, 7)
  }
})

it('explains the whole model, and keeps text from the data as text in pictures', async () => {
  const { stdout } = await tutti('explain', run)
  expect(stdout).toMatch(/\nage +\S+ +rises from 0\.0 % at 2\d to 100\.0 % at 6\d\n/)
  expect(stdout).toMatch(/\njob +highest [\d.]+ % for clerk, lowest/)
  for (const args of [
    ['-o', at('model.html')],
    [fresh, '-o', at('rows.svg')],
  ]) {
    await tutti('explain', run, ...args)
    const picture = readFileSync(args.at(-1)!, 'utf8')
    expect(picture).toContain('&lt;b&gt;cook')
    expect(picture).not.toContain('<b>cook')
  }
})

it('warns about rows that differ from the training rows', slow, async () => {
  writeFileSync(at('odd.csv'), 'job,noise,age\npilot,1,680\n')
  const { stderr } = await tutti('explain', run, at('odd.csv'))
  expect(stderr).toContain("job has the new category 'pilot'")
  expect(stderr).toContain('age is 680')
})

it.each([
  [[fresh, '--class', 'yse'], 'did you mean yes?'],
  [[fresh, '--method', 'ig'], 'expected treeshap or shapley'],
  [[fresh, '-o', fresh], 'is the file that is read'],
  [['-o', at('why.png')], 'unknown format of --output'],
])('rejects wrong usage in one line (%#)', slow, async (args, text) => {
  const { exitCode, stderr } = await tutti('explain', run, ...args)
  expect({ exitCode, lines: stderr.trimEnd().split('\n') }).toEqual({ exitCode: 2, lines: [expect.stringContaining(text)] })
})

it('needs other rows if the sample has been deleted', slow, async () => {
  rmSync(join(run, 'background.json'))
  expect((await tutti('explain', run, fresh)).stderr).toContain('add --background')
  expect((await tutti('explain', run, people)).stderr).toContain('compared with 100 rows of people.csv')
  const [first] = (await explained(run, fresh, '--background', fresh)).explanations
  expect(first).toMatchObject({ base: 0.5, prediction: 1 })
})

it('explains a network of tutti run, also on workers', slow, async () => {
  await tutti('run', '--data', people, '--target', 'left', '--steps', '30', '--out', at('network'))
  expect(existsSync(at('network/background.json'))).toBe(true)
  const alone = await explained(at('network'), fresh)
  expect(alone.method).toBe('ig')
  for (const { gap } of alone.explanations) expect(Math.abs(gap!)).toBeLessThan(0.01)
  expect(await explained(at('network'), fresh, '--workers', '2')).toEqual(alone)
})

it('compares an image with a black one, and draws its pixels', slow, async () => {
  const model = nn.model('tiny', { image: [1, 2, 2] }, ({ image }) => nn.dense(nn.flatten(image), 1, { name: 'out' }))
  new TrainedModel(model, { 'out.weight': Float32Array.of(1, 2, 3, 4), 'out.bias': Float32Array.of(5) }).save(at('tiny.onnx'))
  writeFileSync(at('image.csv'), '1,0,0.5,0\n')
  expect((await tutti('explain', at('tiny.onnx'), at('image.csv'))).stdout).toMatch(
    /5\.00 on average, and 7\.50.*pixel x 0, y 1 +0\.5 +\+1\.50/s,
  )
  await tutti('explain', at('tiny.onnx'), at('image.csv'), '-o', at('image.svg'))
  expect(readFileSync(at('image.svg'), 'utf8').match(/fill="#0072b2" opacity/g)).toHaveLength(2)
  expect(readdirSync(dir).filter((name) => name.endsWith('.tmp'))).toEqual([])
})
