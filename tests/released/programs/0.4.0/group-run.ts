/** A fit between sites whose default batch size and learning rate have changed since 0.4.0. */
import { type Group, MLPClassifier, Pipeline } from 'tutti'

export async function fitNetwork(group: Group, how: object): Promise<void> {
  const rows = await group.table('patients', { target: 'stroke', ignore: ['cost'] })
  await new Pipeline(['auto', new MLPClassifier({ hiddenLayerSizes: [4], maxIter: 30 })]).fit(rows, how)
}
