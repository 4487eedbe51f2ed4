/** Gives the model of a fit the threshold that the user's goal asks for. */
import { concatenate } from '../../base/memory/concatenate.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { labelledRows } from '../../data/rows/unlabelled.ts'
import { take } from '../../data/rows/take.ts'
import { searchRows } from '../../estimators/automl/search-rows.ts'
import { FixedThresholdClassifier } from '../../estimators/ensemble/fixed-threshold.ts'
import { withoutThreshold } from '../../estimators/explain/model-outputs.ts'
import { withTargetInMemory } from '../../estimators/matrix.ts'
import { pick } from '../../estimators/model-selection/rows.ts'
import { Pipeline } from '../../estimators/pipeline.ts'
import type { AnyEstimator } from '../../estimators/table.ts'
import { type ThresholdGoal, thresholdFor } from '../../estimators/trust/threshold-goal.ts'
import type { Candidate, Workflow } from './workflow.ts'

interface Asked {
  readonly goal: ThresholdGoal
  readonly positive: string
  readonly seed: number
}

/** The folds of the training rows choose the threshold, so the held-out rows still give a true score. The final model keeps it. */
export async function withThreshold(workflow: Workflow, candidate: Candidate, asked: Asked): Promise<Candidate> {
  const { goal, positive } = asked
  const value = typeof goal === 'number' ? goal : thresholdFor(goal, ...(await foldAnswers(workflow, candidate, asked)))
  const decided = (pipeline: Pipeline): Pipeline => {
    // A resumed fit may have saved its threshold already.
    const plain = withoutThreshold(pipeline)
    const steps = [...plain.steps_.slice(0, -1), FixedThresholdClassifier.ofFitted(plain.estimator_, value, positive)]
    return Pipeline.ofFitted(steps as unknown as [AnyEstimator])
  }
  const scored = decided(candidate.scored)
  workflow.folder?.file.save(workflow.complete(scored))
  return { ...candidate, scored, threshold: { positive, value, goal }, refit: async () => decided(await candidate.refit()) }
}

/** The probability of the positive class for the test rows of all folds, whether they have that class, and their weights. */
async function foldAnswers({ parts, listener, clock }: Workflow, { fitOn }: Candidate, { positive, seed }: Asked) {
  clock.enter('threshold')
  await listener.onStage?.({ name: 'threshold' })
  const { data, folds, weights } = searchRows(parts, {}, lazyOf(parts.train.features) !== undefined, seed)
  const { target, classes } = withTargetInMemory(data)
  const tests = folds.map(([, test]) => test.filter((row) => target!.values[row] >= 0))
  const shares: Float64Array[] = []
  for (const [fold, [train]] of folds.entries()) {
    const model = await fitOn!(take(data, train), weights && pick(weights, train))
    const at = model.classes_.map(String).indexOf(positive)
    const both = await Promise.resolve(model.predictProba(labelledRows(take(data, tests[fold]))))
    shares.push(both.filter((_, place) => place % 2 === at))
    listener.onWork?.({ done: fold + 1, total: folds.length })
  }
  const rows = concatenate(Int32Array, tests)
  const arePositive = rows.map((row) => Number(classes![target!.values[row]] === positive))
  return [concatenate(Float64Array, shares), arePositive, weights && pick(weights, rows)] as const
}
