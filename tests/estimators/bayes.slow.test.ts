import { expect, it } from 'vitest'
import { GaussianNB, MultinomialNB } from '../../dist/estimators/index.js'
import { conform } from './conformance.ts'

conform('bayes', {
  GaussianNB: { make: (options) => new GaussianNB(options) as never, target: 'classes', refuses: 'gbt-hist' },
  MultinomialNB: { make: (options) => new MultinomialNB(options) as never, x: 'counts', target: 'classes', refuses: 'gbt-hist' },
})

it('GaussianNB computes its smoothing from the unweighted rows', async () => {
  const x = [
    [0, 0],
    [2e-5, 0],
    [1e-5, 0],
    [3e-5, 0],
    [0, 1],
    [0, 1],
  ]
  const model = await new GaussianNB().fit(x, [0, 0, 1, 1, 0, 1], { sampleWeight: [1, 1, 1, 1, 0, 0] })
  // Expected values: scikit-learn 1.9.1.
  expect(model.predictProba([[0, 0]])[0]).toBeCloseTo(0.6143222, 6)
  expect(model.var_[1]! * 1e10).toBeCloseTo(2.2222222, 6)
})
