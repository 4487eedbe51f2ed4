/** Workloads for the systems that cluster columns, samples or classifiers, and for the pixels of an image. */
import { statisticWorkloads } from './workload.ts'

const kMeans = { defaultSystems: ['km-lloyd', 'km-lloyd'], maxSteps: 100, scoring: { metric: 'inertiaPerRow' } } as const

export const clusteringWorkloads = statisticWorkloads([
  {
    ...kMeans,
    id: 'kmeans/blobs-wide',
    title: 'k-means, 10 clusters of 8,000 generated rows × 90, the width of YearPredictionMSD',
    data: 'blobs',
    dataOptions: { rows: 8000, testRows: 0, dims: 90, classes: 10 },
    systemOptions: { k: 10 },
    quickTest: { rows: 200, steps: 5, score: 22_000 },
    source: 'Ding, Liu, Huang, Li 2016',
  },
  {
    ...kMeans,
    id: 'kmeans/yearprediction',
    title: 'k-means, 10 clusters of songs by their timbre',
    data: 'yearprediction',
    systemOptions: { k: 10 },
    scoring: { metric: 'inertiaPerRow', on: 'training' },
    source: 'Ding, Liu, Huang, Li 2016',
  },
  {
    ...kMeans,
    id: 'kmeans/blobs-genes',
    title: 'k-means, 4 clusters of 1,000 generated rows × 200, in the shape of gene expressions',
    data: 'blobs',
    dataOptions: { rows: 1000, testRows: 0, dims: 200, classes: 4 },
    systemOptions: { k: 4 },
    quickTest: { rows: 60, steps: 20, score: 13_000, systemOptions: { samples: 12 } },
    source: 'Monti, Tamayo, Mesirov, Golub 2003',
  },
  {
    ...kMeans,
    id: 'kmeans/intensities',
    title: 'k-means, 4 tissues among the generated intensities of 256 × 256 pixels',
    data: 'blobs',
    dataOptions: { rows: 65_536, testRows: 0, dims: 1, classes: 4, noise: 0.2 },
    systemOptions: { k: 4 },
    source: 'Benchara, Youssfi 2021',
  },
  {
    id: 'classifiers/concepts',
    title: 'clusters of the trees of 12 generated databases with 3 different rules',
    data: 'concepts',
    defaultSystems: ['clf-cluster', 'clf-cluster'],
    maxSteps: 2,
    quickTest: { steps: 5, score: 0.5 },
    isOrdered: true,
    scoring: { metric: 'accuracy' },
    source: 'Tsoumakas, Angelis, Vlahavas 2004',
  },
])
