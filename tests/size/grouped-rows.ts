import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect } from 'vitest'
import { type Dataset, fromArrays, readCsv, readLibsvm, take } from '../../dist/data/index.js'
import { changeDataset } from '../../src/data/make-dataset.ts'
import type { FitOptions } from '../../dist/estimators/index.js'
import { widthOf } from '../../src/data/sparse.ts'

process.env['TUTTI_SCRATCH_ABOVE'] = '0'
const folder = mkdtempSync(join(tmpdir(), 'tutti-groups-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Rows sorted by three classes that overlap. @param change - Maps each value, given its position */
export function groupedRows(rows: number, width: number, change = (value: number, _at: number) => value): Dataset {
  const target = new Int32Array(rows).map((_, row) => (3 * row) / rows)
  const features = new Float32Array(rows * width)
  for (let at = 0, state = 1; at < features.length; at++) {
    state = (state * 48271) % 2147483647
    features[at] = change(Math.floor(state / 214749) / 1e4 + ((at % width) % 3 === target[Math.floor(at / width)] ? 0.25 : 0), at)
  }
  return fromArrays({ features, shape: [rows, width], target, classes: ['a', 'b', 'c'] })
}

function written(data: Dataset, lineOf: (values: number[]) => string): string {
  const [path, d] = [join(mkdtempSync(join(folder, 'rows-')), 'rows'), widthOf(data)]
  const rowAt = (row: number) => Array.from(data.features.values.subarray(row * d, (row + 1) * d), (value) => Math.round(value * 1e4) / 1e4)
  writeFileSync(path, Array.from({ length: data.rows }, (_, row) => `${lineOf(rowAt(row))}\n`).join(''))
  return path
}

/** The same dataset with its features on the disk. */
export async function asLazy(data: Dataset): Promise<Dataset> {
  const { features } = await readCsv(
    written(data, (values) => `${values.join()},0`),
    { header: false },
  )
  // The code in src/ would load a lazy tensor of dist/ to compute the hash.
  return changeDataset(data, { features }, data.hash)
}

/** The same with sparse rows. @param width - Further columns are 0 */
export async function asSparse(data: Dataset, width = widthOf(data)): Promise<Dataset> {
  const path = written(data, (values) => `0${values.map((value, j) => (value ? ` ${j + 1}:${value}` : '')).join('')}`)
  return changeDataset(data, { features: (await readLibsvm(path, { dims: width })).features }, `${data.hash}-${width}`)
}

/** `take` copies dense features that have been loaded, and leaves others behind a getter. */
export function isLazy(data: Dataset): boolean {
  return 'get' in Object.getOwnPropertyDescriptor(take(data, 1).features, 'values')!
}

/** Interrupts a fit in passes after its first steps, and resumes it. */
export async function resumed<Model>(fit: (how: FitOptions) => Promise<Model>): Promise<Model> {
  const out = mkdtempSync(join(folder, 'run-'))
  const how = { fabric: 'virtual', workers: 2, passes: true, out } as const
  const stop = new AbortController()
  const onEvent: FitOptions['onEvent'] = (event) => {
    if (event.type === 'step') stop.abort(new Error('interrupted'))
  }
  // The slow link keeps the run from ending before it sees the signal.
  await expect(fit({ ...how, fabric: 'threads', network: { latencyMs: 20 }, signal: stop.signal, onEvent })).rejects.toThrow('interrupted')
  return await fit({ ...how, resume: out })
}
