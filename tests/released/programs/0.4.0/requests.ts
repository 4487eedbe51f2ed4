/** Requests and commands written for 0.4.0. All paths are relative to the folder with the files of that release. */
import { readFileSync } from 'node:fs'
import type { Call } from '../../record-server.ts'

const get = (path: string): Call => ({ path })
const post = (body: unknown, path = '/predict'): Call => ({ path, body: JSON.stringify(body) })
const infer = (inputs: readonly object[], more = {}): Call => post({ inputs, ...more }, '/v2/models/model/infer')

/** One input of the Open Inference Protocol for each column. */
const inputsOf = (rows: readonly Record<string, unknown>[]): object[] =>
  Object.entries(rows[0]!).map(([name, first]) => ({
    name,
    shape: [rows.length, 1],
    datatype: typeof first === 'string' ? 'BYTES' : 'FP64',
    data: rows.map((row) => row[name]),
  }))

function binary(input: object, bytes: Buffer): Call {
  const head = Buffer.from(JSON.stringify({ inputs: [{ ...input, parameters: { binary_data_size: bytes.length } }] }))
  const headers = { 'inference-header-content-length': `${head.length}` }
  return { path: '/v2/models/model/infer', headers, body: Buffer.concat([head, bytes]) }
}

const described = { example: get('/'), metadata: get('/v2/models/model') }
const ofTable = (rows: readonly Record<string, unknown>[]) => ({ ...described, rows: post(rows), inputs: infer(inputsOf(rows)) })

export const orders = [
  { ordered: '2025-03-08', town: 'town-3', weight: 4.5 },
  { ordered: '2025-06-11', town: 'town-20', weight: null },
]
const customers = [
  { age: 59, region: 'south', plan: 'basic', monthly: 9.89, calls: 3 },
  { age: 23, region: 'north', plan: 'plus', monthly: 24.96, calls: 8 },
]
const sales = [
  { shop: 'north', day: '2025-03-26', units: 70 },
  { shop: 'south', day: '2025-03-26', units: 95 },
]
const observations = [
  [0, 0, -0.1, -0.5],
  [0, 0, 0.1, 0.5],
]
const texts = ['a quiet, moving film', 'dull and far too long']
const picture = readFileSync(new URL('../../../golden/pretrained/picture.png', import.meta.url))
const newTown = [{ ...orders[0], town: 'elsewhere' }]

/** The requests by name, for each list of arguments of `tutti serve`. */
export const requests: Readonly<Record<string, Readonly<Record<string, Call>>>> = {
  pipeline: {
    ...ofTable(orders),
    'one object': post(orders[0]),
    'a wrapped list': post({ instances: orders }),
    'lists of values': post(orders.map((row) => Object.values(row))),
    'an unused key': post([{ ...orders[0], id: 7 }]),
    'a new category': post(newTown),
    'a new category as an input': infer(inputsOf(newTown)),
    'an id and one output': infer(inputsOf(orders), { id: 'first', outputs: [{ name: 'probability' }] }),
    server: get('/v2'),
    live: get('/v2/health/live'),
    ready: get('/v2/health/ready'),
    'ready model': get('/v2/models/model/ready'),
    'metadata of a version': get('/v2/models/model/versions/1'),
    'ready version': get('/v2/models/model/versions/1/ready'),
    'inputs of a version': post({ inputs: inputsOf(orders) }, '/v2/models/model/versions/1/infer'),
    'no rows': post([]),
    'an empty row': post([{}]),
    'no JSON': { path: '/predict', body: '[{' },
    'an unknown output': infer(inputsOf(orders), { outputs: [{ name: 'other' }] }),
    'an unknown path': get('/other'),
    'a wrong method': get('/predict'),
    'a compressed body': { ...post(orders), headers: { 'content-encoding': 'gzip' } },
  },
  '../0.3.0/searched/model.onnx --top 2 --probability-of yes --name customers': {
    rows: post(customers),
    metadata: get('/v2/models/customers'),
    inputs: post({ inputs: inputsOf(customers) }, '/v2/models/customers/infer'),
  },
  'regressor.safetensors': ofTable(orders.map(({ weight: _, ...row }) => ({ ...row, late: 'no' }))),
  'forecaster --horizon 2 --level 0.9': { ...ofTable(sales), 'no rows': post([]) },
  '../0.3.0/stream': ofTable(customers),
  '../0.3.0/interrupted/fl-fedavg --values': {
    ...ofTable([{ a: 0.5, b: -0.25, c: 0 }]),
    'one input for all columns': infer([{ name: 'x', shape: [1, 3], datatype: 'FP32', data: [0.5, -0.25, 0] }]),
  },
  'policy.onnx': {
    ...described,
    rows: post(observations),
    'binary numbers': binary({ name: 'x', shape: [2, 4], datatype: 'FP32' }, Buffer.from(Float32Array.from(observations.flat()).buffer)),
  },
  '../0.3.0/fine-tuned': {
    ...ofTable(texts.map((text) => ({ text }))),
    texts: post(texts),
    'a binary text': binary({ name: 'text', shape: [1, 1], datatype: 'BYTES' }, Buffer.from('\x04\0\0\0dull')),
  },
  '../../golden/pretrained/gpt2 --tokens 3 --temperature 0': ofTable([{ text: 'a film' }]),
  '../../golden/pretrained/resnet': {
    ...described,
    base64: post([picture.toString('base64')]),
    file: { path: '/predict', body: picture, headers: { 'content-type': 'image/png' } },
  },
}

/** The commands whose standard output is recorded. */
export const commands: readonly string[] = [
  'predict pipeline new-orders.csv --keep town --probability-of yes',
  'predict pipeline new-orders.csv --json',
  'predict regressor.safetensors new-orders.csv --json',
  'evaluate pipeline orders.csv --json',
  'predict forecaster',
  'predict forecaster later-sales.csv --json',
  'evaluate forecaster later-sales.csv --json',
]
