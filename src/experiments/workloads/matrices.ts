/** Workloads for products and factorisations of matrices. */
import { statisticWorkloads } from './workload.ts'

export const matrixWorkloads = statisticWorkloads([
  {
    id: 'matmul/normal',
    title: 'the product of two matrices of 1,024 × 1,024 normal random numbers',
    data: 'linear',
    dataOptions: { rows: 2048, testRows: 0, dims: 1024 },
    defaultSystems: ['mm-summa', 'mm-summa'],
    maxSteps: 2048,
    quickTest: { rows: 46, steps: 8, score: 0.99999 },
    scoring: { none: 'the result is an exact computation and no model' },
    source: 'van de Geijn, Watts 1997',
  },
  {
    id: 'pca/wide',
    title: 'principal components of generated clusters, 6,000 rows × 5,000',
    data: 'blobs',
    dataOptions: { rows: 6000, testRows: 0, dims: 5000, classes: 40 },
    defaultSystems: ['la-rsvd', 'la-rsvd'],
    maxSteps: 5,
    systemOptions: { components: 30 },
    scoring: { metric: 'explainedVariance' },
    source: 'Halko, Martinsson, Tropp 2011',
  },
  {
    id: 'ols/ill-conditioned',
    title: 'least squares, 4,096 generated rows × 22 with a condition number of about 10⁷',
    data: 'ill-conditioned',
    defaultSystems: ['la-tsqr', 'la-tsqr'],
    maxSteps: 1,
    scoring: { metric: 'rmse' },
    source: 'Demmel, Grigori, Hoemmen, Langou 2012',
  },
])
