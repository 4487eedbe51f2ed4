import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { fileRef } from '../../dist/data/files/file-refs.js'
import { take } from '../../dist/data/index.js'
import { freeSplits, keepSplits } from '../../dist/data/splits/keep-splits.js'
import { keptTensor } from '../../dist/data/splits/kept-tensor.js'
import { overSplits } from '../../dist/data/splits/over-splits.js'
import { readSplits } from '../../dist/data/splits/read-splits.js'
import type { TaskWorkers } from '../../dist/data/splits/task.js'
import type { Dataset } from '../../dist/index.js'
import { startWorkers } from '../../dist/run/launch/start-workers.js'

const { double, firstBytes, numbers, firstRow } = await import(new URL('./tasks.mjs', import.meta.url).href)
const folder = mkdtempSync(join(tmpdir(), 'tutti-tasks-'))
const [source, once] = [join(folder, 'source'), join(folder, 'once')]
const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
afterAll(() => {
  warned.mockRestore()
  rmSync(folder, { recursive: true })
})

/** Four splits, of which the second is empty. The second column has the position of the split. */
async function readTable(workers: TaskWorkers): Promise<Dataset> {
  writeFileSync(source, '0')
  const items = [0, 5000, 5000, 10_000].map((first, at) => [first, at === 1 ? 0 : 5000])
  const splits = []
  for await (const { kept } of readSplits(workers, numbers, source, items, { name: 'source' })) splits.push(kept)
  const recodings = splits.map((_, at) => [undefined, [at]])
  const features = keptTensor(splits, 'features', { dtype: 'float32', shape: [15_000, 2] }, recodings)
  return { name: 'numbers', rows: 15_000, features, normalize: { scale: 1, shift: 0 }, hash: '' }
}

const firstRows = (table: Dataset) => [...overSplits(table, firstRow, undefined)].flat()
const expected = [0, 0, 5000, 2, 10_000, 3]

describe.each(['threads', 'mpi'] as const)('task workers on %s', (fabric) => {
  const start = () => startWorkers({ fabric, workers: 2, ...(fabric === 'mpi' && { hosts: ['localhost:2'] }) })

  it('return results in order, and an error in the place of its item', async () => {
    const results: unknown[] = []
    const items = async function* () {
      yield* [1, 2, 3, 4, 5, 6, 7, 8, { throws: 'no number' }, 9]
    }
    const collect = async () => {
      for await (const result of start().run(double, undefined, items())) results.push(result)
    }
    await expect(collect()).rejects.toThrow('no number')
    expect(results).toEqual([2, 4, 6, 8, 10, 12, 14, 16])
    expect(() => [...start().runBlocking({ ...double, module: 'node:fs' }, undefined, [1])]).toThrow("unknown task 'double'")
  })

  it('give each answer of the driver to its question, also if the item has ended before', async () => {
    const [first, second] = ['left', 'used'].map((text) => {
      writeFileSync(join(folder, text), text)
      return fileRef(join(folder, text))
    })
    const workers = start()
    const ask = (ref: unknown, waits: boolean) => [...workers.runBlocking(firstBytes, undefined, [{ ref, waits }], { places: 'blocks' })]
    expect([...ask(first, false), ...ask(second, true)]).toEqual(['', 'used'])
  })

  it('send only the rows of a sample', async () => {
    const workers = { ...start(), isLocal: false }
    const table = take(await readTable(workers), 12_000)
    const before = workers.usage().receivedBytes
    expect([...take(table, [11_000, 3, 7000, 3]).features.values]).toEqual([11_000, 3, 3, 0, 7000, 2, 3, 0])
    expect(workers.usage().receivedBytes - before).toSatisfy((bytes: number) => bytes > 0 && bytes < 1000)
    const many = Array.from({ length: 1000 }, (_, at) => 3 + 11 * at).reverse()
    expect([...take(table, many).features.values].filter((_, at) => at % 2 === 0)).toEqual(many)
  })

  it('lose no item and no split with a worker', async () => {
    const table = take(await readTable(start()), 12_000)
    expect(keepSplits(table, firstRow, undefined).summaries.flat()).toEqual(expected)
    writeFileSync(once, '')
    // So many quick items are sent in bunches.
    const items = Array.from({ length: 300 }, (_, at) => (at === 100 ? { once, driver: process.pid } : at))
    expect([...start().runBlocking(double, undefined, items)]).toEqual(items.map((_, at) => (at === 100 ? 'survived' : 2 * at)))
    expect(warned).toHaveBeenLastCalledWith(expect.stringMatching(/lost.*take over/), 'TuttiWarning')
    expect(firstRows(table)).toEqual(expected)
    freeSplits(table)
    expect([...table.features.values.subarray(9998, 10_002)]).toEqual([4999, 0, 5000, 2])
  })
})

it('gives up an item that ends every worker', () => {
  expect(() => [...startWorkers({ workers: 2 }).runBlocking(double, undefined, [{ driver: process.pid }])]).toThrow(
    '3 times on the same rows',
  )
})

it('reads splits again if the disk has no room, and notices a changed source', async () => {
  vi.stubEnv('TUTTI_SCRATCH', join(folder, 'missing'))
  await using workers = startWorkers({ workers: 2 })
  vi.unstubAllEnvs()
  const table = await readTable(workers)
  expect(firstRows(table)).toEqual(expected)
  expect([...take(table, [4999, 5000]).features.values]).toEqual([4999, 0, 5000, 2])
  writeFileSync(source, '1')
  expect(() => firstRows(table)).toThrow(/^data: source has changed — [^\n]*$/)
})

it('reports a thread that hangs, and lets the program end', () => {
  const script = `
    import { startWorkers } from '${new URL('../../dist/run/launch/start-workers.js', import.meta.url).href}'
    import { pause } from '${new URL('./tasks.mjs', import.meta.url).href}'
    try {
      Array.from(startWorkers({ workers: 2, timeoutMs: 2000 }).runBlocking(pause, undefined, [Infinity]))
    } catch ({ code, message }) {
      console.log(code, message)
    }`
  const printed = execFileSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8', timeout: 60_000 })
  expect(printed).toMatch(/^COLLECTIVE_TIMEOUT workers: timed out — expected a result within 2000 ms, got no response from rank 0 /)
})
