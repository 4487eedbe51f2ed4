/** Charts of the scores or probabilities that a classifier gives to each class. */
import { DataError } from '../../base/errors.ts'
import type { Label, Truth } from '../../data/metrics/labels.ts'
import { positive } from '../../data/metrics/precision-recall.ts'
import { type Scored, scoredRows, type Scores } from '../../data/metrics/probabilities.ts'
import * as ranking from '../../data/metrics/ranking.ts'
import { weightAt } from '../../data/metrics/weights.ts'
import { plot, type Series } from '../../base/charts/plot.ts'
import { shortened } from '../../base/charts/svg.ts'

/** Options of {@link rocCurve} and {@link precisionRecallCurve}. */
export interface CurveChartOptions extends ranking.CurveOptions {
  /** The maximum number of curves; the classes with the smallest areas are drawn (default: all). */
  readonly most?: number
}

/** One class against all others: 1 or 0 for each row, and the score of that class. */
interface OneClass {
  readonly label: Label
  readonly truth: Int32Array
  readonly scores: Float64Array
}

const unit = [0, 1] as const

/** The positive class of two, or the class of `posLabel`. Undefined if all classes are meant. */
function onlyClass(who: string, scored: Scored, { posLabel }: ranking.CurveOptions): number | undefined {
  if (scored.labels.length > 2 && posLabel === undefined) return undefined
  return scored.labels.map(String).indexOf(String(positive(who, scored, posLabel, 'posLabel')))
}

function oneClass({ labels, truth, scores, width }: Scored, label: number): OneClass {
  const own = new Float64Array(truth.length).map((_, row) => scores[width === 1 ? row : row * width + label]!)
  return { label: labels[label]!, truth: truth.map((each) => Number(each === label)), scores: own }
}

/** The classes to draw. A class has no curve if all rows or no rows belong to it. */
function classesOf(who: string, truth: Truth, scores: Scores, options: CurveChartOptions): OneClass[] {
  const scored = scoredRows(who, truth, scores, options)
  const only = onlyClass(who, scored, options)
  const present = new Set(scored.truth)
  const drawn = only === undefined ? [...scored.labels.keys()] : [only]
  return drawn.filter((label) => present.has(label) && present.size > 1).map((label) => oneClass(scored, label))
}

function worst(curves: readonly (Series & { readonly label: Label; readonly area: number })[], most = curves.length): Series[] {
  const shown = curves.length > most ? curves.toSorted((a, b) => a.area - b.area).slice(0, most) : curves
  return shown.map(({ x, y, label, area }) => ({ x, y, name: `${shortened(String(label), 28)} (${area.toFixed(3)})` }))
}

const weighted = ({ sampleWeight }: ranking.CurveOptions) => (sampleWeight ? { sampleWeight } : {})

/**
 * Draws ROC curves as an SVG image, with the area under each. There is one curve for two classes, and otherwise one per class
 * (one-vs-rest).
 * @param scores - The result of `predictProba`
 */
export function rocCurve(truth: Truth, scores: Scores, options: CurveChartOptions = {}): string {
  const curves = classesOf('rocCurve', truth, scores, options).map((one) => {
    const { fpr, tpr } = ranking.rocCurve(one.truth, one.scores, weighted(options))
    const area = fpr.reduce((sum, x, i) => (i === 0 ? 0 : sum + ((x - fpr[i - 1]!) * (tpr[i]! + tpr[i - 1]!)) / 2), 0)
    return { x: fpr, y: tpr, label: one.label, area }
  })
  return plot({
    title: 'ROC curve and area under it (AUC)',
    x: { label: 'False positive rate', range: unit },
    y: { label: 'True positive rate', range: unit },
    series: worst(curves, options.most),
    guide: unit,
  })
}

/**
 * Draws precision-recall curves as an SVG image, with the average precision of each. The classes are those of {@link rocCurve}. For a
 * single curve, a dashed line shows the precision of guessing.
 */
export function precisionRecallCurve(truth: Truth, scores: Scores, options: CurveChartOptions = {}): string {
  const curves = classesOf('precisionRecallCurve', truth, scores, options).map((one) => {
    const { precision, recall } = ranking.precisionRecallCurve(one.truth, one.scores, weighted(options))
    const area = recall.reduce((sum, x, i) => sum + (x - (recall[i + 1] ?? 0)) * precision[i]!, 0)
    // The curve is drawn in steps, because a straight line between two thresholds would overstate the precision.
    const x = recall.slice(1).flatMap((next, i) => [recall[i]!, next])
    return { x, y: precision.slice(0, -1).flatMap((value) => [value, value]), label: one.label, area }
  })
  const share = curves.length === 1 ? curves[0]!.y[0]! : undefined
  return plot({
    title: 'Precision, recall and average precision',
    x: { label: 'Recall', range: unit },
    y: { label: 'Precision', range: unit },
    series: worst(curves, options.most),
    guide: share === undefined ? undefined : [share, share],
  })
}

const bins = 10

/**
 * Draws predicted probabilities against observed frequencies as an SVG image, in ten bins. A larger dot has more rows. For more than two
 * classes without `posLabel`, it uses the most likely class of each row.
 * @throws {DataError} if a probability is not from 0 to 1
 */
export function calibration(truth: Truth, probabilities: Scores, options: ranking.CurveOptions = {}): string {
  const scored = scoredRows('calibration', truth, probabilities, options)
  const { scores, width, labels } = scored
  const only = onlyClass('calibration', scored, options)
  const sums = Array.from({ length: bins }, () => ({ weight: 0, predicted: 0, observed: 0 }))
  for (const [row, right] of scored.truth.entries()) {
    let label = only ?? 0
    if (only === undefined)
      for (let other = 1; other < width; other++) if (scores[row * width + other]! > scores[row * width + label]!) label = other
    const probability = scores[width === 1 ? row : row * width + label] ?? 0
    if (!(probability >= 0 && probability <= 1 + 1e-6))
      throw new DataError(
        `calibration: row ${row} has no probability — expected 0 to 1, got ${probability} (pass the result of predictProba)`,
      )
    const [bin, weight] = [sums[Math.min(bins - 1, Math.floor(probability * bins))]!, weightAt(options.sampleWeight, row)]
    bin.weight += weight
    bin.predicted += weight * probability
    bin.observed += right === label ? weight : 0
  }
  const filled = sums.filter(({ weight }) => weight > 0)
  const largest = Math.max(...filled.map(({ weight }) => weight))
  const [x, y] = (['predicted', 'observed'] as const).map((key) => filled.map((bin) => bin[key] / bin.weight))
  const name = only === undefined ? 'the predicted class' : String(labels[only] ?? 1)
  return plot({
    title: 'Calibration of the probabilities',
    x: { label: 'Predicted probability', range: unit },
    y: { label: 'Observed frequency', range: unit },
    series: [{ x: x!, y: y!, name, radius: (at) => 2 + 5 * Math.sqrt(filled[at]!.weight / largest) }],
    guide: unit,
  })
}
