/** Sets of synthetic records: those of the default comparison, and a set with very many runs. */
import type { RunRecord } from '../../src/engine/records/record.ts'
import { type SyntheticOptions, syntheticRecord } from './synthetic-record.ts'

const kmeans: SyntheticOptions = {
  workload: 'kmeans/mnist',
  epochs: 20,
  globalBatchSize: 60_000,
  stepSeconds: 0.071,
  gradientBytes: 31_440,
  metric: { name: 'inertia', better: 'lower' },
  finalMetric: 2.35e9,
  firstMetric: 3.4e9,
  evaluations: 20,
}
const ols = (rows: number, stepSeconds: number): SyntheticOptions => ({
  workload: 'ols/linear',
  rows,
  epochs: 1,
  globalBatchSize: rows,
  stepSeconds,
  gradientBytes: 10_200,
  metric: { name: 'relativeError', better: 'lower' },
  finalMetric: 3.1e-7,
  evaluations: 1,
  communicateSeconds: 0.0007,
})

/**
 * LeNet-5, k-means and two sizes of least squares, each solo, parallel, distributed and (on four cores) hybrid. Two more runs lose a
 * worker.
 */
export function defaultComparison({ repeats = 1, cores = 2 }: { repeats?: number; cores?: number } = {}): RunRecord[] {
  const bases: { base: SyntheticOptions; system: string; solo: string }[] = [
    { base: {}, system: 'bsp', solo: 'solo' },
    { base: kmeans, system: 'km-lloyd', solo: 'km-lloyd' },
    { base: ols(10_000, 0.0009), system: 'lin-ols', solo: 'lin-ols' },
    { base: ols(1_000_000, 0.084), system: 'lin-ols', solo: 'lin-ols' },
  ]
  const paradigms = ['solo', 'parallel', 'distributed', ...(cores >= 4 ? (['hybrid'] as const) : [])] as const
  const seeds = Array.from({ length: repeats }, (_, i) => i + 1)
  const runs = bases.flatMap(({ base, system, solo }) =>
    seeds.flatMap((seed) =>
      paradigms.map((paradigm) => syntheticRecord({ ...base, cores, seed, paradigm, system: paradigm === 'solo' ? solo : system })),
    ),
  )
  const lost = (paradigm: 'parallel' | 'distributed') =>
    syntheticRecord({
      id: `lost-${paradigm}`,
      paradigm,
      cores,
      status: 'failed',
      error: { code: 'PEER_LOST', message: `${paradigm}: rank 1 ended in step 561 — expected 2 ranks, got 1`, details: { ranks: [1] } },
      checkpoint: `runs/lost-${paradigm}/checkpoint`,
      options: { faults: [{ rank: 1, kind: 'crash', afterOperations: 560 }] },
    })
  return [...runs, lost('parallel'), lost('distributed')]
}

/** The runs of `npm start` on four cores. @param stepSeconds - The computing time of `solo`, `bsp`, `local` and `topk` */
export function presetRuns(stepSeconds: Readonly<Record<string, number>> = {}, summary: Partial<RunRecord['summary']> = {}): RunRecord[] {
  const network = (system: string, paradigm: RunRecord['config']['paradigm'], options = {}): SyntheticOptions => ({
    system,
    paradigm,
    stepSeconds: stepSeconds[system] ?? 0.2,
    options: { reach: 0.95, ...options },
  })
  const networks = [
    network('solo', 'solo'),
    network('bsp', 'parallel'),
    network('local', 'parallel'),
    network('bsp', 'distributed'),
    network('bsp', 'hybrid'),
    { ...network('bsp', 'distributed', { faults: [{ rank: 1, kind: 'crash', afterOperations: 9 }] }), id: 'lost' },
    ...['bsp', 'topk'].map((system) => ({
      ...network(system, 'virtual', { comparison: { group: 'slow network' } }),
      threadsPerProcess: 8,
    })),
  ].map((options) => syntheticRecord({ ...options, cores: 4, epochs: 1, evaluations: 10 }))
  const clusterings = (['solo', 'parallel'] as const).map((paradigm) => {
    const record = syntheticRecord({ ...kmeans, system: 'km-lloyd', paradigm, cores: 4 })
    const { globalBatchSize: _, ...config } = record.config
    return { ...record, config }
  })
  return [...networks, ...clusterings].map((record) => ({ ...record, summary: { ...record.summary, ...summary } }))
}

/** Fifty runs of one workload: five systems, two fabrics, five worker counts, on eight cores. */
export function manyRuns(): RunRecord[] {
  const systems = ['bsp', 'ssp', 'asp', 'local', 'hvd']
  const solo = [1, 2].map((seed) => syntheticRecord({ seed, cores: 8 }))
  const spread = systems.flatMap((system, s) =>
    (['parallel', 'distributed'] as const).flatMap((paradigm) =>
      [2, 3, 4, 6, 8].map((workers) =>
        syntheticRecord({
          system,
          paradigm,
          cores: 8,
          seed: 1 + s,
          processes: paradigm === 'parallel' ? 1 : workers,
          threadsPerProcess: paradigm === 'parallel' ? workers : 1,
          communicateSeconds: (paradigm === 'parallel' ? 0.0002 : 0.0006) * (1 + 0.3 * s) * Math.log2(workers),
          finalMetric: 0.985 - 0.002 * s,
          asynchronous: system === 'asp' || system === 'ssp',
          evaluations: 12,
        }),
      ),
    ),
  )
  return [...solo, ...spread]
}
