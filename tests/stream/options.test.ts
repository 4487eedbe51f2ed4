/** Each option of `stream`, of its systems and of its estimators changes the result, or is rejected. */
import { mkdtempSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import { expect, it } from 'vitest'
import { HalfSpaceTrees, HoeffdingTreeClassifier, stream, type StreamSpec, systems } from '../../dist/index.js'
import { expectOptionsMatter, type OptionCase, type Options } from '../contracts/option-contract.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { rowsOf } from './rows.ts'

const folder = tempFolder('stream-options')
const rows = rowsOf(1200, 700).map((row) => ({ ...row, b: row.b ?? 5 }))
const lines = ['a,b,colour,y', ...rows.map((row) => Object.values(row).join())]
const casesOf = (values: Options): Record<string, OptionCase> =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, { value }]))
const linesWith = (cell: (row: number) => string) => ({
  source: ['x|y', ...rows.slice(0, 30).map(({ y }, at) => `${cell(1 + (at % 9))}|${y}`)],
})
const failing = (): never => {
  throw new Error('was called')
}

async function result(options: Options): Promise<unknown> {
  let text = ''
  const output = new Writable({
    write(chunk, _, done) {
      text += String(chunk)
      done()
    },
  })
  const { model, windowScore } = await stream({ source: lines, fabric: 'virtual', output, onEvent() {}, ...options })
  return [text, model.state, model.table.names, windowScore]
}

it('stream', slow, async () => {
  const earlier = join(folder, 'earlier')
  await result({ out: earlier })
  const newFolder = (): string => mkdtempSync(join(folder, 'run-'))
  const two = { workers: 2 }
  await expectOptionsMatter({
    result,
    cases: {
      ...casesOf({ source: lines.slice(0, 99), target: 'colour', task: 'clusters', keep: ['a'], maxCategories: 2, rows: 50 }),
      ...casesOf({ onDrift: 'reset', window: 10, output: join(folder, 'out.csv'), format: 'jsonl', ignore: ['a'], header: false }),
      ...casesOf({ categorical: ['a', 'colour'], missingValues: ['red'], columns: ['p', 'q', 'r', 's'], resume: earlier }),
      ...casesOf({ system: 'st-vfdt', systemOptions: { eta0: 0.01 }, workers: 2 }),
      exact: { value: true, with: { source: rows.map((row) => ({ id: '=A1', ...row })), keep: ['id'] } },
      numeric: { value: ['x'], with: linesWith((row) => (row < 4 ? `$${row}` : `${row}`)) },
      text: { value: ['colour'] },
      badRows: { value: 'skip', with: { source: [...lines, '1'] } },
      headerRow: { value: 2, with: { source: ['p,q,r,s', ...lines] } },
      dates: { value: 'day', with: linesWith((row) => `0${row}/02/2024`) },
      decimal: { value: ',', with: linesWith((row) => `${row}.500`) },
      delimiter: { value: ';', rejected: 'no column to learn from' },
      seed: { value: 2, with: { task: 'clusters' } },
      follow: { value: true, rejected: 'only a file can be followed' },
      query: { value: 'select 1', rejected: 'applies only to a database' },
      queue: { value: 'orders', rejected: 'needs a message broker' },
      onPrediction: { value: failing, rejected: 'was called' },
      onEvent: { value: failing, rejected: 'was called' },
      signal: { value: AbortSignal.abort(), rejected: 'aborted before the start' },
      out: { value: newFolder(), result: async (options) => (await stream({ source: lines, fabric: 'virtual', ...options })).dir },
      overwrite: {
        value: true,
        async result(options) {
          const out = newFolder()
          for (const each of [{}, options]) await result({ out, ...each })
          return readdirSync(out).filter((name) => !name.startsWith('events.'))
        },
      },
      checkpointEverySeconds: {
        value: 1e6,
        async result(options) {
          let count = 0
          const onEvent: StreamSpec['onEvent'] = ({ type }) => type === 'checkpoint' && count++
          await result({ source: rowsOf(13_000), out: newFolder(), onEvent, checkpointEverySeconds: 0, ...options })
          return count
        },
      },
      fabric: { value: 'threads', same: 'only says where the workers run' },
      reproducible: { value: true, with: two, same: 'only fixes the order of sums' },
      timeoutMs: { value: 100_000, same: 'only limits a wait' },
      network: { value: { latencyMs: 1 }, with: two, same: 'only changes the time' },
      faults: { value: [{ rank: 1, kind: 'crash', afterOperations: 5 }], with: two, rejected: /lost/ },
      threadsPerProcess: [
        { value: 2, with: { fabric: 'threads' }, rejected: /hybrid/ },
        { value: 1, with: two, same: 'only says which workers share a host' },
      ],
      hosts: { value: ['localhost:2'], rejected: /mpi/ },
      hostsFrom: { value: 'hosts.txt', rejected: /mpi/ },
      minWorkers: { value: 1, same: 'is only for hosts, as a warning says' },
      ports: { value: '50000-50100', same: 'is only for hosts, as a warning says' },
      kit: { value: false, same: 'is only for hosts, as a warning says' },
      trustedNetwork: { value: true, same: 'is only for hosts, as a warning says' },
      restarts: { value: 1, same: 'only matters after a loss' },
      mpirunArgs: { value: ['--quiet'], same: 'is only for mpirun, as a warning says' },
    },
  })
})

it('says which options have no effect', async () => {
  const notes: string[] = []
  const unused = {
    format: 'csv',
    exact: true,
    checkpointEverySeconds: 1,
    delimiter: ';',
    header: true,
    decimal: ',',
    columns: ['p'],
  } as const
  await stream({
    source: rows,
    target: 'y',
    fabric: 'virtual',
    ...unused,
    onEvent: (event) => 'message' in event && notes.push(event.message),
  })
  expect(notes.map((note) => note.split(' has no effect')[0])).toEqual(Object.keys(unused))
})

it.each<[string, Options]>([
  [
    'st-ogd',
    { loss: 'hinge', learningRate: 'constant', eta0: 0.1, powerT: 0.2, radius: 1, alpha: 0.1, fitIntercept: false, batchRows: 4, delay: 2 },
  ],
  ['st-kmeans', { k: 2, decay: 0.5, batchRows: 10 }],
])('%s', slow, (system, own) => {
  const source = rows.map((row, at) => ({ ...row, a: at === 100 ? 1e4 : row.a + (at > 700 ? 20 : 0) }))
  return expectOptionsMatter({
    result: (systemOptions) => result({ source, system, systemOptions }),
    names: Object.keys(systems[system]!.options),
    cases: {
      ...casesOf({ ...own, prepare: false, clip: false, window: 10, driftDelta: 0, onDrift: 'reset' }),
      blockRows: { value: 70, with: { onDrift: 'reset' } },
    },
  })
})

const steady = rowsOf(1500)
const x = steady.map(({ a, b, colour }) => [a, b ?? 5, colour.length])
const y = steady.map((row) => (row.colour === 'blue' ? 'blue' : row.y))
const how = { fabric: 'virtual', workers: 1 } as const

it.each(['fit', 'partialFit'])('HoeffdingTreeClassifier.%s', slow, (method) =>
  expectOptionsMatter({
    async result(options) {
      const model = new HoeffdingTreeClassifier({ gracePeriod: 50, delta: 0.01, ...options })
      await (method === 'fit' ? model.fit(x, y, how) : model.partialFit(x, y, { classes: ['blue', 'high', 'low'] }))
      return model.predictProba(x)
    },
    cases: {
      ...casesOf({ gracePeriod: 300, delta: 1e-9, tau: 0.9, splitCriterion: 'gini', leafPrediction: 'mc', maxDepth: 1, nSplits: 3 }),
      ...casesOf({ nominalAttributes: [2], minBranchFraction: 0.45, maxShareToSplit: 0.3, maxSize: 0.001 }),
      nbThreshold: { value: 1000, with: { leafPrediction: 'nb' } },
      binarySplit: { value: true, with: { nominalAttributes: [2] } },
    },
  }),
)

it.each(['fit', 'partialFit'])('HalfSpaceTrees.%s', slow, (method) =>
  expectOptionsMatter({
    async result(options) {
      const model = new HalfSpaceTrees(options)
      await (method === 'fit' ? model.fit(x, how) : model.partialFit(x))
      return model.decisionFunction(x)
    },
    cases: casesOf({
      nTrees: 3,
      height: 4,
      windowSize: 100,
      limits: { 0: [0, 10] },
      variant: 'paper',
      contamination: 0.2,
      seed: 2,
      randomState: 2,
    }),
  }),
)
