/** Row weights, array types and partitions: equivalent inputs give the same model on any number of workers. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, fit as learn, type FitRun, type FitSpec, KMeans, nn, optim, train } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'

const blobs = await data.load('blobs', { rows: 300, testRows: 0, dims: 3, classes: 4, noise: 0.4 })
const line = await data.load('linear', { rows: 300, testRows: 0, dims: 4 })

/** Small integer weights, some of them 0, and a dataset in which each row is repeated as often as its weight. */
function repeated(rows: typeof blobs, seed: number) {
  const weights = Float32Array.from({ length: rows.rows }, (_, i) => (i * (7 + seed) + seed) % 4)
  const numbers = Int32Array.from([...weights].flatMap((weight, row) => Array.from({ length: weight }, () => row)))
  return { weights, numbers, data: data.take(rows, numbers) }
}

const values = ({ state }: FitRun, name: string) => Array.from(state[name]?.values ?? [])

function expectClose(got: readonly number[], expected: readonly number[], tolerance: number): void {
  expect(got).toHaveLength(expected.length)
  for (const [i, value] of expected.entries()) expect(Math.abs((got[i] as number) - value)).toBeLessThan(tolerance * (1 + Math.abs(value)))
}

describe.each([1, 2, 3])('row weights on %i workers equal repeated rows', (workers) => {
  const spread = { fabric: 'virtual', workers } as const

  it('km-lloyd', async () => {
    for (const seed of [1, 2]) {
      const { weights, numbers, data: many } = repeated(blobs, seed)
      const how = { ...spread, system: 'km-lloyd', systemOptions: { k: 4 }, seed }
      const weighed = await learn({ ...how, data: blobs, sampleWeight: weights })
      const plain = await learn({ ...how, data: many })
      expectClose(values(weighed, 'centers'), values(plain, 'centers'), 1e-6)
      expect(weighed.summary.steps).toBe(plain.summary.steps)
      expect(weighed.summary.finalMetric).toBeCloseTo(plain.summary.finalMetric as number, 6)
      const labels = weighed.ofRows.labels as Int32Array
      expect(Array.from(numbers, (row) => labels[row])).toEqual(Array.from(plain.ofRows.labels as Int32Array))
    }
  })

  it('lin-ols', async () => {
    const { weights, data: many } = repeated(line, workers)
    const weighed = await learn({ ...spread, system: 'lin-ols', data: line, sampleWeight: weights })
    const plain = await learn({ ...spread, system: 'lin-ols', data: many })
    for (const name of ['coef', 'intercept']) expectClose(values(weighed, name), values(plain, name), 1e-11)
    expect(weighed.summary.finalMetric).toBeCloseTo(plain.summary.finalMetric as number, 10)
  })
})

describe('the type of the feature array does not change the result', () => {
  const numbers = Uint8Array.from({ length: 120 }, (_, i) => ((i * 7) % 11) + 30 * (i % 4 < 2 ? 1 : 0))
  const target = Int32Array.from({ length: 60 }, (_, i) => i % 2)
  const rowsIn = (features: Uint8Array | Float32Array | Float64Array | Int32Array) =>
    data.fromArrays({ features, shape: [60, 2], target, classes: ['even', 'odd'] })

  it.each(['km-lloyd', 'km-lsp2p', 'gbt-hist', 'automl-asha'])('%s', async (system) => {
    const systemOptions = system.startsWith('km') ? { k: 2 } : system.startsWith('automl') ? { trials: 3 } : {}
    const scoreOf = async (features: Parameters<typeof rowsIn>[0]) =>
      (await learn({ system, data: rowsIn(features), fabric: 'virtual', workers: 2, maxSteps: 4, systemOptions })).summary
        .finalMetric as number
    const expected = await scoreOf(Float32Array.from(numbers))
    for (const kind of [Uint8Array, Float64Array, Int32Array]) expect(await scoreOf(kind.from(numbers))).toBeCloseTo(expected, 6)
  })

  it('a network', async () => {
    const lossOf = async (features: Parameters<typeof rowsIn>[0]) => {
      const spec = { model: nn.mlp([2, 3, 2]), optimizer: optim.sgd({ learningRate: 0.01 }), until: { steps: 5 } }
      return (await train({ ...spec, data: rowsIn(features) })).final.loss
    }
    expect(await lossOf(Float64Array.from(numbers))).toBe(await lossOf(Float32Array.from(numbers)))
  })
})

describe('k-means gives the same result for sparse and dense rows', async () => {
  const [rows, width] = [120, 60]
  const file = join(mkdtempSync(join(tmpdir(), 'tutti-rows-')), 'text.libsvm')
  // Three topics, each with its own words.
  const line = (i: number) =>
    `${i % 3} ${[0, 1, 2]
      .map((j) => `${1 + 20 * (i % 3) + ((i * 7 + 5 * j) % 19)}:${1 + ((i + j) % 4)}`)
      .sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
      .join(' ')}`
  writeFileSync(file, Array.from({ length: rows }, (_, i) => line(i)).join('\n'))
  const sparse = await data.readLibsvm(file, { dims: width })
  const dense = data.fromArrays({
    features: (await data.readLibsvm(file, { dims: width })).features.values as Float32Array,
    shape: [rows, width],
  })
  const sampleWeight = Float32Array.from({ length: rows }, (_, i) => i % 3)

  it.each([['virtual', 1], ['virtual', 3], ...(hasMpi() ? ([['mpi', 2]] as const) : [])] as const)(
    'on %s × %i',
    async (fabric, workers) => {
      expect(data.sparseOf(sparse.features)).toBeDefined()
      for (const how of [{}, { sampleWeight, partition: { kind: 'iid' } as const }]) {
        const spec = { system: 'km-lloyd', systemOptions: { k: 3 }, workers, seed: 2, ...how }
        const plain = await learn({ ...spec, fabric: 'virtual', data: dense })
        const own = await learn({ ...spec, fabric, data: sparse })
        expectClose(values(own, 'centers'), values(plain, 'centers'), 1e-6)
        expect(own.ofRows.labels).toEqual(plain.ofRows.labels)
        expect(own.summary.finalMetric).toBeCloseTo(plain.summary.finalMetric as number, 6)
      }
    },
  )
})

describe('partitions in fit and train', () => {
  const init = { k: 4, init: blobs.features.values.slice(0, 12) as Float32Array }
  const partitions: readonly FitSpec['partition'][] = [
    { kind: 'shared' },
    { kind: 'contiguous' },
    { kind: 'iid' },
    { kind: 'byLabel' },
    { kind: 'dirichlet', alpha: 0.2 },
  ]

  it.each(['virtual', ...(hasMpi() ? (['mpi'] as const) : [])] as const)(
    'k-means on %s finds the same centres with every partition',
    async (fabric) => {
      const alone = await new KMeans(init).fit(blobs)
      for (const partition of fabric === 'mpi' ? partitions.slice(2, 4) : partitions) {
        const spread = { fabric, workers: 3, partition }
        const model = await new KMeans(init).fit(blobs, spread)
        expectClose([...model.clusterCenters_], [...alone.clusterCenters_], 1e-6)
        expect(model.labels_).toEqual(alone.labels_)
      }
    },
  )

  it.runIf(hasMpi())('a network learns identical parameters if each process holds only its own rows', async () => {
    const scored = await data.load('blobs', { rows: 100, testRows: 50, dims: 3, classes: 4 })
    const how = {
      model: nn.mlp([3, 4, 4]),
      optimizer: optim.sgd({ learningRate: 0.1 }),
      until: { steps: 9 },
      workers: 3,
      reproducible: true,
    }
    const rows = { data: scored, partition: { kind: 'byLabel' }, validation: 0.2, lastBatch: 'pad', globalBatchSize: 32 } as const
    const [here, apart] = [await train({ ...how, ...rows, fabric: 'virtual' }), await train({ ...how, ...rows, fabric: 'mpi' })]
    expect(apart.model.values).toEqual(here.model.values)
    expect(apart.final).toEqual(here.final)
  })

  it('fit rejects invalid partitions, weights and data', async () => {
    const refused = (spec: Partial<FitSpec>) => expect(learn({ system: 'km-lloyd', data: blobs, ...spec } as FitSpec)).rejects
    await refused({ partition: { kind: 'byLabel' }, data: line, workers: 2 }).toThrow(/linear has no classes/)
    await refused({ partition: { kind: 'random' } as never }).toThrow(/fit: partition cannot be used — expected one of/)
    await refused({ sampleWeight: [1, 2] }).toThrow(/expected 300 weights, got 2/)
    await refused({ sampleWeight: new Float32Array(300).fill(-1) }).toThrow(
      /sampleWeight of row 0 — expected a finite number of at least 0, got -1/,
    )
    await refused({ sampleWeight: new Float32Array(300) }).toThrow(/at least one weight above 0/)
    await refused({ system: 'svm-dpsvm', sampleWeight: new Float32Array(300).fill(1) }).toThrow(/counts every row once/)
    await refused({ system: 'automl-asha', partition: { kind: 'byLabel' } }).toThrow(/automl-asha does not partition its rows/)
    await refused({ system: 'automl-asha', data: line }).toThrow(/automl-asha: the target cannot be learned — expected one class per row/)
    await refused({ data: undefined as never }).toThrow(/km-lloyd learns from rows — expected a dataset/)
  })
})
