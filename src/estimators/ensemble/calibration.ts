/** A fitted mapping from the scores of a classifier to probabilities. */
import { fitIsotonic, type Isotonic, isotonicAt } from './calibration/isotonic.ts'
import { fitSigmoid, type Sigmoid, sigmoidAt } from './calibration/sigmoid.ts'
import { fitTemperature } from './calibration/temperature.ts'
import { softmax } from '../../systems/shared/softmax.ts'
import type { Doubles } from '../doubles.ts'
import type { Method } from './members.ts'
import { bothClasses } from '../classifier.ts'

/** The ways to calibrate. */
export type CalibrationMethod = 'sigmoid' | 'isotonic' | 'temperature'

/** The kind of scores. With two classes, `decisionFunction` gives one per row. Otherwise there is one per class. */
export interface Scoring {
  readonly method: Method
  readonly classes: number
}

type Curve = Sigmoid | Isotonic

/** A temperature, or a curve for each class. With two classes, only the second has a curve. */
export type Calibration = number | readonly Curve[]

/** Added to probabilities before the logarithm, as in scikit-learn. */
const least = 1e-12

const widthOf = ({ method, classes }: Scoring): number => (classes === 2 && method === 'decisionFunction' ? 1 : classes)

/** Converts scores to the logits that a temperature divides, `[rows, classes]`. */
export function logitsOf(scores: Float64Array, scoring: Scoring): Float64Array {
  if (scoring.method !== 'predictProba') return widthOf(scoring) > 1 ? scores : bothClasses(scores)
  const logits = new Float64Array(scores.length)
  for (let at = 0; at < logits.length; at++) logits[at] = Math.log(scores[at] + least)
  return logits
}

/** @param labels - The class number of each row */
export function fitCalibration(
  how: CalibrationMethod,
  scores: Float64Array,
  scoring: Scoring,
  labels: ArrayLike<number>,
  weights?: ArrayLike<number>,
): Calibration {
  if (how === 'temperature') return fitTemperature(logitsOf(scores, scoring), labels, weights)
  const { classes } = scoring
  const width = widthOf(scoring)
  return (classes === 2 ? [1] : [...Array(classes).keys()]).map((c) => {
    const own = new Float64Array(labels.length)
    const isPositive = new Uint8Array(labels.length)
    for (let row = 0; row < own.length; row++) {
      own[row] = scores[row * width + Math.min(c, width - 1)]
      isPositive[row] = Number(labels[row] === c)
    }
    return (how === 'sigmoid' ? fitSigmoid : fitIsotonic)(own, isPositive, weights)
  })
}

const curveAt = (curve: Curve, score: number): number => ('x' in curve ? isotonicAt(curve, score) : sigmoidAt(curve, score))

/** The probabilities, `[rows, classes]`. */
export function calibrated(calibration: Calibration, scores: Float64Array, scoring: Scoring): Float64Array {
  const { classes } = scoring
  if (typeof calibration === 'number') {
    const cooled = logitsOf(scores, scoring).map((logit) => logit / calibration)
    return softmax(cooled, classes)
  }
  const width = widthOf(scoring)
  const shares = new Float64Array((scores.length / width) * classes)
  for (let from = 0, to = 0; to < shares.length; from += width, to += classes) {
    if (classes === 2) {
      shares[to + 1] = curveAt(calibration[0], scores[from + width - 1])
      shares[to] = 1 - shares[to + 1]
      continue
    }
    let sum = 0
    for (let c = 0; c < classes; c++) sum += shares[to + c] = curveAt(calibration[c], scores[from + c])
    for (let c = 0; c < classes; c++) shares[to + c] = sum === 0 ? 1 / classes : shares[to + c] / sum
  }
  return shares
}

/** {@link calibrated} in an ONNX graph. */
export function lowerCalibrated(calibration: Calibration, scores: string, scoring: Scoring, graph: Doubles): string {
  const width = widthOf(scoring)
  if (typeof calibration === 'number') {
    const all = width === 1 ? graph.join([graph.node('Neg', [scores]), scores]) : scores
    const logits = scoring.method === 'predictProba' ? graph.node('Log', [graph.node('Add', [graph.node('Abs', [all]), least])]) : all
    return graph.node('Softmax', [graph.node('Div', [logits, calibration])], { axis: 1 })
  }
  if (scoring.classes > 2)
    return graph.normalised(graph.join(calibration.map((curve, c) => lowerCurve(curve, graph.column(scores, c), graph))))
  const second = lowerCurve(calibration[0], graph.column(scores, width - 1), graph)
  return graph.join([graph.node('Sub', [1, second]), second])
}

function lowerCurve(curve: Curve, score: string, graph: Doubles): string {
  if (!('x' in curve)) return graph.fallingSigmoid(graph.node('Add', [graph.node('Mul', [score, curve[0]]), curve[1]]))
  // The function is its first value plus a ramp for each segment that rises. A ramp of height 0 keeps the list from being empty.
  const { x, y } = curve
  const rising = x.flatMap((start, i) => (y[i + 1] > y[i] ? [{ start, length: x[i + 1] - start, height: y[i + 1] - y[i] }] : []))
  const ramps = [...rising, { start: 0, length: 1, height: 0 }]
  const [starts, lengths, heights] = (['start', 'length', 'height'] as const).map((key) => graph.constant(ramps.map((ramp) => ramp[key])))
  const along = graph.node('Div', [graph.node('Sub', [score, starts]), lengths])
  const climbed = graph.node('Min', [graph.node('Max', [along, 0]), 1])
  return graph.node('Add', [graph.rowSums(graph.node('Mul', [climbed, heights])), y[0]])
}
