import { describe, expect, it } from 'vitest'
import { data, nn, optim, train, type TrainSpec } from '../../../dist/index.js'
import { runWhole } from '../../../dist/experiments/workloads/run.js'
import { hasMpi } from '../../contracts/built.ts'

describe('ssl-labelprop', () => {
  const run = (steps: number, systemOptions: object = {}) =>
    runWhole('labelprop/waveform', { fabric: 'virtual', workers: 2, rows: 300, until: { steps }, systemOptions: { ...systemOptions } })

  it('reaches more rows with every step', async () => {
    expect((await run(8)).summary.finalMetric).toBeGreaterThan((await run(1)).summary.finalMetric! + 0.1)
  })

  it('leaves only the given labels if alpha is 0', async () => {
    const { values } = (await run(5, { alpha: 0 })).learned['scores']!
    expect([...values].filter((value) => value !== 0)).toEqual(Array(30).fill(1))
  })
})

describe('al-pool', () => {
  const run = (options: object) => runWhole('active/waveform', { fabric: 'virtual', rows: 800, until: { steps: 3 }, ...options })

  it('never asks twice for a row, and asks for doubtful ones', async () => {
    const [margin, random] = [await run({}), await run({ systemOptions: { strategy: 'random' } })]
    expect(new Set(margin.learned['rows']!.values).size).toBe(30)
    const certainty = ({ learned }: typeof margin): number => [...learned['certainties']!.values].reduce((a, b) => a + b) / 30
    expect(certainty(margin)).toBeLessThan(certainty(random) - 0.2)
  })

  it.skipIf(!hasMpi())('asks for the same rows on mpi', async () => {
    expect((await run({ fabric: 'mpi', workers: 2 })).learned).toEqual((await run({})).learned)
  })
})

describe('ssl-fixmatch', () => {
  /** Bright and dark images of 6 × 6 pixels. Only the first eight have a label. @param other - Changes the unlabelled images */
  const images = (other = 0) => {
    const features = Float32Array.from({ length: 40 * 36 }, (_, i) => (Math.floor(i / 36) % 2) + Math.sin(i + (i < 8 * 36 ? 0 : other)) / 4)
    const target = Array.from({ length: 40 }, (_, row) => (row < 8 ? row % 2 : -1))
    return data.fromArrays({ features, rowShape: [1, 6, 6], target, unlabelled: 'keep' })
  }
  const spec = { system: 'ssl-fixmatch', model: nn.mlp([36, 2]), optimizer: optim.sgd({ learningRate: 0.1 }), globalBatchSize: 6 }
  const learn = async (more: Partial<TrainSpec>): Promise<number[]> => {
    const { model } = await train({ ...spec, data: images(), fabric: 'virtual', until: { steps: 12 }, ...more })
    return Object.values(model.values).flatMap((values) => [...values])
  }
  const distance = (a: number[], b: number[]): number => Math.max(...a.map((value, at) => Math.abs(value - b[at]!)))

  it('learns from unlabelled images only if it is sure of them', async () => {
    const supervised = await learn({ systemOptions: { weight: 0 } })
    expect(await learn({ data: images(1), systemOptions: { threshold: 1.1 } })).toEqual(supervised)
    const systemOptions = { threshold: 0.6 }
    expect(distance(await learn({ systemOptions }), await learn({ data: images(1), systemOptions }))).toBeGreaterThan(1e-3)
  })

  it.each(['virtual', 'threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const)('equals one worker on %s', async (fabric) => {
    const systemOptions = { threshold: 0.6 }
    const workers = fabric === 'virtual' ? 4 : 2
    expect(distance(await learn({ systemOptions, fabric, workers }), await learn({ systemOptions }))).toBeLessThan(1e-5)
  })

  it.each(['virtual', ...(hasMpi() ? (['mpi'] as const) : [])] as const)('divides the validation rows on %s', async (fabric) => {
    // One of the four virtual workers gets no row.
    const features = images(1).features.values.slice(0, 3 * 36)
    const validation = data.fromArrays({ features, rowShape: [1, 6, 6], target: [0, 1, 1], unlabelled: 'keep' })
    const scores = async (more: Partial<TrainSpec>) => {
      const { metrics } = await train({ ...spec, data: images(), validation, until: { steps: 4 }, ...more })
      return metrics.flatMap((row) => (row.kind === 'evaluation' ? [row.loss!, row.metric] : []))
    }
    const alone = await scores({ fabric: 'virtual' })
    expect(alone).toHaveLength(8)
    expect(distance(await scores({ fabric, workers: fabric === 'virtual' ? 4 : 2 }), alone)).toBeLessThan(1e-5)
  })

  it.skipIf(!hasMpi())('equals one worker on hybrid', async () => {
    const systemOptions = { threshold: 0.6 }
    const hybrid = await learn({ systemOptions, fabric: 'hybrid', workers: 4, threadsPerProcess: 2 })
    expect(distance(hybrid, await learn({ systemOptions }))).toBeLessThan(1e-5)
  })

  it('rejects tables, and images without any label', async () => {
    const { features, target } = images()
    const flat = data.fromArrays({ features: features.values, target: target!.values, unlabelled: 'keep' })
    await expect(learn({ data: flat })).rejects.toThrow(/ssl-fixmatch: the rows are not images/)
    const none = { features: features.values, rowShape: [6, 6], target: Array<number>(40).fill(-1), classes: ['a', 'b'] }
    await expect(learn({ data: data.fromArrays({ ...none, unlabelled: 'keep' }) })).rejects.toThrow(/no image has a label/)
  })
})
