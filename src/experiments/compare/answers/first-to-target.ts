/** Which system reaches the target first? */
import { groupBy } from '../../../base/group-by.ts'
import { formatMetric, joinWords } from '../../../base/text/format.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { clockOf, type Figure, nameOf, type Section, type Table, tableOf } from '../../publish/section.ts'
import { shownRun } from '../report/view.ts'
import { type Case, nameOfSystem, scoreCurve } from '../verdict/case.ts'
import { rankByRace } from '../verdict/verdict.ts'
import { bySpeed, commonBasis, runsOf, type Standing, standingColumns, standingsOf, successOf, timeOf, timeText } from './standing.ts'

/** More lines in one figure cannot be told apart in grey. */
const mostLines = 8

export function firstToTarget(cases: readonly Case[]): Section[] {
  // Simulated and slowed runs have their own races.
  const races = cases
    .filter((of) => of.target !== undefined)
    .flatMap((of) => groupBy(standingsOf(of), ({ cell }) => `${clockOf(cell)} ${cell.slowed}`))
    .filter((standings) => standings.length > 1)
  if (races.length === 0) return []
  const named = races.map((standings) => {
    const [{ of, cell }] = standings
    const title = [of.title, cell.slowed, clockOf(cell) === 'simulated' && 'simulated'].filter(Boolean).join(', ')
    return { standings, title, name: nameOf('target', of.index, title) }
  })
  return [
    {
      name: 'target',
      title: 'Which reaches the target first?',
      sentences: named.map(({ standings, title }) => `${title}: ${winnerText(standings)}`),
      tables: named.map(({ standings, name, title }) => raceTable(standings, name, title)),
      figures: named.flatMap(({ standings, name, title }) => scoreFigures(standings, name, title)),
    },
  ]
}

/** The shortest name that tells a configuration from the others. */
function shortName({ cell }: Standing, all: readonly Standing[]): string {
  return all.filter((other) => nameOfSystem(other.cell) === nameOfSystem(cell)).length > 1 ? cell.label : nameOfSystem(cell)
}

const targetText = ({ metricTitle, metricName, target }: Case): string => `${metricTitle} ${formatMetric(metricName, target)}`

/** Names the first to reach the target, and those that cannot be told from it. */
function winnerText(standings: readonly Standing[]): string {
  const fitting = standings.filter(({ cell }) => !cell.oversubscribed)
  const judged = fitting.length > 0 ? fitting : standings
  const { outcome, leaders, order, tests } = rankByRace(judged.map((each) => ({ ...each, name: each.cell.label })))
  const first = order[0]!
  const others = order.slice(1)
  if (successOf(first) <= 0.5) return `no system reaches ${targetText(first.of)} in most of its runs.`
  const withTime = (each: Standing): string => `${shortName(each, standings)} (${timeText(timeOf(each).value)})`
  const reliable = others.filter((each) => successOf(each) > 0.5)
  const close = others.filter(({ name }) => leaders.includes(name))
  const [next] = reliable.filter((each) => !close.includes(each))
  const missing = others.filter((each) => !reliable.includes(each) && !close.includes(each)).map((each) => shortName(each, standings))
  const doubt = tests.find((each) => each.doubt)?.doubt ?? 'the times are too close'
  const undecided = outcome === 'tie' ? 'and tie' : `but there is no winner, because ${doubt}`
  const head =
    close.length === 0
      ? `${withTime(first)} reaches ${targetText(first.of)} first`
      : `${joinWords([first, ...close].map(withTime))} reach ${targetText(first.of)} first, ${undecided}`
  const clauses = [
    head,
    next && `next is ${withTime(next)}`,
    missing.length > 0 && `it is mostly missed by ${joinWords(missing)}`,
    judged.length < standings.length && 'runs whose workers share cores are not judged',
  ]
  return `${clauses.filter(Boolean).join('; ')}.`
}

export function raceTable(standings: readonly Standing[], name: string, title: string): Table {
  const { label, reached, time, low, high, total, bytes, score } = standingColumns(commonBasis(standings), 'to target')
  const caption = `Time and bytes until ${targetText(standings[0]!.of)}. A run that misses it counts as infinitely long.`
  const columns = [{ ...label, read: (each: Standing) => shortName(each, standings) }, reached, time, low, high, total, bytes, score]
  return tableOf({ name, title, caption, runs: runsOf(standings) }, standings.toSorted(bySpeed), columns)
}

/** The scores of a run, without the time of its evaluations. */
function learningCurve(run: RunRow): RunRow['curve'] {
  const share = run.evaluationSeconds ? 1 - run.evaluationSeconds / run.trainSeconds : 1
  return scoreCurve(run).map((point) => ({ ...point, time: share * point.time }))
}

/** The score against time, in as many figures as the lines need. Each has the run with the median time. */
export function scoreFigures(standings: readonly Standing[], name: string, title: string): Figure[] {
  const drawn = standings.filter(({ cell }) => scoreCurve(shownRun(cell)).length > 1)
  const numFigures = Math.ceil(drawn.length / mostLines)
  return groupBy(drawn, (each) => Math.floor((drawn.indexOf(each) * numFigures) / drawn.length)).map((some, at) => {
    const [{ of }] = some
    const curves = some.map(({ cell }) => learningCurve(shownRun(cell)))
    // The first scores of a run would squeeze the part near the target into a few pixels.
    const finals = curves.map((curve) => curve.at(-1)!.metric)
    const goal = of.target ?? Math[of.better === 'higher' ? 'max' : 'min'](...finals)
    const reach = Math.max(0.05 * Math.abs(goal), ...finals.map((score) => 1.5 * Math.abs(score - goal)))
    const isNear = (score: number): boolean => of.rows === 0 || Math.abs(score - goal) <= reach
    return {
      ...{ name: nameOf(name, numFigures > 1 ? at + 1 : undefined), title, runs: runsOf(some), guide: of.target },
      caption: `The run with the median time, without its first, poor scores.${of.target === undefined ? '' : ' The dashed line is the target.'}`,
      x: { label: 'train time (s)', isLog: true },
      y: { label: of.metricTitle },
      lines: some.map((each, line) => ({
        name: shortName(each, standings),
        cell: each.cell.index,
        basis: clockOf(each.cell),
        points: curves[line]!.filter(({ metric }) => isNear(metric)).map(({ time, metric }) => [time, metric] as const),
      })),
    }
  })
}
