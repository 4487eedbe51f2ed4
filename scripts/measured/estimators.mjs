// The blocks of docs/measured.md about estimators and tables.
import { captionOf, comparison, comparisonsByRun, listOf, number, range, table, threadComparison } from './format.mjs'
import { fromNote, only, results, secondThreadGains, select, slower, titleOf } from './results.mjs'

/** The title of a case, without the words that its baseline or its family already imply. */
const shortTitle = (row) => titleOf(row).replaceAll(/^preprocessing, (SelectKBest, )?|^100 rounds of | of GaussianNB| with the kernel/g, '')

const withBaseline = (row) => shortTitle(row) + (row.peerName === 'scikit-learn' ? '' : ` (${row.peerName})`)

/** The estimator of a case, without its data. */
const estimatorOf = (row) => shortTitle(row).split(', ')[0]

/** The cases of the table: the usual estimators. The lists below it cover all cases. */
const usual = [
  /^(least squares|logistic regression|linear support vectors, a9a|SVC.*(MNIST|rbf, \d+ classes)|forest of 100|PCA|three passes)/,
  /^(mini-batch )?k-means, .*1 M/,
  /^100 rounds.*(1 M|adult.*LightGBM)/,
]

export function classical() {
  const rows = usual.flatMap((pattern) => select(results.classical, pattern)).toSorted((a, b) => a.case.localeCompare(b.case, 'en'))
  const oneThread = select(results.classical, /1 thread/)
  const memory = oneThread.map((row) => ({ ...row, ratio: Number(fromNote(row, /(?:([\d.]+) of its memory)?$/)[0]) }))
  const large = memory.filter((row) => row.ratio > 2)
  return [
    captionOf(results.classical),
    threadComparison(rows, { label: withBaseline }),
    [
      slower(oneThread).length === 0
        ? `- **Slower on one thread** in none of ${oneThread.length} comparisons.`
        : `- **Slower on one thread**, in ${slower(oneThread).length} of ${oneThread.length} comparisons, depending on options and data: ${listOf(slower(oneThread), estimatorOf)}.`,
      `- **More than twice the baseline's memory**, in some cases: ${listOf(large, estimatorOf)}.`,
    ].join('\n'),
  ]
}

export function secondThread() {
  const clear = secondThreadGains().filter((row) => row.ratio < 0.8)
  return [`The largest losses, as the time on one thread divided by that on two, are in some cases of ${listOf(clear, estimatorOf)}.`]
}

export function kmeans() {
  const rows = results.kmeans
  const largest = Math.max(...rows.map((row) => Number(fromNote(row, /differs by (\S+)/)[0])))
  return [
    captionOf(rows),
    `One iteration of k-means on MNIST has ratios of ${range(select(rows, /1 thread/))} on one thread, and ${range(select(rows, /2 threads/))} on two. ` +
      `tutti sums the inertia in float64, so it differs from scikit-learn's by up to ${largest.toExponential(1)} of its value.`,
  ]
}

export function boosting() {
  const more = {
    Rounds: (row) => fromNote(row, /after (\d+) rounds/)[0],
    'Messages per tree': (row) => fromNote(row, /([\d.]+) messages per tree/)[0],
  }
  return [captionOf(results.boosting), comparison(results.boosting, { more })]
}

export function autofit() {
  const lines = select(results.autofit, /mean rank/).map((row) => {
    const [better, all, equal] = fromNote(row, /better on (\d+) of (\d+) tables, equal on (\d+)/)
    return [
      row.case.replace('all, by ', ''),
      row.peerName,
      better,
      equal,
      all - better - equal,
      `${number(row.ours)} / ${number(row.peer)}`,
    ]
  })
  return [captionOf(results.autofit), table(['Score', 'Baseline', 'Wins', 'Ties', 'Losses', 'Mean rank'], lines)]
}

const jobsOfParts = (...parts) => results.jobs.filter(({ report }) => parts.some((part) => report.path.includes(`/${part}-`)))
const withScores = { more: { 'Score, tutti / baseline': (row) => /^\S+ ([\d.]+ \/ .*)/.exec(row.note)?.[1] ?? '' } }

export const jobs = () => comparisonsByRun(jobsOfParts('flights', 'media'), withScores)

export const drawn = () => comparisonsByRun(results.drawn, withScores)

export const drawnNetworks = () => comparisonsByRun(results.drawnNetworks)

export function otherJobs() {
  const ofDriver = jobsOfParts('driver')
  const growth = ofDriver.map((row) => [row.case, ...[row.ours, row.peer].map((value) => `${number(value)} ${row.unit}`)])
  return [
    ...comparisonsByRun(jobsOfParts('cores', 'forest', 'spark', 'tickets', 'wide'), withScores),
    captionOf(ofDriver),
    table(['Case', 'All rows', 'A tenth of the rows'], growth),
  ]
}

export function mixed() {
  const rows = results.autofit
  const score = (value) => value?.toFixed(3) ?? 'fails'
  const lines = select(rows, /; skrub$/).map(({ case: id, unit, ours, peer }) => {
    const flaml = only(rows, new RegExp(`^${id};.*FLAML$`))
    const first = rows.find((row) => row.case === `first model for ${id}`)
    return [id, unit, score(ours), score(peer), score(flaml.peer), first?.ours.toFixed(1) ?? '']
  })
  const mean = only(rows, /^all mixed/)
  return [
    captionOf(rows),
    table(['Table', 'Score', 'tutti', 'skrub', 'FLAML', 'First model, s'], lines),
    `The mean score is ${score(mean.ours)}, against ${score(mean.peer)} for the better baseline of each table.`,
  ]
}

export function tables() {
  const mean = only(results.tables, /^mean of/)
  const each = results.tables.filter((row) => row !== mean)
  return [
    captionOf(each),
    `Over ${each.length} tables, the default network of \`tutti run --data\` has a mean accuracy or R² of ${number(mean.ours)}, ` +
      `and gradient boosting of ${number(mean.peer)}. The network loses on ${slower(each).length} tables.`,
  ]
}
