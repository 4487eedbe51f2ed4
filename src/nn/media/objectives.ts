/** The loss and the metric for each kind of target. */
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import type { TargetName } from '../../data/media/collection.ts'
import { gridPlanes, numGridPlanes } from '../../data/media/targets/grid-planes.ts'
import { abs, add, concat, exp, log, logSoftmax, mul, relu, scale, sigmoid, slice, sub, sum, transpose } from '../layers/index.ts'
import type { BuiltInLoss } from '../losses.ts'
import type { MetricName } from '../metrics.ts'
import type { LossFunction } from '../trace-loss.ts'
import type { Tensor } from '../trace.ts'

const transcriptLoss: LossFunction = (logits, letters) =>
  logits.builder.add('ctc', [logSoftmax(logits), letters.builder.add('toInt', [letters], {})], {})

/**
 * The classes learn their heat, and cells that are already right hardly count. The boxes learn by their absolute error.
 * @see Li et al., Generalized focal loss, NeurIPS 2020
 */
const boxLoss: LossFunction = (output, grid) => {
  const classes = Number(output.shape[1]) - 4
  const plane = (name: keyof typeof gridPlanes): Tensor => slice(grid, 1, gridPlanes[name], gridPlanes[name] + 1)
  const numbers = grid.builder.add('constant', [], { values: upTo(classes), shape: [classes, 1, 1], dtype: 'float32' })
  const heat = mul(relu(sub(1, abs(sub(plane('class'), numbers)))), plane('heat'))
  const logits = slice(output, 1, 0, classes)
  const entropy = add(sub(relu(logits), mul(logits, heat)), log(add(exp(scale(abs(logits), -1)), 1)))
  const miss = sub(sigmoid(logits), heat)

  const errors = abs(sub(slice(output, 1, classes, classes + 4), slice(grid, 1, gridPlanes.x, numGridPlanes)))
  // The error of a centre counts relative to the side of its box.
  const ofCentre = mul(exp(scale(relu(slice(grid, 1, gridPlanes.logWidth, numGridPlanes)), -1)), plane('weight'))
  const weights = concat([scale(ofCentre, 2), plane('weight'), plane('weight')], 1)
  return add(sum(mul(mul(miss, miss), entropy), [1, 2, 3]), sum(mul(errors, weights), [1, 2, 3]))
}

/** With 0, rare classes are never found. With 1, all classes count equally, and the model draws the rare ones too large. */
const rarityPower = 0.6
const leastShare = 1e-4

/** The cross-entropy in which the pixels of rare classes count more. @param shares - The share of each class among the pixels */
export function maskLoss(shares: readonly number[]): LossFunction {
  const weights = shares.map((share) => Math.max(share, leastShare) ** -rarityPower)
  const meanWeight = sumOf(weights.map((weight, at) => weight * shares[at]!))
  const values = weights.map((weight) => (-shares.length * weight) / meanWeight)
  return (output, truth) => {
    const factors = output.builder.add('constant', [], { values, shape: [values.length, 1, 1], dtype: 'float32' })
    const logs = transpose(logSoftmax(transpose(output, [0, 2, 3, 1])), [0, 3, 1, 2])
    return mul(mul(truth, factors), logs)
  }
}

export const objectives: Readonly<Record<TargetName, { readonly loss: BuiltInLoss | LossFunction; readonly metric: MetricName }>> = {
  classes: { loss: 'cross-entropy', metric: 'accuracy' },
  values: { loss: 'mean-squared-error', metric: 'rmse' },
  text: { loss: transcriptLoss, metric: 'loss' },
  mask: { loss: 'cross-entropy', metric: 'meanIou' },
  boxes: { loss: boxLoss, metric: 'loss' },
}
