/** Workloads for systems that learn from streams. A run makes one pass over the rows, and `maxSteps` is the number of its reports. */
import { statisticWorkloads, waveforms } from './workload.ts'

const sea = { defaultSystems: ['st-ogd', 'st-ogd'], source: 'Street, Kim 2001' } as const

const rows = [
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
  {
    id: 'hoeffding/sea',
    title: 'a tree on a stream of two classes, 50,000 generated rows of SEA',
    data: 'sea',
    dataOptions: { rows: 50_000, testRows: 0 },
    defaultSystems: ['st-vfdt', 'st-hht'],
    quickTest: { rows: 5000, steps: 30, score: 0.7 },
    scoring: { metric: 'accuracy' },
    source: 'Street, Kim 2001',
  },
  {
    id: 'hoeffding/waveform',
    title: 'a tree on a stream of three classes of waves, 200,000 generated rows × 21',
    ...waveforms(200_000),
    defaultSystems: ['st-vfdt', 'st-hht'],
    scoring: { metric: 'accuracy' },
    source: 'Breiman et al. 1984',
  },
  {
    id: 'hoeffding/mnist',
    title: 'a tree on a stream with many columns, 60,000 handwritten digits × 784',
    data: 'mnist',
    defaultSystems: ['st-vfdt', 'st-vht'],
    scoring: { metric: 'accuracy' },
    source: 'LeCun, Bottou, Bengio, Haffner 1998',
  },
  {
    id: 'anomalies/blobs',
    title: 'a stream of 10,000 generated rows × 6, of which 1 % are anomalies',
    data: 'blobs-anomaly',
    defaultSystems: ['ad-hst', 'ad-hst'],
    quickTest: { rows: 4000, steps: 12, score: 0.8, systemOptions: { nTrees: 6, height: 8, windowSize: 100, blockRows: 500 } },
    scoring: { metric: 'auc' },
    source: 'Tan, Ting, Liu 2011',
  },
] as const

export const streamWorkloads = statisticWorkloads(rows.map((row) => ({ maxSteps: 50, ...row })))
