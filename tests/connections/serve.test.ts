import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { parquetWriteFile } from 'hyparquet-writer'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { tutti } from '../cli/run-command.ts'
import { picture, tinyModel } from '../pretrained/image-fixtures.ts'
import { fc } from '../property.ts'
import { slow, slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { installed } from './programs.ts'
import { serve } from '../cli/start-server.ts'

const home = tempFolder('serve')
const file = 'examples/customers.csv'
const [names, ...cells] = readFileSync(file, 'utf8')
  .trim()
  .split('\n')
  .map((line) => line.split(','))
const typed = (text: string) => (text === '' ? null : Number.isNaN(Number(text)) ? text : Number(text))
const rows = cells.map((row) => Object.fromEntries(row.map((text, at) => [names![at], typed(text)])))

async function made(name: string, ...args: string[]): Promise<string> {
  const { exitCode, stderr } = await tutti(...args, '--out', join(home, name))
  expect(exitCode, stderr).toBe(0)
  return join(home, name)
}

const predicted = async (...args: string[]) => JSON.parse((await tutti('predict', ...args, '--json')).stdout).predictions

function write(name: string, text: string): string {
  writeFileSync(join(home, name), text)
  return join(home, name)
}

describe('a served pipeline', () => {
  let [model, server] = [] as unknown as [string, Awaited<ReturnType<typeof serve>>]
  beforeAll(async () => {
    model = await made('logistic', 'fit', file, '--estimator', 'logistic-regression')
    server = await serve(model)
  })
  afterAll(() => void server.child.kill('SIGKILL'))

  it('begins its errors with its own name', async () => {
    expect((await tutti('serve', model, '--port', '0', '--top', '9')).stderr).toContain('tutti: serve: --top is larger')
    expect((await tutti('serve', model, '--port', '0', '--tokens', '9')).stderr).toContain('tutti: serve: --tokens does not apply')
  })

  it('answers as tutti predict does, for many rows and for each one alone', async () => {
    const expected = await predicted(model, file)
    expect(server.url).toContain('//127.0.0.1:')
    expect(await server.post(rows)).toMatchObject({ status: 200, rows: 1200, predictions: expected, notes: [] })
    expect((await server.post({ instances: rows })).predictions).toEqual(expected)
    const alone = await Promise.all(rows.slice(0, 40).map((row) => server.post(row)))
    expect(alone.flatMap(({ predictions }) => predictions)).toEqual(expected.slice(0, 40))
  })

  it('accepts what clients and probes add', async () => {
    const { predictions } = await server.post(rows[0])
    expect(await server.post({ instances: [rows[0]], parameters: {} })).toMatchObject({ predictions, notes: [] })
    expect((await server.post({ parameters: { top: 2 }, instances: [rows[0]] })).notes).toEqual([expect.stringContaining('no effect')])
    expect((await fetch(`${server.url}/v2/health/ready?x=1`)).status).toBe(200)
    expect((await server.post(rows[0], '/predict?top=2')).status).toBe(400)
  })

  it('names new categories, and has an example that works', async () => {
    expect((await server.post([{ ...rows[0], region: 'moon' }])).notes).toEqual([
      expect.stringContaining("region has the new category 'moon'"),
    ])
    const { example } = (await (await fetch(server.url)).json()) as { example: unknown }
    expect((await server.post(example)).status).toBe(200)
  })

  it.each<[string, unknown, number, RegExp, string?]>([
    ['too many rows', Array(100_001).fill(0), 400, /too many rows/],
    ['no rows', [], 400, /no rows/],
    ['broken JSON', '[{', 400, /expected JSON/],
    ['deep nesting', '['.repeat(1e5) + ']'.repeat(1e5), 400, /row 0|body/],
    ['a large body', Buffer.alloc(2 ** 24 + 1, 32), 413, /at most 16/],
    ['an unknown path', [], 404, /unknown path/, '/v2/models/other/infer'],
    ['a wrong method', [], 405, /expected GET/, '/v2/health/live'],
    ['a wrong shape', { inputs: [{ name: 'age', shape: [1e4, 1e5], data: [1] }] }, 400, /does not fit its shape/, '/v2/models/model/infer'],
  ])('refuses %s in one line', async (_name, body, status, line, path) => {
    expect(await server.post(body, path)).toEqual({ status, error: expect.stringMatching(line) })
  })

  it('answers any JSON with 200 or 400, and then as before', slow, async () => {
    const before = await server.post(rows[0])
    const input = fc.record({ name: fc.constantFrom(...names!), shape: fc.array(fc.nat(2)), datatype: fc.string(), data: fc.jsonValue() })
    await fc.assert(
      fc.property(fc.constantFrom(...names!), fc.jsonValue(), fc.array(input), async (name, value, inputs) => {
        const bodies = [JSON.stringify(value), [{ ...rows[0], [name]: value }], { inputs }, { inputs: [value], outputs: value }]
        const answers = await Promise.all(bodies.map((body, at) => server.post(body, at < 2 ? '/predict' : '/v2/models/model/infer')))
        for (const { status } of answers) expect([200, 400]).toContain(status)
      }),
      { numRuns: 200 },
    )
    expect(await server.post(rows[0])).toEqual(before)
  })

  const python = installed('clients/bin/python')
  it.skipIf(!python)('answers tritonclient in both of its modes', slow, async () => {
    const { stdout } = await promisify(execFile)(python!, ['tests/connections/triton-client.py', new URL(server.url).host, file])
    const expected = await predicted(model, file)
    expect(JSON.parse(stdout)).toEqual([expected, expected])
  })

  it('refuses a port that is in use, and a flag of another kind of model', async () => {
    expect((await tutti('serve', model, '--port', new URL(server.url).port)).stderr).toContain('EADDRINUSE (choose another --port)')
    expect((await tutti('serve', model, '--horizon', '3')).stderr).toContain('--horizon does not apply')
  })

  it('finishes an open request after SIGTERM', async () => {
    const open = request(`${server.url}/predict`, { method: 'POST', headers: { expect: '100-continue' } })
    await once(open, 'continue')
    const ended = once(server.child, 'exit')
    server.child.kill('SIGTERM')
    await expect.poll(() => fetch(server.url).catch(() => 'closed'), { timeout: 20_000 }).toBe('closed')
    const [response] = await once(open.end(JSON.stringify(rows[0])), 'response')
    expect([await json(response), await ended]).toMatchObject([{ rows: 1 }, [0, null]])
  })
})

describe('every kind of model answers as tutti predict does', slow, () => {
  async function expectSame(model: string, body: unknown, input: string[], flags: string[] = []) {
    const server = await serve(model, ...flags)
    onTestFinished(() => void server.child.kill())
    const expected = (await predicted(model, ...input, ...flags)).map(({ kept: _, ...answer }: { kept: unknown }) => answer)
    expect(await server.post(body)).toMatchObject({ status: 200, predictions: expected })
    return { ...server, expected }
  }

  it.each([
    ['network', ['run', '--data', file, '--steps', '20'], ['--top', '2', '--probability-of', 'no', '--batch-size', '16']],
    ['search', ['fit', file, '--trials', '2', '--estimator', 'logistic-regression,hist-gradient-boosting'], []],
    ['regression', ['fit', file, '--target', 'monthly', '--estimator', 'ridge'], []],
    ['clusters', ['fit', file, '--estimator', 'k-means'], []],
    ['stream', ['stream', file], []],
  ])('%s', slowSample(0), async (name, args, flags) => void (await expectSame(await made(name, ...args), rows, [file], flags)))

  it('an ONNX file of an estimator', async () => {
    await made('exported', 'fit', file, '--estimator', 'decision-tree', '--save', join(home, 'tree.onnx'))
    await expectSame(join(home, 'tree.onnx'), rows, [file])
  })

  it('a table with dates, booleans, codes and amounts', async () => {
    const records = Array.from({ length: 200 }, (_, n) => ({
      ...{ day: `2026-0${1 + (n % 9)}-1${n % 7}`, isNew: n % 3 === 0, code: ['007', '12', 'A'][n % 5] ?? '12' },
      ...{ price: `$${n % 11}.50`, y: (n % 9) + (n % 3) + (n % 5) + 0.5 },
    }))
    const table = write('odd.csv', [Object.keys(records[0]!), ...records.map((row) => Object.values(row))].join('\n'))
    await expectSame(await made('odd', 'fit', table, '--estimator', 'ridge', '--task', 'values', '--numeric', 'price'), records, [table])
  })

  it('texts that their source has declared', async () => {
    const [codes, table] = [['NA', null, '007', '7', '1.1', '1.10'], join(home, 'codes.parquet')]
    const values = codes.map((_, at) => at + 0.5)
    const columnData = Object.entries({ code: codes, y: values }).map(([name, own]) => ({ name, data: Array(20).fill(own).flat() }))
    parquetWriteFile({ filename: table, columnData })
    const model = await made('codes', 'fit', table, '--estimator', 'decision-tree', '--task', 'values')
    const records = codes.map((code) => ({ code }))
    const { post } = await expectSame(model, records, [write('codes.json', JSON.stringify(records))])
    const inputs = [{ name: 'code', shape: [codes.length, 1], datatype: 'BYTES', data: codes }]
    expect(await post({ inputs }, '/v2/models/model/infer')).toMatchObject({ outputs: [{ data: values }] })
  })

  it('categories that look like numbers', async () => {
    const ids = ['7310582946120733401', '7310582946120733402']
    const table = write('sizes.csv', `size,y\n${`1.0,1.5\n0.1,7.5\nXL,4.5\n${ids[0]},20\n${ids[1]},30\n`.repeat(30)}`)
    const model = await made('sizes', 'fit', table, '--estimator', 'decision-tree', '--task', 'values', '--categorical', 'size')
    const { post } = await expectSame(model, [{ size: 1 }], [write('size.csv', 'size\n1.0\n')])
    expect((await post(`[{"size":${ids[0]}},{"size":${ids[1]}}]`)).predictions).toEqual([{ values: [20] }, { values: [30] }])
    const infer = '/v2/models/model/infer'
    const ofIds = await post(`{"id":"a","inputs":[{"name":"size","shape":[2,1],"datatype":"INT64","data":[${ids.join()}]}]}`, infer)
    expect(ofIds).toMatchObject({ id: 'a', outputs: [{ data: [20, 30] }] })
    for (const [datatype, { buffer }] of Object.entries({ FP32: Float32Array.of(0.1, 1), FP16: Uint16Array.of(0x2e66, 0x3c00) })) {
      const head = JSON.stringify({
        inputs: [{ name: 'size', shape: [2, 1], datatype, parameters: { binary_data_size: buffer.byteLength } }],
      })
      const body = Buffer.concat([Buffer.from(head), Buffer.from(buffer)])
      const answer = await post(body, infer, { 'inference-header-content-length': `${head.length}` })
      expect(answer).toMatchObject({ id: expect.any(String), outputs: [{ data: [7.5, 1.5] }] })
    }
  })

  it('a policy', async () => {
    const model = await made('policy', 'run', '--environment', 'cart-pole', '--system', 'rl-ppo', '--steps', '1')
    const { post, expected } = await expectSame(model, [[0, 0, 0.1, 0.5]], [write('pole.csv', '0,0,0.1,0.5\n')])
    const { outputs } = await post(
      { inputs: [{ name: 'x', shape: [1, 4], datatype: 'FP32', data: [0, 0, 0.1, 0.5] }] },
      '/v2/models/model/infer',
    )
    expect(outputs[0]).toMatchObject({ name: 'class', shape: [1, 1], data: [expected[0].classes[0].class] })
  })

  it('a forecast, also after newer rows', async () => {
    const days = Array.from({ length: 100 }, (_, n) => ({
      day: new Date(Date.UTC(2026, 0, 1 + n)).toISOString().slice(0, 10),
      units: n % 7,
    }))
    const table = (name: string, some: typeof days) => write(name, ['day,units', ...some.map((row) => Object.values(row))].join('\n'))
    const model = await made('forecast', 'fit', table('days.csv', days.slice(0, 90)), '--time', 'day', '--horizon', '3', '--trials', '1')
    const { post } = await expectSame(model, days.slice(90), [table('newer.csv', days.slice(90))])
    expect((await post([])).predictions).toEqual(await predicted(model))
  })

  it('a forecast with the future values of a known column', async () => {
    const days = Array.from({ length: 32 }, (_, day) => ({ day, price: day % 3, units: day < 30 ? 9.5 - (day % 3) : null }))
    const table = write('priced.csv', ['day,price,units', ...days.map((row) => Object.values(row))].join('\n'))
    const model = await made('priced', 'fit', table, '--time', 'day', '--horizon', '2', '--known', 'price', '--trials', '1')
    await expectSame(model, days.slice(30), [table])
  })

  it.each(['bert', 'distilbert', 'gpt2'])('the text model %s', slowSample(0), async (name) => {
    await expectSame(tinyModel(name), [{ text: 'a good film' }], ['--input', 'a good film'], name === 'gpt2' ? ['--tokens', '3'] : [])
  })

  it('a model for images, which never opens a file that a request names', async () => {
    const { post, expected } = await expectSame(tinyModel('resnet'), [readFileSync(picture, 'base64')], [picture])
    expect((await post(readFileSync(picture), '/predict', { 'content-type': 'image/png' })).predictions).toEqual(expected)
    expect((await post([picture])).status).toBe(400)
  })
})
