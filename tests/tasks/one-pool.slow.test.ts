import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { launch } from '../../dist/fabric/index.js'
import { data, LogisticRegression, Pipeline } from '../../dist/index.js'
import { startWorkers } from '../../dist/run/launch/start-workers.js'
import { descendantsOf, isLauncher, isWorker, kill } from '../failures/processes.ts'
import { useOwnProcesses } from '../own-processes.ts'
import { writeSales } from '../size/sales.ts'

const module = new URL('./tasks.mjs', import.meta.url)
const { whereabouts } = await import(module.href)
const folder = mkdtempSync(join(tmpdir(), 'tutti-pool-'))
const table = join(folder, 'sales.csv')
const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
beforeAll(() => {
  writeSales(table, 20_000)
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '100000')
})
afterAll(() => {
  vi.unstubAllEnvs()
  warned.mockRestore()
  rmSync(folder, { recursive: true })
})

type Place = { pid: number; threadId: number }
const placesOf = (workers: ReturnType<typeof startWorkers>) =>
  [...workers.runBlocking(whereabouts, undefined, [0, 1], { places: 'blocks' })] as Place[]
const threadsOf = (places: readonly (Place | undefined)[]) => places.map((place) => place?.threadId).sort()
const addressOf = (file: string) => JSON.stringify(new URL(`../../dist/${file}`, import.meta.url).href)
const outputOf = (script: string) =>
  execFileSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8', timeout: 60_000 }).trim()

describe('on threads', () => {
  const options = { fabric: 'threads', workers: 2, module, keepThreads: true } as const

  it('a fit on two workers starts two threads, which read, train and score', () => {
    const args = ['fit', table, '--target', 'sold', '--estimator', 'logistic-regression', '--workers', '2', '--out', join(folder, 'fit')]
    const output = outputOf(`
      let numThreads = 0
      process.on('worker', () => numThreads++)
      const setTimer = setTimeout
      globalThis.setTimeout = (act, ms, ...rest) => setTimer(act, ms === 5000 ? 1e6 : ms, ...rest)
      const { runCli } = await import(${addressOf('cli/program.js')})
      const sink = { write() {} }
      console.log(await runCli(${JSON.stringify(args)}, { stdout: sink, stderr: sink }), numThreads)`)
    expect(output).toBe('0 2')
  })

  it('other threads take the tasks that a run waits for, and the first ones take the later tasks', async () => {
    await using workers = startWorkers({ workers: 2 })
    const before = threadsOf(placesOf(workers))
    const { results } = await launch<object, Place & { answer: Place[] }>({
      ...options,
      job: { asks: true },
      answer: () => placesOf(workers),
    })
    expect(threadsOf(results)).toEqual(before)
    expect(threadsOf(results[0]!.answer)).not.toEqual(before)
    expect(threadsOf(placesOf(workers))).toEqual(before)
  })

  it('a run whose threads end with it gets none of those that have rows', async () => {
    await using workers = startWorkers({ workers: 2 })
    const before = threadsOf(placesOf(workers))
    const { results } = await launch<object, Place>({ ...options, job: {}, keepThreads: false })
    expect(before.filter((id) => threadsOf(results).includes(id))).toEqual([])
    expect(threadsOf(placesOf(workers))).toEqual(before)
  })

  it('a blocked caller learns that a thread has run out of memory', () => {
    const script = `
      import { syncBuiltinESMExports } from 'node:module'
      import threads from 'node:worker_threads'
      threads.Worker = class extends threads.Worker {
        constructor(url, options) {
          super(url, { ...options, resourceLimits: { maxOldGenerationSizeMb: 50 } })
        }
      }
      syncBuiltinESMExports()
      const { startWorkers } = await import(${addressOf('run/launch/start-workers.js')})
      const { hoard } = await import('${module.href}')
      try {
        Array.from(startWorkers({ workers: 2, restarts: 0 }).runBlocking(hoard, undefined, [0]))
      } catch ({ code, message }) {
        console.log(code, message)
      }`
    expect(outputOf(script)).toMatch(/^PEER_LOST rank 0 lost — .*lack of memory/)
  })
})

describe.each([
  { fabric: 'threads', workers: 2 },
  { fabric: 'mpi', workers: 2 },
  { fabric: 'hybrid', workers: 4, threadsPerProcess: 2 },
] as const)('on $fabric', (spread) => {
  const hasProcesses = spread.fabric !== 'threads'
  const read = () => data.readCsv(table, { target: 'sold', ...spread })
  const fitted = async (rows: Awaited<ReturnType<typeof read>>, options: object = {}) =>
    await new Pipeline(['auto', new LogisticRegression()]).fit(rows, { ...spread, ...options })
  let earlier: number[] = []
  beforeAll(() => {
    earlier = descendantsOf(process.pid).map(({ pid }) => pid)
  })
  const running = () => descendantsOf(process.pid).filter(({ pid }) => !earlier.includes(pid))

  it.runIf(hasProcesses)('one mpirun reads the table, and runs all its fits', async () => {
    using _own = useOwnProcesses()
    await using workers = startWorkers(spread)
    const rows = await read()
    const readers = running().filter(isWorker)
    const seen = new Set<number>()
    const onEvent = () => {
      for (const { pid } of running().filter(isLauncher)) seen.add(pid)
    }
    const first = await fitted(rows, { onEvent })
    const second = await fitted(rows, { onEvent })
    expect(second.toBytes()).toEqual(first.toBytes())
    expect(seen.size).toBe(1)
    expect(readers.map(({ pid }) => pid)).toEqual(expect.arrayContaining(placesOf(workers).map(({ pid }) => pid)))
  })

  it('a worker that is lost in training costs no result', async () => {
    using _own = useOwnProcesses()
    await using _workers = startWorkers(spread)
    const rows = await read()
    const expected = await fitted(rows)
    warned.mockClear()
    const again = await fitted(rows, { restarts: 1, faults: [{ rank: 1, kind: 'crash', afterOperations: 8 }] })
    expect(again.toBytes()).toEqual(expected.toBytes())
    expect(again.score(rows)).toBe(expected.score(rows))
    expect(warned.mock.calls.filter(([text]) => /take over/.test(String(text)))).toEqual([])
  })

  it.runIf(hasProcesses)('a process that is killed between two fits costs no result', async () => {
    using _own = useOwnProcesses()
    await using _workers = startWorkers(spread)
    const rows = await read()
    const expected = await fitted(rows)
    kill(running().find(isWorker)!)
    expect((await fitted(rows)).toBytes()).toEqual(expected.toBytes())
  })

  it('a failed run is no loss of the workers', async () => {
    using _own = useOwnProcesses()
    await using _workers = startWorkers(spread)
    const rows = await read()
    const expected = await fitted(rows)
    warned.mockClear()
    const faults = [{ rank: 1, kind: 'throw', afterOperations: 8 }]
    await expect(fitted(rows, { restarts: 1, faults })).rejects.toThrow(/rank 1/)
    expect((await fitted(rows)).toBytes()).toEqual(expected.toBytes())
    expect(warned.mock.calls.filter(([text]) => /lost/.test(String(text)))).toEqual([])
  })
})
