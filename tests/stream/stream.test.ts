/** The function `stream` with every kind of source except a queue. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable, Writable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { readRun, stream, type StreamEvent, StreamModel, type StreamPrediction, type StreamSpec } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { slow, slowExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { header, linesOf, rowsOf } from './rows.ts'

const folder = tempFolder('stream')
const rows = rowsOf(3000, 2000)
const text = header + linesOf(rows)

async function collect(spec: StreamSpec) {
  const predictions: StreamPrediction[] = []
  const events: StreamEvent[] = []
  const onPrediction = (prediction: StreamPrediction): unknown => {
    predictions.push(prediction)
    return spec.onPrediction?.(prediction)
  }
  const run = await stream({ ...spec, onPrediction, onEvent: (event) => events.push(event) })
  return { run, predictions, events }
}

function fileOf(name: string, content: string | Uint8Array): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

const whole = await collect({ source: rows, onDrift: 'reset' })

describe('stream', () => {
  it('predicts each row before it learns from it, and reports drift with its row', () => {
    const { run, predictions, events } = whole
    expect(predictions.map(({ row }) => row)).toEqual(rows.map((_, row) => row + 1))
    expect(predictions[0]).toEqual({ row: 1, class: null, probability: null })
    const right = predictions.map((prediction, row) => prediction.class === rows[row]!.y)
    expect(run).toMatchObject({ rows: 3000, badRows: 0, drifts: 1, endedBy: 'source', score: right.filter(Boolean).length / 3000 })
    expect(run.windowScore).toBe(right.slice(2000).filter(Boolean).length / 1000)
    // The old model is wrong after the drift, until the reset at the next multiple of 250 rows.
    expect(right.slice(2000, 2020).filter(Boolean).length).toBeLessThan(5)
    expect(right.slice(2500).filter(Boolean).length).toBeGreaterThan(460)
    const drifts = events.filter((event) => event.type === 'drift')
    expect(drifts.map(({ row, action }) => [row > 2000 && row <= 2064, action])).toEqual([[true, 'reset']])
  })

  it.each([
    ['a file', () => ({ source: fileOf('rows.csv', `\uFEFF${text}`) })],
    ['a gzip file of JSON Lines', () => ({ source: fileOf('rows.gz', gzipSync(rows.map((row) => JSON.stringify(row)).join('\n'))) })],
    ['arrays', () => ({ source: rows.map((row) => Object.values(row)) })],
    ['lines', () => ({ source: text.split('\n') })],
    ['a Node stream of gzip', () => ({ source: Readable.from([gzipSync(text)], { objectMode: false }) })],
    ['a Node stream of cut text', () => ({ source: Readable.from(text.match(/.{1,999}/gs)!, { objectMode: false }).setEncoding('utf8') })],
  ])('gives the same predictions for %s', slowExcept(0), async (_, spec) => {
    expect((await collect({ ...spec(), onDrift: 'reset' })).predictions).toEqual(whole.predictions)
  })

  it('predicts a row at once, so a source can wait for it, and learns the same', async () => {
    let arrived = (): void => {}
    async function* patient(): AsyncGenerator<object> {
      for (const row of rows.slice(0, 40)) {
        const predicted = new Promise<void>((resolve) => (arrived = resolve))
        yield row
        await predicted
      }
    }
    expect((await collect({ source: patient(), onPrediction: () => arrived() })).predictions).toEqual(whole.predictions.slice(0, 40))
  })

  it('reads only a few batches ahead of the predictions, and ends the source', async () => {
    let [read, ahead, hasEnded] = [0, 0, false]
    function* endless(): Generator<object> {
      try {
        for (;;) yield rows[read++ % 2000]!
      } finally {
        hasEnded = true
      }
    }
    const onPrediction = ({ row }: StreamPrediction) => {
      ahead = Math.max(ahead, read - row)
      return row % 4000 === 0 ? new Promise((resolve) => setImmediate(resolve)) : undefined
    }
    const { endedBy } = await stream({ source: endless(), rows: 30_000, onPrediction })
    expect({ endedBy, read, hasEnded }).toEqual({ endedBy: 'rows', read: 30_000, hasEnded: true })
    expect(ahead).toBeLessThanOrEqual(2 * 4096)
  })

  it('stops although its reader takes no more predictions', slow, async () => {
    const stop = new AbortController()
    const output = new Writable({ write: () => stop.abort() })
    expect(await stream({ source: rows, output, signal: stop.signal })).toMatchObject({ endedBy: 'signal' })
  })

  it('only predicts rows without a target, and so does the saved model', slow, async () => {
    const unlabelled = [
      { a: 1, b: 2, colour: 'red' },
      { a: 9, colour: 'violet' },
    ]
    const out = join(folder, 'unlabelled')
    const { run, predictions } = await collect({ source: [...rows, ...unlabelled], onDrift: 'reset', out })
    expect(run.model.state).toEqual(whole.run.model.state)
    expect(StreamModel.load(out).predict(unlabelled)).toEqual(predictions.slice(-2).map(({ row: _, ...prediction }) => prediction))
  })

  it.each(['virtual', 'threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const)(
    'learns a late class on %s, as one worker does',
    slowExcept(0),
    async (fabric) => {
      const source = rows.slice(0, 2000).map((row, at) => (at > 1100 && row.colour === 'blue' ? { ...row, y: 'late' } : row))
      const spec = { source, systemOptions: { batchRows: 15 } }
      const [one, many] = [await collect(spec), await collect({ ...spec, fabric, workers: fabric === 'virtual' ? 7 : 2 })]
      expect(many.predictions.map((each) => each.class)).toEqual(one.predictions.map((each) => each.class))
      expect(many.run.model.classes).toHaveLength(3)
      expect(many.run.model.predict([{ a: 5, b: 5, colour: 'blue' }])).toMatchObject([{ class: 'late' }])
    },
  )

  it('chooses the system from the target', slow, async () => {
    const priced = rows.map(({ a, colour }) => ({ a, colour, price: 1e6 + 1e4 * a + (colour === 'red' ? 5e4 : 0) }))
    const values = await collect({ source: priced })
    expect(values.run.score).toBeGreaterThan(0.95)
    expect(values.run.model.predict([{ a: 2, colour: 'red' }])[0]?.value).toBeCloseTo(1.07e6, -4)
    const clusters = await collect({ source: rows.map(({ colour }) => ({ colour })), target: 'none', systemOptions: { k: 3 } })
    expect(new Set(clusters.predictions.slice(100).map(({ cluster }, at) => `${cluster} ${rows[100 + at]!.colour}`)).size).toBe(3)
  })

  it('keeps its history and its vocabulary short', slow, async () => {
    let arrived = (): void => {}
    async function* stepByStep(): AsyncGenerator<object> {
      for (const [at, row] of rows.slice(0, 1100).entries()) {
        const predicted = new Promise<void>((resolve) => (arrived = resolve))
        yield { ...row, colour: `colour ${at}` }
        await predicted
      }
    }
    const out = join(folder, 'history')
    const run = await stream({ source: stepByStep(), out, maxCategories: 5, onPrediction: () => arrived() })
    const { metrics, summary } = readRun(out)
    expect(summary.steps).toBeGreaterThanOrEqual(1100)
    expect(metrics.length).toBeLessThanOrEqual(2000)
    expect([metrics[0]?.samples, metrics.at(-1)?.samples]).toEqual([1, 1100])
    expect(run.model.state['coef']?.shape).toEqual([1, 2 + 5])
  })
})

describe('resume', () => {
  it('continues a file at its position, with the same predictions', async () => {
    const [out, output] = [join(folder, 'parts'), join(folder, 'parts.jsonl')]
    await stream({ source: fileOf('parts.csv', text), onDrift: 'reset', rows: 2111, out, output })
    // A killed run leaves predictions that are newer than its checkpoint.
    appendFileSync(output, '{"type":"prediction","row":2112,')
    expect(await stream({ resume: out })).toMatchObject({ rows: 3000, drifts: 1, score: whole.run.score })
    const lines = readFileSync(output, 'utf8').trimEnd().split('\n')
    expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual(whole.predictions.map((each) => ({ type: 'prediction', ...each })))
    await expect(stream({ resume: out, target: 'a' })).rejects.toThrow(/target differs from the first part/)
  })

  it('follows a file until it is stopped, and later reads the rest of a half-written line', slow, async () => {
    const [source, out] = [fileOf('growing.csv', header + linesOf(rows.slice(0, 10))), join(folder, 'growing')]
    const stop = new AbortController()
    const later = linesOf(rows.slice(10, 30))
    const cut = linesOf(rows.slice(10, 20)).length + 3
    const onPrediction = ({ row }: StreamPrediction): void => {
      if (row === 10) appendFileSync(source, later.slice(0, cut))
      if (row === 20) stop.abort()
    }
    const first = await collect({ source, follow: true, out, signal: stop.signal, onPrediction })
    expect(first.run).toMatchObject({ rows: 20, endedBy: 'signal', summary: { status: 'interrupted' } })
    appendFileSync(source, later.slice(cut))
    const second = await collect({ resume: out, rows: 10 })
    expect([...first.predictions, ...second.predictions]).toEqual(whole.predictions.slice(0, 30))
  })

  it('fails if a new source has only bad rows', slow, async () => {
    const out = join(folder, 'unrelated')
    await stream({ source: fileOf('first.csv', text), out })
    await expect(stream({ source: fileOf('unrelated.csv', '1\n2\n'), resume: out, badRows: 'skip' })).rejects.toThrow(
      /every row of .*unrelated.csv is bad/,
    )
  })

  it('saves what it has learned before it throws the error of a source', slow, async () => {
    const out = join(folder, 'broken')
    function* broken(): Generator<object> {
      yield* rows.slice(0, 50)
      throw new Error('the sensor is gone')
    }
    await expect(stream({ source: broken(), out })).rejects.toThrow('the sensor is gone')
    expect((await collect({ source: rows.slice(50, 60), resume: out })).predictions).toEqual(whole.predictions.slice(50, 60))
  })

  it('continues after a lost worker', slow, async () => {
    const source = fileOf('long.csv', header + linesOf(rowsOf(20_000)))
    const [out, output, expected] = [join(folder, 'lost'), join(folder, 'lost.csv'), join(folder, 'not-lost.csv')]
    const how = { source, workers: 2, fabric: 'virtual' } as const
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 600 }] as const
    await expect(stream({ ...how, out, output, faults })).rejects.toMatchObject({ code: 'PEER_LOST' })
    await stream({ resume: out })
    await stream({ ...how, output: expected })
    expect(readFileSync(output, 'utf8')).toBe(readFileSync(expected, 'utf8'))
  })
})

it.each([
  [{}, /the source is missing/],
  [{ source: [] }, /has no rows/],
  [{ source: 'no-such.csv' }, /no such file/],
  [{ source: rows, target: 'why' }, /unknown column 'why'/],
  [{ source: rows, system: 'km-lloyd' }, /does not learn from streams — expected one of .*st-ogd/],
  [{ source: rows, system: 'st-ogd', target: 'none' }, /needs a target/],
  [{ source: rows, system: 'st-kmeans', task: 'classes' }, /cannot predict classes/],
  [{ source: rows, systemOptions: { prepare: false } }, /a value is missing/],
  [{ source: rows, task: 'values' }, /cannot be a target of values/],
  [{ source: rows, output: join(folder, 'rows.parquet') }, /predictions are written as text/],
  [{ source: rows, follow: true }, /only a file can be followed/],
  [{ source: rows, queue: 'orders' }, /queue needs a message broker/],
  [{ source: rows, label: 'y' }, /no option label .*did you mean target/],
  [{ source: fileOf('same.csv', text), output: join(folder, 'same.csv') }, /is the file that is read/],
])('rejects wrong options in one line, case %#', async (spec, message) => {
  await expect(stream(spec as StreamSpec)).rejects.toThrow(message)
})
