import { differ } from './differential.ts'

differ('factors', {
  ALS: { options: { maxIter: 400 }, tolerance: 1e-3 },
  'ALS implicit': { options: { maxIter: 400 }, tolerance: 1e-3 },
  // Stochastic steps only end near the optimum.
  MatrixFactorization: { options: { learningRate: 0.05, slowing: 0.001, maxIter: 1000 }, tolerance: 0.05 },
})
