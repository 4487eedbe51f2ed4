/** What tutti saves has no rows, names or secrets. Each kind of run gets planted values, and all its files are searched for them. */
import { once } from 'node:events'
import { chmodSync, globSync, mkdtempDisposableSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { resolve } from 'node:path'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  autofit,
  data,
  GaussianNB,
  GridSearchCV,
  load,
  LogisticRegression,
  Pipeline,
  type TrainedModel,
  VotingClassifier,
} from '../../dist/index.js'
import { serve } from '../cli/start-server.ts'
import { tutti } from '../cli/run-command.ts'
import { slow, slowExcept } from '../slow.ts'
import { workingFolder } from '../working-folder.ts'
import { filesIn, leaksIn, plant, plantedIn } from './planted.ts'

const pretrained = resolve('tests/golden/pretrained')
workingFolder('private-rows')
beforeAll(plant)

async function succeeds(line: string) {
  const { exitCode, stdout, stderr } = await tutti(...line.split(' '))
  expect(exitCode, stderr).toBe(0)
  return stdout + stderr
}

const openFiles = (dir: string) => [dir, ...filesIn(dir)].filter((path) => statSync(path).mode & 0o077)
const visits = 'visits.csv --target ill'
const classes = 'contains the names of the classes'

describe('the folder of a run', () => {
  it.each([
    ['linear', `fit ${visits} --estimator logistic-regression`, classes],
    ['network', `run --data ${visits} --steps 2`, classes],
    ['boosting', `fit ${visits} --estimator hist-gradient-boosting --set max-iter=5`, classes],
    ['shares', `fit ${visits} --estimator multinomial-nb`, classes],
    ['search', `fit ${visits} --trials 7 --workers 1`, classes],
    ['values', 'fit visits.csv --target cost --estimator extra-trees,ridge --trials 2 --workers 1', ''],
    ['clusters', 'fit visits.csv --ignore ill --estimator k-means', ''],
    ['embedded', `fit notes.csv --target ill --embed ${pretrained}/bert --estimator logistic-regression`, classes],
    ['ranking', 'fit hits.csv --target grade --task ranking --within query --estimator ridge', ''],
  ])('%s has nothing private, and explains', slowExcept(0, 1), async (out, line, said) => {
    expect(await succeeds(`${line} --out ${out}`)).toContain(said)
    expect(leaksIn(out)).toEqual({})
    expect(openFiles(out)).toEqual([])
    if (out !== 'clusters') await succeeds(`explain ${out} ${line.match(/\w+\.csv/)![0]} --rows 2 --json`)
  })

  it.each([
    ['forecast', 'fit sales.csv --target units --time day --horizon 3 --by shop --estimator ridge', 'the history of the series'],
    ['links', 'fit edges.csv --task links --estimator logistic-regression', 'contains the nodes and the edges'],
    ['nodes', 'run --data nodes.csv --edges edges.csv --target club --steps 2', classes],
    ['encoder', `run --model ${pretrained}/bert --data notes.csv --target ill --steps 2`, classes],
    ['chat', `run --model ${pretrained}/llama --data chats.jsonl --no-template --adapt 2 --steps 2`, ''],
    ['translator', 'run --data pairs.csv --text en --target de --task text --steps 2', ''],
    ['speech', 'run --data words/list.csv --target sentence --task text --steps 2', ''],
    ['boxes', 'run --data photos/annotations.json --steps 2', ''],
    ['comparison', `compare --data ${visits} --model mlp:4 --systems bsp,gbt-hist --fabrics virtual --workers 2 --steps 4 --repeat 1`, ''],
  ])('%s has nothing private', slow, async (out, line, said) => {
    expect(await succeeds(`${line} --out ${out}`)).toContain(said)
    expect(leaksIn(out)).toEqual({})
    expect(openFiles(out)).toEqual([])
  })

  it('of a stream has no text of one person, and its model no number of one row', async () => {
    expect(await succeeds(`stream ${visits} --out stream`)).toContain(classes)
    expect(plantedIn(readFileSync('stream/model.safetensors'))).toEqual([])
    // To resume exactly, the checkpoint needs the extremes of each column.
    expect(
      Object.values(leaksIn('stream'))
        .flat()
        .filter((value) => Number.isNaN(Number(value))),
    ).toEqual([])
    expect(openFiles('stream')).toEqual([])
  })

  it('gives the server an example without private values', slow, async () => {
    await succeeds(`fit ${visits} --estimator gaussian-nb --out served`)
    const { child, url } = await serve('served')
    using _ = child
    expect(plantedIn(Buffer.from(await (await fetch(url)).bytes()))).toEqual([])
  })

  it('says so if the user asks for a model of rows', async () => {
    expect(await succeeds(`fit ${visits} --estimator k-neighbors --out neighbours`)).toContain('contains training rows')
  })

  it('is as private as the table in a script too, and other files keep their permissions', async () => {
    const usual = process.umask(0o022)
    await autofit(await data.readFile('visits.csv', { target: 'ill' }), { estimator: 'gaussian-nb', out: 'script' })
    expect(openFiles('script')).toEqual([])
    // The temporary folder of the tests is private itself.
    using open = mkdtempDisposableSync('/tmp/tutti-open-')
    chmodSync(open.path, 0o755)
    writeFileSync(`${open.path}/hits.csv`, readFileSync('hits.csv'))
    await succeeds(`fit ${open.path}/hits.csv --target price --estimator ridge --out open`)
    expect(statSync('open/model.safetensors').mode & 0o777).toBe(0o644)
    expect(process.umask(usual)).toBe(0o022)
  })

  it('has no secret of a link, and resumes with that link', slow, async () => {
    await using server = createServer((_, response) => response.end(readFileSync('notes.csv'))).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const link = `http://127.0.0.1:${(server.address() as { port: number }).port}/s/qzplanted/notes.csv?k=qzplanted`
    await succeeds(`fit ${link} --target ill --estimator logistic-regression --out linked-fit`)
    await succeeds(`run --data ${link} --target ill --model mlp:4 --steps 2 --out linked-run`)
    await succeeds(`stream ${link} --target ill --out linked-stream`)
    expect((await tutti('run', '--resume', 'linked-run', '--steps', '4')).stderr).toContain('give the whole link again')
    await succeeds(`run --resume linked-run --steps 4 --data ${link}`)
    for (const dir of globSync('linked-*')) expect(leaksIn(dir)).toEqual({})
  })
})

it('a report of tutti evaluate shows rows only on request', slow, async () => {
  await succeeds('fit hits.csv --target grade --task ranking --within query --estimator ridge --out scored')
  await succeeds('evaluate scored hits.csv --out plain-report')
  await succeeds('evaluate scored hits.csv --out full-report --save-rows')
  expect(leaksIn('plain-report')).toEqual({})
  expect(Object.keys(leaksIn('full-report'))).toEqual(['full-report/report.html'])
})

it.each([
  ['fit', `fit ${visits} --estimator logistic-regression --set max-iter=3`],
  ['run', `run --data ${visits} --steps 3`],
])('with differential privacy, only the noisy updates of tutti %s depend on the clients', slow, async (name, line) => {
  // The tables differ in one training row.
  writeFileSync('other.csv', readFileSync('visits.csv', 'utf8').replace(/(?<=\.2@example\.org,[^,]*,)\d+/, '99'))
  const described = async (table: string) => {
    const out = `private-${name}-${table}`
    const set = name === 'fit' ? '--system-set' : '--set'
    const flags = `--system fl-dp ${set} clients=100 ${set} epsilon=4 --out ${out}`
    expect(await succeeds(`${line.replace('visits', table)} ${flags}`)).not.toContain('again')
    await using model = await load(out)
    const preparation = model instanceof Pipeline ? model.steps_[0] : (model as TrainedModel).table.preparation
    const files = ['profile.json', 'background.json'].map((file) => readFileSync(`${out}/${file}`, 'utf8'))
    return [JSON.stringify(preparation), ...files.map((text) => text.replaceAll(`${table}.csv`, ''))]
  }
  expect(await described('other')).toEqual(await described('visits'))
})

const pipeline = (last = new LogisticRegression()) => new Pipeline(['auto', last])
const vote = () =>
  new VotingClassifier({
    voting: 'soft',
    estimators: [
      ['line', pipeline()],
      ['bayes', pipeline(new GaussianNB() as never)],
    ],
  })

it.each([
  ['pipeline', pipeline],
  ['vote', vote],
  ['grid', () => new GridSearchCV({ estimator: pipeline(), paramGrid: { C: [1, 2] }, cv: 2 })],
])('a saved %s has nothing private', async (name, make) => {
  const rows = await data.readFile('visits.csv', { target: 'ill' })
  const model = await make().fit(rows, { fabric: 'virtual' })
  model.save(`${name}.safetensors`)
  expect(plantedIn(readFileSync(`${name}.safetensors`))).toEqual([])
  expect(await (await load(`${name}.safetensors`)).predictRows(rows)).toEqual(await model.predictRows(rows))
})

it('an ensemble whose members hide categories gives the same answers as ONNX', slow, async () => {
  const rows = await data.readFile('visits.csv', { target: 'ill', ignore: ['note'] })
  const model = await vote().fit(rows, { fabric: 'virtual' })
  model.save('vote.onnx')
  expect(plantedIn(readFileSync('vote.onnx'))).toEqual([])
  await using exported = await load('vote.onnx')
  const expected = (await model.predictRows(rows)).map(({ probability }) => expect.closeTo(probability!, 4))
  expect((await exported.predictRows(rows)).map(({ probability }) => probability)).toEqual(expected)
})

it('stops if all columns name persons', async () => {
  const rows = Array.from({ length: 60 }, (_, row) => ({ patient: `p${row % 20}`, ill: row % 2 ? 'yes' : 'no' }))
  await expect(pipeline().fit(data.fromRecords(rows, { target: 'ill' }))).rejects.toThrow(/patient names persons.*categorical/)
})

describe('the persons of a table', () => {
  const savedText = async (rows: object[], options = {}) => {
    const { model } = await autofit(data.fromRecords(rows, { target: 'y' }), {
      estimator: 'ridge',
      out: 'persons',
      overwrite: true,
      ...options,
    })
    return {
      model,
      text: filesIn('persons')
        .map((file) => readFileSync(file, 'latin1'))
        .join(),
    }
  }
  const returning = (length: number, column: string) =>
    Array.from({ length }, (_, row) => ({
      [column]: `qzplanted${row % (length / 5)}x`,
      diagnosis: row % (length / 5) === 3 ? 'qzplanteditis' : ['flu', 'cold'][row % 2],
      age: row % 47,
      y: (row % 47) + 0.5,
    }))

  it.each([
    ['name', 300, {}],
    ['IBAN', 300, {}],
    ['case', 300, { split: 'by:case' }],
    ['patient_id', 60_000, {}],
  ])('stay hidden in the column %s of %i rows', slowExcept(0, 2), async (column, length, options) => {
    expect((await savedText(returning(length, column), options)).text).not.toMatch(/qzplanted\w/)
  })

  it('stay hidden in a table on the disk', slow, async () => {
    const rows = returning(60_000, 'patient_id')
    writeFileSync('large.csv', [Object.keys(rows[0]), ...rows.map(Object.values)].join('\n'))
    vi.stubEnv('TUTTI_SCRATCH_ABOVE', '100000')
    onTestFinished(() => void vi.unstubAllEnvs())
    for (const flags of ['--out large', '--split by:patient_id --out large-groups'])
      await succeeds(`fit large.csv --estimator ridge ${flags}`)
    expect({ ...leaksIn('large'), ...leaksIn('large-groups') }).toEqual({})
  })

  it('hide neither amounts, nor the categories of others beside one frequent customer', async () => {
    const rows = Array.from({ length: 1000 }, (_, row) => {
      const [city, amount] = [row < 60 ? 20 : row % 20, (row * 7) % 31]
      return { customer: row < 60 ? 'c' : `c${row % 301}`, city: `city${city}`, revenue_per_customer: amount, y: 10.5 * city + 5 * amount }
    })
    const { model, text } = await savedText(rows)
    expect(text).not.toContain('city20')
    expect(model.score(data.fromRecords(rows, { target: 'y' }))).toBeGreaterThan(0.95)
  })

  it('stay hidden in a table that has each row twice', async () => {
    const rows = Array.from({ length: 400 }, (_, row) => ({ code: `qzplanted${row % 200}x`, age: row % 40, y: (row % 40) + 0.5 }))
    expect((await savedText(rows)).text).not.toMatch(/qzplanted\d/)
  })
})
