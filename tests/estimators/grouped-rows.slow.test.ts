import { expect, it } from 'vitest'
import { CalibratedClassifierCV, data, GaussianNB, GroupKFold, Pipeline, Ridge, SelfTrainingClassifier } from '../../dist/index.js'

it('a pipeline partitions by a text column that its steps encode', async () => {
  const rows = Array.from({ length: 40 }, (_, i) => ({ region: i % 4 ? 'north' : 'south', x: i % 7, y: (i % 7) / 3 }))
  const table = data.fromRecords(rows, { target: 'y' })
  const fitted = (how = {}) => new Pipeline(['auto', new Ridge()]).fit(table, how)
  const byRegion = await fitted({ workers: 2, fabric: 'virtual', partition: { kind: 'byGroup', column: 'region' } })
  expect([...byRegion.predict(table)]).toEqual([...(await fitted()).predict(table)].map((value) => expect.closeTo(value, 4)))
})

it('self-training passes the groups of the labelled rows to its classifier', async () => {
  const x = Array.from({ length: 36 }, (_, i) => [(i % 2) * 9 + (i % 5)])
  const estimator = new CalibratedClassifierCV({ estimator: new GaussianNB(), cv: new GroupKFold({ nSplits: 3 }) })
  const how: object = { groups: x.map((_, i) => i % 3) }
  const model = await new SelfTrainingClassifier({ estimator, maxIter: 1 }).fit(
    x,
    x.map((_, i) => (i < 24 ? i % 2 : -1)),
    how,
  )
  expect([...model.predict([[1], [11]])]).toEqual([0, 1])
})
