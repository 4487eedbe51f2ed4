/** Workloads from the papers on distributed boosting. */
import { statisticWorkloads } from './workload.ts'

const texts = {
  defaultSystems: ['boost-mr-grid', 'boost-mr-grid'],
  source: 'Sarnovsky, Vronc 2014',
  scoring: { metric: 'accuracy' },
} as const

export const boostingWorkloads = statisticWorkloads([
  {
    id: 'boosting/led',
    title: 'boosted trees, ten digits on a generated faulty display',
    data: 'led-24',
    dataOptions: { rows: 6000, testRows: 0 },
    defaultSystems: ['boost-lo-par', 'boost-lo-par'],
    maxSteps: 60,
    scoring: { metric: 'accuracy' },
    source: 'Lazarevic, Obradovic 2002',
  },
  {
    id: 'boosting/twonorm',
    title: 'boosted stumps, two overlapping Gaussians, 20,000 generated rows × 20',
    data: 'twonorm',
    dataOptions: { rows: 20_000, testRows: 0 },
    defaultSystems: ['boost-preweak', 'boost-preweak'],
    maxSteps: 60,
    systemOptions: { depth: 1, localRounds: 60 },
    scoring: { metric: 'accuracy' },
    source: 'Cooper, Reyzin 2017',
  },
  {
    id: 'boosting/wide',
    title: 'boosted trees, two overlapping Gaussians, 20,000 generated rows × 200',
    data: 'twonorm',
    dataOptions: { rows: 20_000, testRows: 0, dims: 200 },
    defaultSystems: ['gbt-hist', 'gbt-hist'],
    maxSteps: 50,
    scoring: { metric: 'accuracy' },
    source: 'Breiman 1996',
  },
  {
    id: 'gbt/friedman',
    title: 'boosted regression trees, 100,000 generated rows × 50, of which five columns matter',
    data: 'friedman',
    dataOptions: { rows: 100_000, testRows: 0, dims: 50 },
    defaultSystems: ['gbt-hist', 'gbt-hist'],
    maxSteps: 100,
    systemOptions: { leaves: 63 },
    scoring: { metric: 'rmse' },
    source: 'Friedman 1991',
  },
  {
    id: 'boosting/thresholds',
    title: 'boosted stumps, 65,536 generated rows that one threshold separates, with one wrong label in 10,000',
    data: 'thresholds',
    defaultSystems: ['boost-resilient', 'boost-resilient'],
    maxSteps: 100,
    quickTest: { rows: 6000, steps: 8, score: 0.01, systemOptions: { rounds: 24, sample: 20 } },
    scoring: { metric: 'accuracy' },
    source: 'Filmus, Mehalel, Moran 2022',
  },
  {
    ...texts,
    id: 'boosting/reuters',
    title: 'boosted stumps, news stories of eight topics by their words',
    data: 'r8-counts',
    maxSteps: 8,
  },
  {
    ...texts,
    id: 'boosting/ohsumed',
    title: 'boosted stumps, medical abstracts of 23 topics by their words',
    data: 'ohsumed-counts',
    maxSteps: 23,
  },
])
