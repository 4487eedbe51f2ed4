/** However a stream is interrupted, each row gets exactly one prediction: the same as without the interruption. queue.slow.test.ts covers queues. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable, Writable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { rng } from '../../dist/base/rng.js'
import { stream, type StreamEvent, type StreamPrediction, type StreamSpec } from '../../dist/index.js'
import { releaseUnless, slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { header, linesOf, rowsOf } from './rows.ts'

const folder = tempFolder('stream-interruptions')
const how = { target: 'y', fabric: 'virtual' } as const
const rows = rowsOf(12_000)
const jsonLines = rows.map((row) => `${JSON.stringify(row)}\n`)
const textOf = ({ row, class: name, probability }: StreamPrediction): string => `${row} ${name} ${probability}`
const textsIn = (lines: string): string[] => lines.split('\n').flatMap((line) => (line ? [textOf(JSON.parse(line))] : []))
const expected: string[] = []
const wholeFile = join(folder, 'whole.csv')
const whole = await stream({ ...how, source: rows, output: wholeFile, onPrediction: (each) => expected.push(textOf(each)) })
const expectedCsv = readFileSync(wholeFile, 'utf8')

function fileOf(name: string, content: string | Uint8Array): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

/** An iterator without `return`, like a cursor: the next run gets only the items that the last one has not taken. */
function cursorOf<T>(items: readonly T[]): Iterable<T> {
  const iterator = items.values()
  return { [Symbol.iterator]: () => iterator }
}

function waitingCursorOf<T>(items: readonly T[]): AsyncIterable<T> {
  const iterator = items.entries()
  const next = async (): Promise<IteratorResult<T>> => {
    const { done, value } = iterator.next()
    if (done) return { done, value: undefined }
    if (value[0] % 1500 === 1499) await setImmediate()
    return { value: value[1] }
  }
  return { [Symbol.asyncIterator]: () => ({ next }) }
}

const sources: Readonly<Record<string, (name: string) => StreamSpec>> = {
  file: (name) => ({ source: fileOf(`${name}.csv`, header + linesOf(rows)) }),
  'followed file': (name) => ({ source: fileOf(`${name}.log`, jsonLines.join('')), follow: true }),
  'gzip file': (name) => ({ source: fileOf(`${name}.gz`, gzipSync(jsonLines.join('').trimEnd())) }),
  objects: () => ({ source: cursorOf(rows) }),
  lines: () => ({ source: waitingCursorOf([header, ...rows.map((row) => linesOf([row]))]) }),
  bytes: () => ({ source: cursorOf(jsonLines.map((line) => Buffer.from(line))) }),
}
const receivers = ['callback', 'thenable', 'file and callback', 'Node stream', 'CSV file'] as const
const causes = ['receiver', 'signal', 'rows', 'listener'] as const

for (const [s, [kind, open]] of Object.entries(sources).entries())
  for (const [r, receiver] of receivers.entries())
    it(`${kind} to ${receiver}`, releaseUnless(s === 0 && r === 1), async () => {
      const [random, out, source] = [rng(s, r), join(folder, `${s}-${r}`), open(`${s}-${r}`)]
      const file = `${out}.jsonl`
      const got: string[] = []
      for (let run = 0; got.length < rows.length; run++) {
        expect(run).toBeLessThanOrEqual(causes.length)
        const cause = run < causes.length ? causes[(run + s + r) % causes.length] : undefined
        const count = 1 + random.integer(2500)
        const [end, stop] = [got.length + count, new AbortController()]
        const take = (texts: readonly string[]): void => {
          if (cause === 'receiver' && got.length + texts.length >= end) throw new Error('down')
          got.push(...texts)
          if ((cause === 'signal' && got.length >= end) || (source.follow && got.length === rows.length)) stop.abort()
        }
        const later = (texts: readonly string[]): Promise<void> => Promise.resolve(texts).then(take)
        const onPrediction = (each: StreamPrediction): void => take([textOf(each)])
        const receiving: StreamSpec = {
          callback: { onPrediction },
          thenable: { onPrediction: (each: StreamPrediction) => ({ then: (...ends: []) => later([textOf(each)]).then(...ends) }) },
          'file and callback': { onPrediction, output: file },
          'CSV file': { onPrediction, output: `${out}.out.csv` },
          'Node stream': {
            format: 'jsonl' as const,
            output: new Writable({ write: (text, _, done) => void later(textsIn(String(text))).then(() => done(), done) }),
          },
        }[receiver]
        const onEvent: (event: StreamEvent) => unknown = async (event) => {
          if (event.type !== 'checkpoint') return
          expect(event.rows).toBeLessThanOrEqual(got.length)
          if (cause === 'listener') throw new Error('down')
        }
        const limits = { ...(cause === 'rows' && { rows: count }), ...(run > 0 && { resume: out }), signal: stop.signal }
        await stream({ ...how, ...source, ...receiving, ...limits, out, onEvent }).catch((error: Error) =>
          expect(error.message).toBe('down'),
        )
      }
      expect(got).toEqual(expected)
      if (receiver === 'file and callback') expect(textsIn(readFileSync(file, 'utf8'))).toEqual(expected)
      if (receiver === 'CSV file') expect(readFileSync(`${out}.out.csv`, 'utf8')).toBe(expectedCsv)
      expect((await stream({ source: [], resume: out })).model.state).toEqual(whole.model.state)
    })

it.for(['standard output', 'a CSV file'])('standard input to %s', slowSample(0), async (receiver) => {
  const [random, out, isFile] = [rng(7, receiver.length), join(folder, receiver), receiver === 'a CSV file']
  const command = [fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url)), 'stream', '-', '--fabric', 'virtual']
  const output = isFile ? ['-o', `${out}.csv`, '--json'] : []
  const predictionsIn = (csv: string): string[] => csv.split('\n').filter((line) => /^\d/.test(line))
  let got: string[] = []
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGINT', undefined] as const) {
    const child = spawn(process.execPath, [...command, ...output, got.length === 0 ? '--out' : '--resume', out])
    onTestFinished(() => void child.kill('SIGKILL'))
    let printed = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      printed += text
      if (signal && !child.killed && /^\d|"checkpoint"/m.test(printed)) child.kill(signal)
    })
    // The writer continues after the last prediction. Before a signal, it stops at a random byte.
    const text = header + linesOf(rows.slice(got.length))
    child.stdin.on('error', () => {})
    if (signal) child.stdin.write(text.slice(0, 20_000 + random.integer(40_000)))
    else child.stdin.end(text)
    expect(await once(child, 'close')).toEqual([signal ? 130 : 0, null])
    got = isFile ? predictionsIn(readFileSync(`${out}.csv`, 'utf8')) : [...got, ...predictionsIn(printed)]
  }
  expect(got).toEqual(predictionsIn(expectedCsv))
})

it('calls nothing after it has resolved, and delivers the rest after a resume', async () => {
  const [out, stop] = [join(folder, 'stuck'), new AbortController()]
  const got: string[] = []
  let release = (): void => {}
  const stuck = (each: StreamPrediction): unknown => {
    if (each.row !== 40) return got.push(textOf(each))
    stop.abort()
    return new Promise<void>((resolve) => (release = resolve))
  }
  await stream({ ...how, source: rows.slice(0, 100), out, onPrediction: stuck, signal: stop.signal, onEvent() {} })
  release()
  await setImmediate()
  expect(got).toHaveLength(39)
  await stream({ source: [], resume: out, onPrediction: (each) => got.push(textOf(each)) })
  expect(got).toEqual(expected.slice(0, 100))
})

it('takes only the items that it needs from an iterator', async () => {
  const source = cursorOf(rows)
  await stream({ ...how, source, rows: 100 })
  expect([...source]).toHaveLength(rows.length - 100)
})

it('warns of an item that arrives after the stop, and hands it over', async () => {
  const stop = new AbortController()
  async function* source(): AsyncGenerator<unknown> {
    yield* rows.slice(0, 30)
    stop.abort()
    await run
    yield rows[30]
  }
  const run = stream({ ...how, source: source(), signal: stop.signal })
  expect((await run).rows).toBe(30)
  expect(await once(process, 'warning')).toMatchObject([{ name: 'TuttiWarning', item: rows[30] }])
})

it('reads all of a new file that has the same long header', async () => {
  const [out, long] = [join(folder, 'long'), 'a'.repeat(2000) + header]
  await stream({ ...how, source: fileOf('monday.csv', long + linesOf(rows.slice(0, 30))), out })
  expect((await stream({ source: fileOf('tuesday.csv', long + linesOf(rows.slice(30, 90))), resume: out })).rows).toBe(90)
})

it('skips the zeros at the start of a file that was truncated under its writer', async () => {
  const out = join(folder, 'zeros')
  await stream({ ...how, source: fileOf('zeros.log', '\0'.repeat(70_000) + jsonLines.slice(0, 50).join('')), rows: 20, out })
  expect(await stream({ resume: out })).toMatchObject({ rows: 50, badRows: 0 })
})

describe('a last line without a line end', () => {
  const head = header + linesOf(rows.slice(0, 60))
  const values = `x,y\n${rows
    .slice(0, 60)
    .map(({ a }) => `${a},${100 + a}\n`)
    .join('')}`

  it.each([
    ['a class', head, '1,2,red,lo', 'w\n', 60],
    ['a number', values, '5,10', '5.25\n', 61],
    ['the features', head, '1,2', '.5,red,low\n', 60],
    ['a new class', head, '1,2,red,ne', 'w\n', 61],
    ['nothing', head, '1,2,red,low', '\n', 61],
    ['JSON', jsonLines.slice(0, 60).join(''), '{"a":1,"y":"lo', 'w"}\n', 60],
  ])('is read again if it was cut in %s', async (name, text, cut, rest, numRead) => {
    const [source, out] = [fileOf(`${name}.txt`, text + cut), join(folder, name)]
    const got: number[] = []
    const spec = { ...how, source, onEvent() {}, onPrediction: ({ row }: StreamPrediction) => got.push(row) }
    expect(await stream({ ...spec, out })).toMatchObject({ rows: numRead, badRows: 0 })
    appendFileSync(source, rest)
    const { model } = await stream({ ...spec, resume: out })
    expect(got).toEqual(Array.from({ length: 61 }, (_, at) => at + 1))
    const once = await stream(spec)
    expect([model.classes, model.state]).toEqual([once.model.classes, once.model.state])
  })

  it('stays learned if the stream continues with another source', async () => {
    const out = join(folder, 'other')
    await stream({ ...how, source: fileOf('other.csv', head.trimEnd()), out })
    const got: string[] = []
    await stream({ source: rows.slice(60), rows: 5, resume: out, onPrediction: (each) => got.push(textOf(each)) })
    expect(got).toEqual(expected.slice(60, 65))
  })

  it('is a bad row if a pipe ends within a class', async () => {
    const run = await stream({ ...how, source: Readable.from([Buffer.from(`${head}1,2,red,lo`)]) })
    expect([run.badRows, run.model.classes.toSorted()]).toEqual([1, ['high', 'low']])
  })
})
