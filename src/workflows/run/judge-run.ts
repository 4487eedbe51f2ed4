/** Compares a trained network with the simplest baseline, as a fit does. */
import { upTo } from '../../base/up-to.ts'
import { mean } from '../../base/statistics.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { take } from '../../data/rows/take.ts'
import type { Dataset } from '../../data/dataset.ts'
import { labelledRows } from '../../data/rows/unlabelled.ts'
import type { RunJudgement } from '../../engine/records/record.ts'
import { type SplitRule, splitFacts } from '../../estimators/model-selection/split-rule.ts'
import { withDependence } from '../../estimators/trust/dependence.ts'
import { emptyTally, usualTarget } from '../../estimators/trust/held-out-scores.ts'
import type { PredictedSample } from '../../estimators/trust/predicted-sample.ts'
import { evenSample, rowsAtHand } from '../../estimators/trust/sample.ts'
import { verdictOf } from '../../estimators/trust/verdict.ts'
import type { DeviceChoice } from '../../nn/device-choice.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { f1OfLabels } from '../../data/label-lists.ts'
import { scoresTwoClasses } from '../../nn/inference/network-answers.ts'
import { predictsTokens } from '../../nn/shorten.ts'

/** A verdict needs no more rows than these. A pretrained model takes far longer for each. */
const mostRows = { usual: 10_000, pretrained: 1000 } as const

/** More values for a row are rather an array, such as an image, than a list of targets. */
const mostTargets = 100

/** The held-out rows of a run, and how they were chosen. */
export interface Judging {
  readonly rule: SplitRule
  readonly train: Dataset
  readonly test: Dataset
}

/** Undefined unless the network predicts one class, or some values or labels, for each row. */
export async function judgeNetwork(model: TrainedModel, judging: Judging, choice: DeviceChoice): Promise<RunJudgement | undefined> {
  const { shape = [], dtype } = judging.test.target ?? {}
  const areSeveral = shape.length === 2 && dtype !== 'int32'
  if ((shape.length !== 1 && !areSeveral) || predictsTokens(model.model)) return undefined
  if (areSeveral && shape[1]! > mostTargets) return undefined
  const most = mostRows[model.origin ? 'pretrained' : 'usual'] / (shape[1] ?? 1)
  const test = labelledRows(evenSample(rowsAtHand(judging.test), Math.ceil(most)))
  const { classes } = test
  const { values, labels, probabilities } = await model.predict(test, choice)
  if (areSeveral) return judgeTargets(probabilities ?? values, { ...judging, test }, probabilities !== undefined)
  if (scoresTwoClasses(model)) {
    const shares = Array.from(values, (score) => 1 / (1 + Math.exp(-score)))
    const outputs = { values: Float64Array.from(shares.flatMap((share) => [1 - share, share])), classes: classes! }
    return judgePredictions(
      Array.from(values, (score) => Number(score > 0)),
      { ...judging, test },
      outputs,
    )
  }
  if (classes ? !labels : values.length !== test.rows) return undefined
  const predicted = classes ? labels!.map((label) => classes.indexOf(label)) : values
  const outputs = { values: Float64Array.from(probabilities ?? values), classes: model.classes ?? [] }
  return judgePredictions(predicted, { ...judging, test }, outputs)
}

/** Judges all targets of the rows together, each as its distance from its own mean. */
function judgeTargets(predicted: Float32Array, { rule, test }: Judging, areLabels: boolean): RunJudgement | undefined {
  const { values: truth } = test.target!
  const width = truth.length / test.rows
  if (predicted.length !== truth.length) return undefined
  const means = upTo(width).map((at) => mean(upTo(test.rows).map((row) => truth[row * width + at]!)))
  const centred = (values: ArrayLike<number>): Float64Array<ArrayBuffer> =>
    Float64Array.from(values, (value, at) => value - means[at % width]!)
  const target = { dtype: 'float64', shape: [truth.length], values: centred(truth) } as const
  const repeated = take(
    changeDataset(test, { target: undefined, classes: undefined }),
    upTo(truth.length).map((at) => Math.floor(at / width)),
  )
  const cells = changeDataset(repeated, { target })
  const judgement = judgePredictions(centred(predicted), { rule, train: cells, test: cells })
  if (!areLabels) return judgement
  const [own, usual] = [predicted, upTo(truth.length).map((at) => means[at % width]!)].map((shares) => f1OfLabels(truth, shares).toFixed(3))
  const text = `Its F1 score is ${own}; always predicting the labels that most rows have gives ${usual}.`
  return { ...judgement, verdict: { ...judgement.verdict, text } }
}

/** @param predicted - A value or the position of a class, for each row of `test`. The baseline is the best constant for these rows */
export function judgePredictions(
  predicted: ArrayLike<number>,
  { rule, train, test }: Judging,
  outputs: Pick<PredictedSample, 'values' | 'classes'> = { values: new Float64Array(0), classes: [] },
): RunJudgement {
  const truth = test.target!.values
  const usual = usualTarget(test)
  const tally = emptyTally(test, { usual, mean: usual })
  for (const row of upTo(test.rows)) tally.add(predicted[row]!, truth[row]!, 1)
  const scores = withDependence(tally.scores(), rule, train, test)
  const unfound = scores.task === 'classes' ? scores.classes.filter((_, at) => scores.support[at]! > 0 && scores.hits[at] === 0) : []
  return { split: splitFacts(rule), verdict: verdictOf(scores, { truth, ...outputs }, []), ...(unfound.length > 0 && { unfound }) }
}
