import { groupBy } from '../../base/group-by.ts'
import { upTo } from '../../base/up-to.ts'
import { secretRng } from '../../engine/privacy/secret-rng.ts'
import { LogisticRegression } from '../../estimators/linear/logistic-regression.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { noisyTerm } from '../shared/noisy-scores.ts'
import { asTokens } from '../shared/pretrained.ts'
import type { RequestFor } from '../shared/request.ts'
import { scoringCost, sendScores } from '../shared/scores.ts'
import { spend } from './ledger.ts'
import { estimatorAt, networkAt, ownEstimator, ownNetwork, prepared } from './own-model.ts'
import { mayShare, tellOwnScores } from './own-scores.ts'
import type { OwnTable, Selected } from './own-table.ts'
import { predictAlone } from './predict-alone.ts'
import { refuseUnless } from './rules.ts'
import type { Outcome, Task } from './task.ts'
import { generates } from '../../nn/inference/generation/generates.ts'
import { scoreTokens } from '../../nn/inference/generation/score-tokens.ts'
import { tokenRowsAt } from './token-rows.ts'

/** Carries out an approved request to score a model. */
export async function scoreAtSite(request: RequestFor<'score'>, task: Task, { train, test }: Selected): Promise<Outcome> {
  const { attempt, dir, rules, table } = task
  const { model, epsilon, columns, target, heldOut } = request
  const numbers = heldOut > 0 ? test : train
  const given = 'estimator' in model ? undefined : await ownNetwork(model, dir, rules)
  await using network = given instanceof TrainedModel ? given : undefined
  if (network && generates(network)) {
    const rows = await tokenRowsAt(request, network, task, numbers)
    const { loss, tokens } = await scoreTokens(network, rows, { intraOpThreads: rules.cores, signal: attempt.signal })
    await (await attempt.openSums())(Float64Array.of(loss, tokens))
    return {}
  }
  const texts = network?.table.text && table.textsOf(columns[0]?.name ?? '', numbers)
  refuseUnless(!texts || !request.ranksColumns, 'a model of texts has no columns to rank')
  const prepare = texts ? (rows: Parameters<typeof asTokens>[0]) => asTokens(rows, texts, network) : prepared(request, rules)
  // A graph can mix the rows of a batch, but the noise covers only one prediction for each row.
  const options = { intraOpThreads: rules.cores, ...(epsilon !== undefined && { batchSize: 1 }) }
  const own = 'estimator' in model ? ownEstimator(model.estimator, model.bytes) : network!
  const predicting = own instanceof TrainedModel ? networkAt(own, prepare, options) : estimatorAt(own, prepare)
  const labelled = labelledRows(request, table, numbers)
  const scored = { ...labelled, ...(await predicting.predict(labelled.rows)) }

  const sum = await attempt.openSums()
  if (epsilon === undefined) await sendScores(request, scored, predicting, sum)
  else {
    spend(dir, scoringCost(epsilon))
    await sum(noisyTerm({ classes: target!.classes!, epsilon, heldOut }, scored, labelledRows(request, table, train), secretRng()))
  }
  if (!target) return {}
  const isShared = request.listsSites && epsilon === undefined && (await mayShare(task, sum))
  const like = epsilon !== undefined && own instanceof LogisticRegression ? withoutRounds(own) : own
  const alone = () => predictAlone(like, prepare(table.rowsOf(request, train)), prepare(scored.rows), task)
  const ownScores = await tellOwnScores(task, scored, request.fitsAlone && heldOut > 0 && !texts ? alone : undefined)
  return isShared ? { ownScores } : {}
}

/** In a private fit, `maxIter` counts the rounds. The usual solver needs more steps. */
function withoutRounds({ options: { maxIter: _, ...options } }: LogisticRegression): LogisticRegression {
  return new LogisticRegression(options)
}

function labelledRows(request: RequestFor<'score'>, table: OwnTable, numbers: Int32Array) {
  const rows = table.rowsOf(request, numbers)
  // With differential privacy, only the owner's rule may say which rows belong together.
  const cases = request.epsilon === undefined ? table.casesOf(numbers) : (table.personsOf(numbers) ?? numbers)
  const persons = groupBy(upTo(numbers.length), (at) => cases[at]!)
  return { rows, truth: rows.target?.values ?? [], persons }
}
