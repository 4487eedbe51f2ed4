/**
 * Federated learning for a few large clients and for many small ones. Run it with `tutti exec examples/federated.ts`.
 *
 * Four lenders predict incomes without showing the server their updates. Then each patient is a client, and the model is private.
 */
import { data, LogisticRegression, Pipeline } from 'tutti'

const logistic = (rounds: number) => new Pipeline(['auto', new LogisticRegression({ maxIter: rounds })])
const percent = (accuracy: number): string => `${(100 * accuracy).toFixed(1)} %`

// The lenders have different shares of high incomes, so the proximal term keeps their models together.
const customers = await data.load('adult')
const lenders = await logistic(6).fit(customers, {
  system: 'fl-secagg',
  systemOptions: { clients: 4, share: 1, epochs: 1, mu: 0.01 },
  partition: { kind: 'dirichlet', alpha: 5 },
  workers: 3,
})
const central = await logistic(100).fit(customers)
const [secure, pooled] = [lenders.score(customers.test!), central.score(customers.test!)]
console.log(`4 lenders, secure aggregation: accuracy ${percent(secure)}; with all rows in one place ${percent(pooled)}`)

// One row per client protects each patient. All three techniques are combined here.
const [patients, test] = data.split(await data.load('breast-cancer'), { test: 0.2, seed: 1 })
const diagnosis = await logistic(12).fit(patients, {
  system: 'fl-dp',
  systemOptions: { clients: patients.rows, share: 0.04, epochs: 2, epsilon: 3, delta: 1e-5, clip: 0.1, secure: true, mu: 0.01 },
  workers: 3,
})
const { epsilon, delta } = diagnosis.estimator_.run_.summary.privacy!
const accuracy = diagnosis.score(test)
console.log(
  `${patients.rows} patients, differential privacy: accuracy ${percent(accuracy)} at epsilon ${epsilon.toFixed(2)} and delta ${delta}`,
)

if (secure < pooled - 0.02 || accuracy < 0.8) process.exitCode = 1
