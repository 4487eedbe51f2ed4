import { mean } from '../../base/statistics.ts'
import { formatCount } from '../../base/text/format.ts'
import { ndcgOfQuery } from '../../data/metrics/ndcg.ts'
import { type Queries, rowsByQuery } from '../../data/rows/queries.ts'
import { certaintyOf, type Examples, type OrderScores, scoreDigits, varianceOfMean } from '../trust/order-scores.ts'

/** The numbers of ranks that count. The first one gives the main score. */
const depths = [10, 5, 3, 1]
/** Larger targets are amounts, such as clicks, and 2 to their power would leave only one row that counts. LightGBM has the same limit. */
const highestGrade = 30
const shownQueries = 5

/** With positions, the best row of a query gets this grade, and its worst one gets 0. */
const gradeOfFirst = 4

export type Direction = 'higher' | 'lower'

/** The rows of one query, from the highest score to the lowest. */
interface Ranked {
  readonly name: string
  readonly grades: readonly number[]
  readonly scores: readonly number[]
}

/**
 * Undefined if no query has two rows with a grade.
 * @param targets - NaN marks a row that is left out
 * @param better - With `lower`, the order of the targets in a query gives the grades
 */
export function scoreRanking(
  queries: Queries,
  targets: ArrayLike<number>,
  scores: ArrayLike<number>,
  better: Direction = 'higher',
): OrderScores | undefined {
  const all = Array.from(rowsByQuery(queries.codes), ([code, rows]): Ranked => {
    const order = rows.filter((row) => !Number.isNaN(targets[row])).sort((a, b) => scores[b] - scores[a])
    const own = order.map((row) => targets[row])
    return {
      name: queries.values[code],
      grades: better === 'lower' ? gradesOfPositions(own) : own,
      scores: order.map((row) => scores[row]),
    }
  })
  const ranked = all.filter((query) => query.grades.length > 1)
  if (ranked.length === 0) return undefined
  const areAmounts = ranked.some((query) => query.grades.some((grade) => grade > highestGrade))
  const gains = ranked.map((query) => query.grades.map((grade) => Math.max(0, areAmounts ? grade : 2 ** grade - 1)))
  const byDepth = depths.map((k) => ({
    k,
    own: gains.map((each, at) => ndcgOfQuery(each, ranked[at].scores, k)),
    // Equal scores give the mean of all orders.
    random: gains.map((each) => ndcgOfQuery(each, new Float64Array(each.length), k)),
  }))
  const metrics = byDepth.map(({ k, own, random }) => ({ id: `ndcg${k}`, name: `NDCG@${k}`, value: mean(own), baseline: mean(random) }))
  const [main] = byDepth
  const leads = main.own.map((score, at) => score - main.random[at])
  return {
    task: 'ranking',
    metrics,
    baseline: 'a random order',
    rows: gains.reduce((sum, each) => sum + each.length, 0),
    size: ranked.length,
    unit: 'queries',
    ...certaintyOf(metrics[0], varianceOfMean(main.own), varianceOfMean(leads)),
    method: methodText(ranked, all.length - ranked.length, areAmounts) + (better === 'lower' ? ofPositions : ''),
    examples: examplesOf(ranked, main.own),
  }
}

const ofPositions = ` The grades fall evenly from ${gradeOfFirst} for the lowest target of a query to 0 for its highest.`

function gradesOfPositions(positions: readonly number[]): number[] {
  const worstFirst = [...new Set(positions)].sort((a, b) => b - a)
  const grades = new Map(worstFirst.map((position, at) => [position, (gradeOfFirst * at) / Math.max(1, worstFirst.length - 1)]))
  return positions.map((position) => grades.get(position)!)
}

const hasGain = ({ grades }: Ranked): boolean => grades.some((grade) => grade > 0)
const countedQueries = (count: number): string => `${formatCount(count)} ${count === 1 ? 'query' : 'queries'}`

function methodText(ranked: readonly Ranked[], numShort: number, areAmounts: boolean): string {
  const numEmpty = ranked.filter((query) => !hasGain(query)).length
  const sentences = [
    `Each score is the mean of ${countedQueries(ranked.length)}, and is 1 for the best order.`,
    areAmounts ? `The gain of a row is its grade, because some grades exceed ${highestGrade}.` : 'The gain of a row is 2^grade − 1.',
    ranked.some(({ grades }) => grades.some((grade) => grade < 0)) && 'Negative grades count as 0.',
    numEmpty > 0 && `The mean includes a 0 for ${countedQueries(numEmpty)} without a grade above 0.`,
    numShort > 0 && `It leaves out ${countedQueries(numShort)} with fewer than two rows.`,
  ]
  return sentences.filter(Boolean).join(' ')
}

function examplesOf(ranked: readonly Ranked[], scores: readonly number[]): Examples[] {
  const worstFirst = [...ranked.keys()].filter((at) => hasGain(ranked[at]) && new Set(ranked[at].grades).size > 1)
  worstFirst.sort((a, b) => scores[a] - scores[b])
  const rowOf = (at: number): string[] => {
    const { name, grades } = ranked[at]
    return [name, formatCount(grades.length), scoreDigits(scores[at]), firstGrades(grades), firstGrades(grades.toSorted((a, b) => b - a))]
  }
  const titles = ['Query', 'Rows', `NDCG@${depths[0]}`, "The model's order", 'The best order']
  const caption = 'An order lists the true grades of the first ten rows.'
  return [
    { title: 'The worst queries', caption, titles, rows: worstFirst.slice(0, shownQueries).map(rowOf) },
    { title: 'The best queries', caption, titles, rows: worstFirst.slice(shownQueries).slice(-shownQueries).reverse().map(rowOf) },
  ]
}

function firstGrades(grades: readonly number[]): string {
  const rounded = grades.slice(0, depths[0]).map((grade) => Number(grade.toPrecision(4)))
  return rounded.join(' ')
}
