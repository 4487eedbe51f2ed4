/**
 * The verdict on communication compares two quantities: the total bytes that leave a process, and the seconds spent sending and
 * waiting. Bytes are exact counts. Times are compared as for cost, so a small difference between single runs does not count. A winner is
 * better in both, or better in one while the other is undecided. If each contender is better in one, it is a trade-off.
 */
import type { RunRow } from '../../../engine/records/summary.ts'
import { wholeRuns } from '../answers/standing.ts'
import { type Case, middle } from './case.ts'
import type { Contest } from './contest.ts'
import { capital, formatBytes, formatSeconds, formatShare, formatShort, joinWords } from '../../../base/text/format.ts'
import { singleRunBand } from '../../../base/statistics.ts'
import {
  type Contender,
  type Ranking,
  type Verdict,
  contendersOf,
  noContest,
  notMeasured,
  rankByDifference,
  rankByRace,
} from './verdict.ts'

/** Times that differ by less than this fraction of the shortest run are a tie, regardless of their ratio. */
const shareBand = 0.02
/** The lower limit for a fraction in a ratio. Clocks cannot measure smaller ones. */
const leastShare = 1e-4

/** The verdict on traffic and waiting. Solo sends nothing, so it is not a contender. */
export function communicationVerdict(of: Case, { chosen, among }: Contest): Verdict {
  const spread = Object.fromEntries(Object.entries(chosen).filter(([, cell]) => cell.workers > 1))
  // Systems on the same fabric are compared by all bytes, because their workers are placed in the same way.
  const where = among === 'systems' ? '' : ' between processes'
  const bytes = contendersOf(spread, (run) => (among === 'systems' ? run.bytesPerStep : run.bytesBetweenProcesses) * run.steps)
  const only = bytes[0]
  if (!only) return notMeasured('communication', 'no finished run used more than one worker')
  const values = Object.fromEntries(bytes.map((entry) => [entry.name, figures(entry)]))
  const facts = bytes.map(fact).join('; ')
  if (bytes.length < 2) return noContest('communication', only.name, facts, values)
  const byBytes = rankByDifference(bytes, 'lower', 0.01 * Math.max(...bytes.map((entry) => entry.value)))
  const shortest = Math.min(...bytes.map(({ cell }) => middle(cell, (run) => run.trainSeconds)))
  // A fraction of each run's own time would reward the run that computes for longer.
  const measure = (run: RunRow): number => Math.max(leastShare * shortest, lostSeconds(run))
  const runners = bytes.map(({ name, cell }) => ({ ...wholeRuns({ of, cell }), name, measure }))
  const byTime = rankByRace(runners, { tieWithin: shareBand * shortest })
  const fewest = byBytes.outcome === 'wins' ? byBytes.leaders[0] : undefined
  const quickest = byTime.outcome === 'wins' ? byTime.leaders[0] : undefined
  const ahead = { ...(fewest ? { bytes: fewest } : {}), ...(quickest ? { time: quickest } : {}) }
  const sentences = [mainSentence(fewest, quickest, byBytes, byTime, where), `${capital(facts)}.`]
  return { dimension: 'communication', ...outcomeOf(byBytes, byTime), ahead, sentences, values }
}

type Ranked = Pick<Ranking, 'outcome' | 'leaders'>

function outcomeOf(byBytes: Ranked, byTime: Ranked): Pick<Verdict, 'outcome' | 'leaders'> {
  const both = byBytes.leaders.filter((name) => byTime.leaders.includes(name))
  if (both.length === 0) return { outcome: 'trade-off', leaders: [...new Set([...byBytes.leaders, ...byTime.leaders])] }
  if (both.length === 1) return { outcome: 'wins', leaders: both }
  return { outcome: byTime.outcome === 'unclear' ? 'unclear' : 'tie', leaders: both }
}

function mainSentence(fewest: string | undefined, quickest: string | undefined, byBytes: Ranked, byTime: Ranking, where: string): string {
  const open = timeWords(byTime)
  if (fewest && quickest) {
    return fewest === quickest
      ? `${capital(fewest)} sends the fewest bytes${where} and spends the least time on communication.`
      : `A trade-off: ${fewest} sends fewer bytes${where}, but ${quickest} spends less time on communication.`
  }
  if (fewest) return `${capital(fewest)} sends the fewest bytes${where}; in communication time, ${open}.`
  const bytes = `${capital(joinWords(byBytes.leaders))} send the same number of bytes${where}`
  return quickest ? `${bytes}; ${quickest} spends the least time on communication.` : `${bytes}; in communication time, ${open}.`
}

/** Describes the communication time if it has no winner. */
function timeWords({ outcome, leaders, tests }: Ranking): string {
  if (outcome === 'tie') return `${joinWords(leaders)} tie`
  const once = tests.some(({ test }) => test.runs === 1)
  const percent = Math.round((singleRunBand - 1) * 100)
  const why = once ? `with one run each, only a difference above ${percent} % counts` : 'the repeats overlap'
  return `${joinWords(leaders, 'or')} may be ahead (${tests.find(({ doubt }) => doubt)?.doubt ?? why})`
}

function lostShare(run: RunRow): number {
  return run.communicateShare + run.waitShare
}

const lostSeconds = (run: RunRow): number => lostShare(run) * run.trainSeconds

function fact(entry: Contender): string {
  const between = middle(entry.cell, (run) => run.bytesBetweenProcesses)
  const all = middle(entry.cell, (run) => run.bytesPerStep)
  const rounds = formatShort(middle(entry.cell, (run) => run.roundsPerWorkerStep))
  const sent =
    between > 0
      ? `sends ${formatBytes(between)} per step between processes`
      : `sends nothing between processes (${formatBytes(all)} per step through memory)`
  const share = formatShare(middle(entry.cell, lostShare))
  const seconds = formatSeconds(middle(entry.cell, lostSeconds))
  const wait = formatShare(middle(entry.cell, (run) => run.waitShare))
  return `${entry.name} ${sent} in ${rounds} rounds per worker and spends ${share} of its time on communication (${wait} waiting), which is ${seconds}`
}

function figures(entry: Contender): Record<string, number> {
  return {
    bytesBetweenProcesses: entry.value,
    bytesPerStep: middle(entry.cell, (run) => run.bytesPerStep),
    roundsPerWorkerStep: middle(entry.cell, (run) => run.roundsPerWorkerStep),
    communicateShare: middle(entry.cell, (run) => run.communicateShare),
    waitShare: middle(entry.cell, (run) => run.waitShare),
  }
}
