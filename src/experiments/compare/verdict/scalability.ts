/**
 * The verdict on scalability uses the efficiency E(p) = samples/s with p workers ÷ (p × samples/s with one). The largest p with E ≥ 0.5
 * wins, and for equal p, the higher throughput. Runs whose workers share cores are shown but not judged.
 */
import type { RunRow } from '../../../engine/records/summary.ts'
import { race, wholeRuns } from '../answers/standing.ts'
import { type Case, type Cell, stepsDiffer } from './case.ts'
import type { Contest } from './contest.ts'
import { capital, counted, formatFactor, formatRate, formatShare, joinWords } from '../../../base/text/format.ts'
import { rankingSentence } from './ranking-words.ts'
import { type Verdict, noContest, notMeasured, rankByRace } from './verdict.ts'

/** The minimum efficiency at which a worker count is worth using. */
export const usefulEfficiency = 0.5

/** Efficiency of one cell against solo, or against one worker of the same system and fabric where no solo run exists. */
export function efficiencyOf(cell: Cell, of: Case): number | undefined {
  if (cell.efficiency !== undefined) return cell.efficiency
  const one = of.cells.find((other) => other.workers === 1 && other.system === cell.system && other.fabric === cell.fabric)
  const [rate, base] = [cell.samplesPerSecond?.median, one?.samplesPerSecond?.median]
  return rate !== undefined && base !== undefined && base > 0 ? rate / (cell.workers * base) : undefined
}

interface Reach {
  readonly name: string
  /** The cell with the most workers that is efficient enough. If there is none, it is the most efficient cell, and `workers` is 0. */
  readonly cell: Cell
  readonly workers: number
  readonly efficiency: number
  readonly most: number
}

/** The verdict on scalability, over all worker counts of each contender's system. */
export function scalabilityVerdict(of: Case, { chosen }: Contest): Verdict {
  const reaches = Object.entries(chosen).flatMap(([name, cell]) => reachOf(of, name, cell))
  const only = reaches[0]
  if (!only) return notMeasured('scalability', scalabilityMissing(of))
  const values = Object.fromEntries(
    reaches.map(({ name, workers, efficiency, cell }) => [name, { usefulWorkers: workers, efficiency, workers: cell.workers }]),
  )
  const facts = reaches.map(
    ({ name, cell, efficiency }) =>
      `${name} ${formatShare(efficiency)} at ${counted(cell.workers, 'worker')} (${formatFactor(efficiency * cell.workers)} one worker)`,
  )
  const isInefficient = reaches.every((reach) => reach.workers === 0)
  const [doubt] = reaches.flatMap(({ cell }) => doubtOf(cell, of) ?? [])
  if (doubt !== undefined && (isInefficient || reaches.length > 1)) {
    const leaders = [...(isInefficient && 'solo' in chosen ? ['solo'] : []), ...reaches.map(({ name }) => name)]
    const sentences = [`The runs do not show which scales best, because ${doubt}.`, `Efficiency: ${joinWords(facts)}.`]
    return { dimension: 'scalability', outcome: 'unclear', leaders, sentences, values }
  }
  if (isInefficient) {
    const leaders = 'solo' in chosen ? ['solo'] : []
    const main = 'No tested number of workers reaches an efficiency of 50 %, so one worker makes better use of the cores.'
    const sentences = [main, `Efficiency: ${joinWords(facts)}.`]
    return { dimension: 'scalability', outcome: leaders.length > 0 ? 'wins' : 'tie', leaders, sentences, values }
  }
  if (reaches.length === 1)
    return noContest('scalability', only.name, `its efficiency is ${joinWords(facts).replace(`${only.name} `, '')}`, values)
  const best = Math.max(...reaches.map((reach) => reach.workers))
  const top = reaches.filter((reach) => reach.workers === best)
  const detail = `Efficiency: ${joinWords(facts)}; ${tried(reaches)}.`
  if (top.length === 1) {
    const winner = top[0] as Reach
    const main = `${capital(winner.name)} scales furthest: ${counted(best, 'worker')} with an efficiency of at least 50 %.`
    return { dimension: 'scalability', outcome: 'wins', leaders: [winner.name], sentences: [main, detail], values }
  }
  const countsRowsOnce = stepsDiffer(top.map(({ cell }) => cell))
  const secondsPerRow = (run: RunRow): number => (countsRowsOnce ? run.trainSeconds / run.rows : 1 / run.samplesPerSecond)
  const ranking = rankByRace(top.map(({ name, cell }) => ({ ...wholeRuns({ of, cell }), name, measure: secondsPerRow })))
  const main = rankingSentence(ranking, {
    wins: (rate) => `has the highest throughput with ${counted(best, 'worker')}, ${rate}`,
    gap: (factor, other, rate) => `${factor} as much as ${other} (${rate})`,
    behind: 'behind',
    question: `has the higher throughput with ${counted(best, 'worker')}`,
    format: (seconds) => formatRate(1 / seconds),
  })
  return { dimension: 'scalability', outcome: ranking.outcome, leaders: ranking.leaders, sentences: [main, detail], values }
}

/** A measured efficiency is only as reliable as the race against one worker. */
function doubtOf(cell: Cell, of: Case): string | undefined {
  if (of.baseline === undefined || cell.paradigm === 'virtual') return undefined
  return race(wholeRuns({ of, cell }), wholeRuns({ of, cell: of.baseline })).doubt
}

function reachOf(of: Case, name: string, chosen: Cell): Reach[] {
  if (chosen.workers === 1) return []
  const points = of.cells
    .filter(
      (cell) =>
        cell.paradigm === chosen.paradigm &&
        cell.system === chosen.system &&
        cell.variant === chosen.variant &&
        cell.slowed === chosen.slowed &&
        cell.workers > 1 &&
        cell.done.length > 0 &&
        !cell.oversubscribed,
    )
    .flatMap((cell) => {
      const efficiency = efficiencyOf(cell, of)
      return efficiency === undefined ? [] : [{ cell, efficiency }]
    })
    .sort((a, b) => b.cell.workers - a.cell.workers || b.efficiency - a.efficiency)
  if (points.length === 0) return []
  const useful = points.find((point) => point.efficiency >= usefulEfficiency)
  const shown = useful ?? points.reduce((best, point) => (best.efficiency >= point.efficiency ? best : point))
  return [{ name, ...shown, workers: useful?.cell.workers ?? 0, most: points[0]!.cell.workers }]
}

function tried(reaches: readonly Reach[]): string {
  const counts = new Set(reaches.map((reach) => reach.most))
  if (counts.size === 1) return `no run had more than ${counted(Math.max(...counts), 'worker')} with a core each`
  return `the most workers with a core each: ${joinWords(reaches.map((reach) => `${reach.name} ${reach.most}`))}`
}

function scalabilityMissing(of: Case): string {
  const spread = of.cells.filter((cell) => cell.workers > 1 && cell.done.length > 0)
  if (spread.length === 0) return 'no finished run used more than one worker'
  if (spread.every((cell) => cell.oversubscribed)) return 'every run with more than one worker had more workers than cores'
  return 'there is no run with one worker to compare with'
}
