import { sumOf } from '../../../base/sums.ts'
import { html, type Markup } from '../../../base/text/html.ts'
import { matrixTitle, titledMatrix } from '../../charts/confusion-matrix.ts'
import * as charts from '../../charts/index.ts'
import { shortened } from '../../../base/charts/svg.ts'
import { formatCount, formatPercent, formatShort } from '../../../base/text/format.ts'
import { intervalText } from '../../../engine/records/run-score.ts'
import type { ClassScores } from '../held-out-scores.ts'
import type { PredictedSample } from '../predicted-sample.ts'
import { noiseText } from '../site-findings.ts'
import { figure, figures, table, tiles } from '../../../report/parts.ts'
import type { PageSections } from '../../../report/page.ts'

const most = { matrix: 26, table: 26, curves: 6 } as const

const percent = (share: number): string => formatPercent(share, 1)

/** The classes that occur in the rows or in the predictions, with their counts. */
function countsOf({ classes, cells, support, hits }: ClassScores) {
  const predicted = classes.map(() => 0)
  for (const cell of cells) predicted[cell.predicted] += cell.rows
  const all = classes.map((name, at) => ({ name, at, rows: support[at], hits: hits[at], predicted: predicted[at] }))
  return all.filter((each) => each.rows + each.predicted > 0)
}

/** Keeps the classes that are involved in the most errors, in their order. */
function hardest(counts: ReturnType<typeof countsOf>, count: number): ReturnType<typeof countsOf> {
  const errors = ({ rows, predicted, hits }: (typeof counts)[number]): number => rows + predicted - 2 * hits
  const kept = counts.toSorted((a, b) => errors(b) - errors(a)).slice(0, count)
  return kept.sort((a, b) => a.at - b.at)
}

/** Draws the confusion matrix. If there are many classes, it has only those with the most errors. */
export function confusionChart(scores: ClassScores): string {
  const labels = hardest(countsOf(scores), most.matrix).map(({ name }) => name)
  const shown = new Set(labels)
  // Each cell becomes one row, with its count as the weight. All classes that are not shown get one name, which is longer than any label.
  const other = `${labels.join('')}…`
  const nameOf = (at: number): string => (shown.has(scores.classes[at]) ? scores.classes[at] : other)
  return titledMatrix(
    scores.noise ? 'True (rows) and predicted, with noise' : matrixTitle,
    scores.cells.map(({ truth }) => nameOf(truth)),
    scores.cells.map(({ predicted }) => nameOf(predicted)),
    { labels, sampleWeight: scores.cells.map(({ rows }) => rows) },
  )
}

/** The scores and charts of a classifier. */
export function classSections(scores: ClassScores, sample: PredictedSample): { readonly summary: Markup; readonly details: PageSections } {
  if (scores.noise) return { summary: noisySummary(scores), details: [] }
  const counts = countsOf(scores)
  const isWeighted = sample.weights !== undefined && !sample.areCounts
  const present = counts.filter((each) => each.rows > 0)
  const { usual, accuracy: share } = scores.baseline
  const f1 = ({ hits, rows: own, predicted }: (typeof counts)[number]): number => (2 * hits) / (own + predicted)
  const [low, high] = scores.interval
  const balanced = sumOf(present.map(({ hits, rows: own }) => hits / own)) / present.length
  const listed = hardest(counts, most.table)
  const which = (count: number): string =>
    counts.length > count ? ` Only the ${count} of ${counts.length} classes with the most errors are shown.` : ''
  const lines = listed.map((each) => ({
    name: each.name,
    cells: [percent(each.hits / each.predicted), percent(each.hits / each.rows), (isWeighted ? formatShort : formatCount)(each.rows)],
  }))
  const summary = html`${tiles([
    ['Accuracy', percent(scores.accuracy), `baseline ${percent(share)}`],
    ['Balanced accuracy', percent(balanced), `baseline ${percent(share > 0 ? 1 / present.length : 0)}`],
    ['Mean F1 score', percent(sumOf(counts.map(f1)) / counts.length), `baseline ${percent((2 * share) / (1 + share) / present.length)}`],
  ])}
<p class="soft">The baseline always predicts the most frequent class, '${shortened(scores.classes[usual])}'. The 95 % interval of the accuracy is ${percent(low)} to ${percent(high)}. Balanced accuracy and the mean F1 score count every class equally.</p>`
  const errors = figures([
    figure(
      confusionChart(scores),
      `Correct predictions are on the diagonal, and every other cell counts one kind of mistake.${which(most.matrix)}`,
    ),
    ...curves(scores, sample),
  ])
  const classes = html`<p class="soft">Precision is how often a prediction of the class is correct, and recall is how many rows of the class are found.${which(most.table)}</p>
${table(['Class', 'Precision', 'Recall', isWeighted ? 'Weight' : 'Rows'], lines)}`
  return {
    summary,
    details: [
      { title: 'Errors', body: errors },
      { title: 'Classes', body: classes },
    ],
  }
}

function noisySummary(scores: ClassScores): Markup {
  const { interval, baseline, classes } = scores
  return html`${tiles([
    ['Accuracy, with noise', intervalText(interval), '95 % interval'],
    ['Baseline, with noise', `≈ ${formatPercent(baseline.accuracy, 0)}`, `always '${shortened(classes[baseline.usual])}'`],
  ])}
<p class="soft">${noiseText(scores)}</p>`
}

/** The charts that need a score for each class. */
function curves(scores: ClassScores, found: PredictedSample): Markup[] {
  const { classes } = found
  const usual = scores.classes[scores.baseline.usual]
  const width = found.values.length / found.truth.length
  if (!(width === classes.length || (width === 1 && classes.length === 2))) return []
  // The model has no score for a class that the training rows lack.
  const known = new Set(classes)
  const names = Array.from(found.truth, (label) => scores.classes[label])
  const isUsed = (row: number): boolean => known.has(names[row]) && found.weights?.[row] !== 0
  const truth = names.filter((_, row) => isUsed(row))
  const values = truth.length === names.length ? found.values : found.values.filter((_, at) => isUsed(Math.floor(at / width)))
  if (new Set(truth).size < 2 || !values.every(Number.isFinite)) return []
  // Of two classes, the rarer one is usually the one to find.
  const posLabel = classes.length > 2 ? undefined : width === 2 && classes[1] === usual ? classes[0] : classes[1]
  const options = { classes, sampleWeight: found.weights?.filter((_, row) => isUsed(row)), ...(posLabel !== undefined && { posLabel }) }
  const each = classes.length > 2 ? ' Each curve is one class against the rest.' : ''
  const notes = `${each}${classes.length > most.curves ? ` Only the ${most.curves} hardest classes are shown.` : ''}`
  const sampled = names.length < scores.rows && !found.areCounts ? ` Based on a sample of ${formatCount(names.length)} rows.` : ''
  const limited = { ...options, most: most.curves }
  const captions = {
    roc: 'The closer a curve comes to the top left corner, the better the model ranks the rows; guessing gives the dashed line.',
    precision:
      'Higher is better: the curve shows the share of correct alarms (precision) for each share of the class that is found (recall).',
    calibration:
      'On the dashed line the probabilities are right, and below it they are too high; small dots have few rows and scatter more.',
  }
  return [
    figure(charts.rocCurve(truth, values, limited), captions.roc + notes + sampled),
    figure(charts.precisionRecallCurve(truth, values, limited), captions.precision + notes + sampled),
    ...(found.areProbabilities ? [figure(charts.calibration(truth, values, options), captions.calibration + sampled)] : []),
  ]
}
