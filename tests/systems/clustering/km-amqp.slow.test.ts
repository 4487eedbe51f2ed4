/** K-means by services, with the queues of the fabric and with those of a real RabbitMQ. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { data, fit as learn, KMeans } from '../../../dist/index.js'
import type { FitRun, FitSpec } from '../../../dist/run/fit.js'
import { hasMpi } from '../../contracts/built.ts'
import { type RabbitMq, skipsRabbitMq, startRabbitMq } from '../../rabbitmq.ts'
import { tempFolder } from '../../temp-folder.ts'
import { plainAmqp } from '../../without-companion.ts'
import { bytesExcept, bytesIn } from '../traffic.ts'
import { longTask } from './long-task.ts'

const folder = tempFolder('km-amqp')
const [n, d, k, chunks] = [320, 3, 4, 8]
const blobs = await data.load('blobs', { rows: n, testRows: 0, dims: d, classes: k })

const run = (broker: string, spec: Partial<FitSpec> = {}): Promise<FitRun> =>
  learn({ system: 'km-amqp', data: blobs, fabric: 'virtual', workers: 3, systemOptions: { k, chunks, broker }, ...spec })

const resultOf = ({ state, ofRows, summary }: FitRun) => [state['centers'], ofRows, summary.steps, summary.finalMetric]
const redelivered = ({ state }: FitRun) => state['redelivered']!.values[0]
const crash = (rank: number, afterOperations: number) => ({ rank, kind: 'crash', afterOperations }) as const

const bytesPerStep = chunks * (35 + 8 * k * (2 * d + 1))
const whole = await run('none')

describe('without a broker', () => {
  it('delivers the task of a lost worker again, even if no worker is left', async () => {
    const [one, all] = [
      await run('none', { faults: [crash(1, 6)] }),
      await run('none', { system: plainAmqp, faults: [crash(1, 6), crash(2, 10)] }),
    ]
    expect([redelivered(whole), redelivered(one), redelivered(all)]).toEqual([0, 1, 2])
    expect([resultOf(one), resultOf(all)]).toEqual([resultOf(whole), resultOf(whole)])
  })

  it('gives the same result if it cuts a long chunk into slices', async () => {
    const many = await data.load('blobs', { rows: 10_000, testRows: 0, dims: 128 })
    // Choosing so many centres would take much longer than the step.
    const input = { initialCenters: Array.from(many.features.values.subarray(0, 256 * 128)) }
    const inChunks = (count: number) =>
      run('none', { data: many, input, maxSteps: 1, systemOptions: { k: 256, chunks: count, broker: 'none' } })
    const [long, short] = [await inChunks(1), await inChunks(4)]
    expect(long.ofRows).toEqual(short.ofRows)
    expect(long.summary.finalMetric! / short.summary.finalMetric!).toBeCloseTo(1, 6)
  })

  it('sends the bytes of its formula, with a header of 8 bytes for each message', async () => {
    const upTo = async (maxSteps: number) => bytesExcept(await run('none', { maxSteps }))
    expect((await upTo(2)) - (await upTo(1))).toBe(bytesPerStep + 2 * chunks * 8)
  })

  it('fits KMeans as km-lloyd does', async () => {
    const options = { k, init: blobs.features.values.slice(0, k * d) }
    const own = await new KMeans(options).fit(blobs, {
      system: 'km-amqp',
      systemOptions: { broker: 'none' },
      fabric: 'virtual',
      workers: 2,
    })
    const central = await new KMeans(options).fit(blobs, { fabric: 'virtual' })
    expect([own.nIter_, own.labels_, own.predict(blobs)]).toEqual([central.nIter_, central.labels_, central.labels_])
    expect(own.inertia_ / central.inertia_).toBeCloseTo(1, 9)
    expect(own.run_.config.systemOptions['broker']).toBe('none')
  })
})

describe.skipIf(skipsRabbitMq)('with RabbitMQ', () => {
  let rabbit: RabbitMq
  beforeAll(async () => {
    rabbit = await startRabbitMq()
  })
  afterAll(() => rabbit?.stop())

  it.for([
    ['virtual', 1],
    ['virtual', 3],
    ['threads', 3],
    ['mpi', 2],
  ] as const)('sends all tasks through the broker, on %s with %i workers', async ([fabric, workers], { skip }) => {
    skip(fabric === 'mpi' && !hasMpi())
    const result = await run(rabbit.url, { fabric, workers })
    expect(resultOf(result)).toEqual(resultOf(whole))
    expect(bytesIn(result, 'broker')).toBe((result.summary.steps + 1) * bytesPerStep + (n * 2) / 8)
    expect(bytesExcept(result, 'broker')).toBeLessThan(bytesPerStep)
  })

  // A worker's fourth operation follows the delivery of its first task.
  it.each([
    ['virtual', [1]],
    ['threads', [1]],
    ['threads', [1, 2]],
  ] as const)('gets the tasks of killed workers again, on %s without ranks %j', async (fabric, ranks) => {
    const result = await run(rabbit.url, {
      system: ranks.length > 1 ? plainAmqp : 'km-amqp',
      fabric,
      faults: ranks.map((rank) => crash(rank, 3)),
    })
    expect(redelivered(result)).toBeGreaterThanOrEqual(1)
    expect(redelivered(result)).toBeLessThanOrEqual(ranks.length)
    expect(resultOf(result)).toEqual(resultOf(whole))
  })

  it('keeps its connections during a task that lasts for many heartbeats', async () => {
    const { state } = await run('none', { system: longTask, workers: 2, systemOptions: { broker: `${rabbit.url}?heartbeat=1` } })
    expect([...state['outcome']!.values]).toEqual([7, 0])
  })

  it('ends if the leader is lost', async () => {
    await expect(run(rabbit.url, { faults: [crash(0, 5)] })).rejects.toMatchObject({ code: 'PEER_LOST' })
  })

  it('keeps the password out of the run folder, and resumes with that of the environment', () => {
    const out = join(folder, 'run')
    const tutti = (env: object, ...args: string[]) =>
      spawnSync(process.execPath, [fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url)), 'run', ...args], {
        env: { ...process.env, TUTTI_AMQP_URL: '', ...env },
        encoding: 'utf8',
      })
    const first = tutti({}, '--system', 'km-amqp', '--rows', '200', '--steps', '1', '--set', `broker=${rabbit.url}`, '--out', out)
    const second = tutti({ TUTTI_AMQP_URL: rabbit.url }, '--resume', out, '--steps', '2', '--json')
    expect([first.status, second.status]).toEqual([0, 0])
    expect(JSON.parse(second.stdout)).toMatchObject({ steps: 2, systemOptions: { broker: `amqp://${new URL(rabbit.url).host}` } })
    const files = readdirSync(out, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
    const texts = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'))
    expect([...texts, ...first.output, ...second.output].join()).not.toContain(rabbit.password)
  })

  it('gives one line for a wrong password', async () => {
    await expect(run(rabbit.url.replace(rabbit.password, 'secret'))).rejects.toThrow(
      /^rank 0: amqp: amqp:\/\/127[\d.:]+ refused the login \(.*\)$/,
    )
  })
})
