import { capital, formatFactor, joinWords } from '../../../base/text/format.ts'
import { type RatioTest, singleRunBand } from '../../../base/statistics.ts'
import type { Placed, Ranking } from './verdict.ts'

/** The phrases for the sentence about a ranking. */
export interface RankingWords {
  /** The phrase after the winner's name: `was fastest, 14.2 s for 3 epochs`. */
  readonly wins: (value: string) => string
  /** Compares the winner with another contender: `1.84 × as fast as solo (26.1 s)`. `value` may include an interval. */
  readonly gap: (factor: string, other: string, value: string) => string
  /** The phrase after `Whether a or b`: `is faster`. */
  readonly question: string
  /** The adjective for contenders that are clearly behind several leaders: `slower`. */
  readonly behind: string
  readonly format: (value: number) => string
}

/** Describes a ranking of two or more contenders: which leads, by how much, and which cannot be separated. */
export function rankingSentence(ranking: Ranking, words: RankingWords): string {
  const [leader, ...others] = ranking.order
  if (!leader || others.length === 0) return ''
  const name = (entry: Placed) => `${entry.name} (${words.format(entry.value)})`
  const level = ranking.order.filter((entry) => ranking.leaders.includes(entry.name))
  const behind = ranking.order.filter((entry) => !ranking.leaders.includes(entry.name))
  const testOf = (entry: Placed) => ranking.tests[others.indexOf(entry)]!.test
  const doubtOf = (entry: Placed) => ranking.tests[others.indexOf(entry)]!.doubt
  if (ranking.outcome === 'wins') {
    // A contender can also lose by failing or missing the target more often.
    const timed = behind.filter((entry) => Number.isFinite(entry.value))
    if (timed.length === 0 || !timed.every((entry) => testOf(entry).ratio > 1))
      return `${capital(name(leader))} is ahead, because successful runs count before the time.`
    const gaps = timed.map((entry) => {
      const test = testOf(entry)
      const factor = formatFactor(test.ratio)
      return words.gap(factor, entry.name, `${words.format(entry.value)}${gapInterval(test)}`)
    })
    return `${capital(leader.name)} ${words.wins(words.format(leader.value))}: ${joinWords(gaps)}.`
  }
  const rest = behind.length > 0 ? ` ${capital(joinWords(behind.map(name)))} ${behind.length === 1 ? 'is' : 'are'} ${words.behind}.` : ''
  if (ranking.outcome === 'tie') {
    const test = testOf(level.at(-1) as Placed)
    const interval = test.runs < 2 ? '' : `: their ratio is in the range ${rangeOf(test.low, test.high)} (95 % interval, ${test.runs} runs)`
    return `${capital(joinWords(level.map(name)))} tie${interval}.${rest}`
  }
  const open = level.slice(1).filter((entry) => doubtOf(entry) !== undefined || testOf(entry).outcome !== 'tie')
  const reasons = [...new Set(open.map((entry) => doubtOf(entry) ?? unclearReason(testOf(entry), entry, leader)))]
  return `Whether ${joinWords(level.map(name), 'or')} ${words.question} is unclear: ${reasons.join('; ')}.${rest}`
}

function gapInterval(test: RatioTest): string {
  if (test.runs < 2) return ''
  return `; 95 % interval ${rangeOf(test.low, test.high)}`
}

function rangeOf(low: number, high: number): string {
  return `${low.toFixed(2)}–${high.toFixed(2)}`
}

function unclearReason(test: RatioTest, entry: Placed, leader: Placed): string {
  if (test.runs < 2) {
    const percent = Math.round((singleRunBand - 1) * 100)
    return `with one run each, the variation is unknown, and only a difference above ${percent} % counts`
  }
  const interval = `${rangeOf(test.low, test.high)} (95 % interval, ${test.runs} runs)`
  return `the ratio of ${entry.name} to ${leader.name} is in the range ${interval}, so either could be better`
}
