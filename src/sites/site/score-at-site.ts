import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { asTokens } from '../shared/pretrained.ts'
import type { RequestFor } from '../shared/request.ts'
import { scoringCost, sendScores } from '../shared/scores.ts'
import { requireBudget, spend } from './ledger.ts'
import { estimatorAt, networkAt, ownNetwork, prepared } from './own-model.ts'
import type { Selected } from './own-table.ts'
import { refuseUnless } from './rules.ts'
import type { Outcome, Task } from './task.ts'

/** Carries out an approved request to score a model. */
export async function scoreAtSite(request: RequestFor<'score'>, task: Task, { train, test }: Selected): Promise<Outcome> {
  const { attempt, dir, rules, table } = task
  const { model, epsilon, columns } = request
  const numbers = request.heldOut > 0 ? test : train
  const cost = epsilon === undefined ? undefined : scoringCost(epsilon)
  if (cost) requireBudget(dir, rules, cost)
  const given = 'estimator' in model ? undefined : await ownNetwork(model, dir, rules)
  await using network = given instanceof TrainedModel ? given : undefined
  const texts = network?.table.text && table.textsOf(columns[0]?.name ?? '', numbers)
  refuseUnless(!texts || !request.ranksColumns, 'a model of texts has no columns to rank')
  const prepare = texts ? (rows: Parameters<typeof asTokens>[0]) => asTokens(rows, texts, network) : prepared(request, rules)
  // A graph can mix the rows of a batch, but the noise covers only one prediction for each row.
  const options = { intraOpThreads: rules.cores, ...(cost && { batchSize: 1 }) }
  const predicting = 'estimator' in model ? estimatorAt(model.estimator, model.bytes, prepare) : networkAt(network!, prepare, options)
  const sum = await attempt.openSums()
  if (cost) spend(dir, cost)
  await sendScores(request, table.rowsOf(request, numbers), predicting, sum)
  return {}
}
