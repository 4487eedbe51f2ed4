/** `stream` on a queue of a real RabbitMQ. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import { connect } from 'amqplib'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { stream, type StreamPrediction } from '../../dist/index.js'
import { rng } from '../../src/base/rng.ts'
import { MessageBroker } from '../../src/fabric/broker/message-broker.ts'
import { type RabbitMq, skipsRabbitMq, startRabbitMq } from '../rabbitmq.ts'
import { slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { header, linesOf, rowsOf } from './rows.ts'

const folder = tempFolder('stream-queue')
const rows = rowsOf(300)

describe.skipIf(skipsRabbitMq)('a queue', () => {
  let rabbit: RabbitMq
  let broker: MessageBroker
  beforeAll(async () => {
    rabbit = await startRabbitMq()
    broker = await MessageBroker.connect(rabbit.url)
  })
  afterAll(async () => {
    await broker?.close()
    await rabbit?.stop()
  })

  async function publish(queue: string, messages: readonly string[], type = 'classic'): Promise<void> {
    const connection = await connect(rabbit.url)
    await (await connection.createChannel()).assertQueue(queue, { arguments: { 'x-queue-type': type } })
    await connection.close()
    await Promise.all(messages.map((message) => broker.publish(queue, Buffer.from(message))))
  }

  it('acknowledges exactly the saved rows, so a resumed run gets the others', async () => {
    await publish('orders', rows.map((row) => JSON.stringify(row, undefined, 2)).toSpliced(50, 0, 'not a row'))
    const out = join(folder, 'orders')
    expect(await stream({ source: rabbit.url, queue: 'orders', rows: 101, out })).toMatchObject({ rows: 101, badRows: 1 })
    const resumed = await stream({ source: rabbit.url, resume: out, rows: 200 })
    expect(resumed.model.state).toEqual((await stream({ source: rows })).model.state)
    const files = readdirSync(out, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
    expect(files.filter(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1').includes(rabbit.password))).toEqual([])
  })

  it('acknowledges nothing if the predictions cannot be handed out', async () => {
    await publish('failing', [header + linesOf(rows.slice(0, 100)), linesOf(rows.slice(100))])
    const on = { source: rabbit.url, queue: 'failing', rows: 300 }
    const onPrediction = (): Promise<never> => Promise.reject(new Error('the database is down'))
    await expect(stream({ ...on, out: join(folder, 'failing'), onPrediction })).rejects.toThrow('the database is down')
    expect(await stream(on)).toMatchObject({ rows: 300, badRows: 0 })
  })

  const numbered = rows.map((row, id) => JSON.stringify({ id, ...row }))
  const how = { target: 'y', task: 'classes', keep: ['id'], fabric: 'virtual' } as const

  it('predicts and acknowledges each row once if a worker is lost', async () => {
    await publish('restarted', numbered)
    const ids: number[] = []
    const onPrediction = ({ kept }: StreamPrediction) => ids.push(Number(kept?.['id']))
    const on = { ...how, source: rabbit.url, queue: 'restarted', onPrediction, onEvent() {} }
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 6 }] as const
    const run = await stream({ ...on, rows: 200, out: join(folder, 'restarted'), workers: 2, faults, restarts: 1 })
    await stream({ ...on, rows: 100 })
    expect(run.summary.restarts).toHaveLength(1)
    expect(ids).toEqual([...rows.keys()])
  })

  it.each([
    ['a limit of rows', 1],
    ['a limit within a message', 7],
    ['a failed callback', 1],
    ['a signal', 1],
  ])('loses no row of a quorum queue in many runs that end by %s', slowSample(0), async (queue, size) => {
    const messages = Array.from({ length: Math.ceil(300 / size) }, (_, at) => numbered.slice(at * size, (at + 1) * size).join('\n'))
    await publish(queue, messages, 'quorum')
    const [random, out] = [rng(3, size), join(folder, queue)]
    const ids: number[] = []
    for (let run = 0; ids.length < 300; run++) {
      const count = run < 23 ? 3 + random.integer(5) : 300 - ids.length
      const [end, stop] = [ids.length + count, new AbortController()]
      const onPrediction = ({ kept }: StreamPrediction): void => {
        if (queue === 'a failed callback' && ids.length === end) throw new Error('down')
        if (ids.push(Number(kept?.['id'])) === 300 || (queue === 'a signal' && ids.length === end)) stop.abort()
      }
      const spec = { ...how, ...(queue.includes('limit') && { rows: count }), ...(run > 0 && { resume: out }), out, onPrediction }
      await stream({ source: rabbit.url, queue, ...spec, signal: stop.signal }).catch((error: Error) => expect(error.message).toBe('down'))
    }
    expect(ids.sort((a, b) => a - b)).toEqual([...rows.keys()])
  })

  it.each(['file.csv', 'file.jsonl', 'Node stream'])('writes each row once to a %s, in runs that stop at random rows', async (queue) => {
    await publish(queue, numbered, 'quorum')
    const [random, out] = [rng(4, queue.length), join(folder, `to ${queue}`)]
    let [written, numRows] = ['', 0]
    const write = (text: Buffer, _: unknown, done: () => void): void => {
      written += text.toString()
      done()
    }
    for (let run = 0; numRows < 300; run++) {
      const count = Math.min(300 - numRows, 3 + random.integer(40))
      const [end, stop] = [numRows + count, new AbortController()]
      const output = queue === 'Node stream' ? new Writable({ write }) : join(folder, queue)
      const limits = { ...(run % 2 === 0 ? { rows: count } : { signal: stop.signal }), ...(run > 0 && { resume: out }) }
      await stream({ source: rabbit.url, queue, ...how, ...limits, out, output, onPrediction: () => ++numRows === end && stop.abort() })
      if (typeof output === 'string') written = readFileSync(output, 'utf8')
    }
    const ids = Array.from(written.matchAll(/(?:^\d+,|"id":")(\d+)/gm), ([, id]) => Number(id))
    expect(ids.sort((a, b) => a - b)).toEqual([...rows.keys()])
  })

  it('reads on if the first messages have no rows', async () => {
    await publish('late rows', ['', '', header, ...rows.map((row) => linesOf([row]))])
    expect(await stream({ source: rabbit.url, queue: 'late rows', rows: 2, fabric: 'virtual' })).toMatchObject({ rows: 2, badRows: 0 })
  })

  it('reports a queue that does not exist', async () => {
    await expect(stream({ source: rabbit.url, queue: 'absent' })).rejects.toThrow(/no queue 'absent'/)
  })
})
