/** Workloads for systems that learn from streams. A run makes one pass over the rows, and `maxSteps` is the number of its reports. */
import type { StatisticWorkload, WorkloadRow } from './workload.ts'

const sea = { defaultSystems: ['st-ogd', 'st-ogd'], source: 'Street, Kim 2001' } as const

const rows: readonly WorkloadRow<StatisticWorkload, 'dataOptions' | 'systemOptions' | 'maxSteps'>[] = [
  {
    ...sea,
    id: 'stream/sea',
    title: 'a stream of two classes, 50,000 generated rows of SEA',
    data: 'sea',
    dataOptions: { rows: 50_000, testRows: 0 },
    systemOptions: { batchRows: 32 },
    quickTest: { rows: 2000, steps: 20, score: 0.6 },
    scoring: { metric: 'accuracy' },
  },
  {
    ...sea,
    id: 'stream/sea-drift',
    title: 'a stream whose classes change three times, 60,000 generated rows of SEA',
    data: 'sea-drift',
    scoring: { prequential: 'classification' },
  },
  {
    id: 'stream/logistic',
    title: 'a stream from a logistic model, 20,000 generated rows × 10',
    data: 'logistic',
    defaultSystems: ['st-ogd', 'st-ogd'],
    scoring: { metric: 'accuracy' },
    source: 'Zinkevich 2003',
  },
  {
    id: 'stream/moving-blobs',
    title: 'a stream of five clusters that move, 50,000 generated rows × 5',
    data: 'moving-blobs',
    defaultSystems: ['st-kmeans', 'st-kmeans'],
    systemOptions: { k: 5 },
    quickTest: { rows: 2000, steps: 20, score: 0.5 },
    scoring: { prequential: 'clustering' },
    source: 'Freeman 2015',
  },
]

export const streamWorkloads = rows.map(
  (row): StatisticWorkload => ({ kind: 'statistic', dataOptions: { testRows: 0 }, maxSteps: 50, systemOptions: {}, ...row }),
)
