/** Workloads for trees that learn from streams. A run makes one pass over the rows, and `maxSteps` is the number of its reports. */
import type { StatisticWorkload, WorkloadRow } from './workload.ts'

const rows: readonly WorkloadRow<StatisticWorkload, 'systemOptions' | 'maxSteps'>[] = [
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
    data: 'waveform-21',
    dataOptions: { rows: 200_000, testRows: 0 },
    defaultSystems: ['st-vfdt', 'st-hht'],
    scoring: { metric: 'accuracy' },
    source: 'Breiman et al. 1984',
  },
  {
    id: 'hoeffding/mnist',
    title: 'a tree on a stream with many columns, 60,000 handwritten digits × 784',
    data: 'mnist',
    dataOptions: { testRows: 0 },
    defaultSystems: ['st-vfdt', 'st-vht'],
    scoring: { metric: 'accuracy' },
    source: 'LeCun, Bottou, Bengio, Haffner 1998',
  },
  {
    id: 'anomalies/blobs',
    title: 'a stream of 10,000 generated rows × 6, of which 1 % are anomalies',
    data: 'blobs-anomaly',
    dataOptions: { testRows: 0 },
    defaultSystems: ['ad-hst', 'ad-hst'],
    quickTest: { rows: 4000, steps: 12, score: 0.8, systemOptions: { nTrees: 6, height: 8, windowSize: 100, blockRows: 500 } },
    scoring: { metric: 'auc' },
    source: 'Tan, Ting, Liu 2011',
  },
]

export const treeStreamWorkloads = rows.map((row): StatisticWorkload => ({ kind: 'statistic', maxSteps: 50, systemOptions: {}, ...row }))
