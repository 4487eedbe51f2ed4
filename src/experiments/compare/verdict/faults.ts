/**
 * The verdict on runs that lost a worker. A run continued (level 3), can be resumed from a checkpoint with one command (2), or ended with
 * an error that gives the reason (1). The worst outcome of each contender counts.
 */
import { costText, type RankLoss } from '../../../engine/records/run-outcome.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import type { Case } from './case.ts'
import { type Contest, inOrder } from './contest.ts'
import { capital, joinWords } from '../../../base/text/format.ts'
import { type Verdict, notMeasured } from './verdict.ts'

interface Loss {
  readonly name: string
  readonly run: RunRow
  readonly loss: RankLoss
}

/** The verdict on lost workers. */
export function faultsVerdict(of: Case, { nameOf }: Contest): Verdict {
  const names = inOrder([...new Set(of.cells.flatMap((cell) => nameOf(cell) ?? []))])
  const losses = names.flatMap((name) => worstLoss(of, name, nameOf))
  if (losses.length === 0) return notMeasured('faults', 'no run in the records lost a worker')
  const best = Math.max(...losses.map((entry) => entry.loss.level))
  const leaders = losses.filter((entry) => entry.loss.level === best).map((entry) => entry.name)
  const unknown = names.filter((name) => !losses.some((entry) => entry.name === name))
  const sentences = losses.map(sentence)
  if (unknown.length > 0) sentences.push(`Not measured for ${joinWords(unknown)}: no such run lost a worker.`)
  const outcome = losses.length === 1 ? 'no contest' : leaders.length === 1 ? 'wins' : 'tie'
  const values = Object.fromEntries(losses.map(({ name, loss }) => [name, { level: loss.level, step: loss.step, ...loss.recovery }]))
  return { dimension: 'faults', outcome, leaders, sentences, values }
}

/** The worst outcome of a contender, and among equal ones the longest delay. Empty if it lost no worker. */
export function worstLoss(of: Case, name: string, nameOf: Contest['nameOf']): Loss[] {
  const found = of.losses.flatMap((run) => (nameOf(run) === name && run.loss ? [{ name, run, loss: run.loss }] : []))
  const delayOf = ({ loss }: Loss): number => loss.recovery?.delaySeconds ?? 0
  return found.sort((a, b) => a.loss.level - b.loss.level || delayOf(b) - delayOf(a)).slice(0, 1)
}

function sentence({ name, run, loss }: Loss): string {
  const who = loss.ranks.length === 0 ? 'a worker' : `${loss.ranks.length === 1 ? 'rank' : 'ranks'} ${joinWords(loss.ranks.map(String))}`
  const at = loss.plannedSteps > 0 ? `step ${loss.step} of ${loss.plannedSteps}` : `step ${loss.step}`
  const head = `${capital(name)}${name.split(' ')[0] === run.system ? '' : ` (${run.system})`} lost ${who}${loss.injected ? ' on purpose' : ''}`
  if (loss.level === 3)
    return `${head}${loss.replaced ? ', started a replacement,' : ''} and continued to the end, ${loss.step} steps${costText(loss.recovery)}.`
  const said = loss.message ? `: “${oneLine(loss.message)}”` : ''
  if (loss.level === 2) return `${head} and stopped at ${at}${said}; it can be resumed from ${loss.checkpoint}.`
  if (loss.level === 1) return `${head} and stopped at ${at}${said}, without a checkpoint.`
  return `${head}; how it ended is not recorded.`
}

function oneLine(message: string): string {
  // The hint in brackets is removed, because the sentence gives the same advice.
  const line = (message.split('\n', 1)[0] ?? '')
    .trim()
    .replace(/\.$/, '')
    .replace(/ \([^()]*\)$/, '')
  return line.length > 200 ? `${line.slice(0, 199)}…` : line
}
