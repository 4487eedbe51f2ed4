/** The jobs that the owners have approved with 0.4.0. */
import { type Group, LogisticRegression, Pipeline, Ridge } from 'tutti'

export async function fitCosts(group: Group): Promise<number[]> {
  const rows = await group.table('patients', { target: 'cost', ignore: ['stroke'] })
  return Array.from((await new Pipeline(['auto', new Ridge()]).fit(rows)).estimator_.coef_)
}

export async function fitPrivately(group: Group): Promise<void> {
  const rows = await group.table('patients', { target: 'stroke', ignore: ['cost'], epsilon: 3 })
  await new Pipeline(['auto', new LogisticRegression({ maxIter: 2 })]).fit(rows)
}
