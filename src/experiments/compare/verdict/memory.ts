/** The verdict on the peak resident memory of all processes on the busiest host. Differences above 5 % count. */
import { type Case, middle } from './case.ts'
import type { Contest } from './contest.ts'
import { capital, formatBytes, joinWords } from '../../../base/text/format.ts'
import { rankingSentence } from './ranking-words.ts'
import { type Contender, type Verdict, contendersOf, noContest, notMeasured, rankBySize, valuesOf } from './verdict.ts'

export function memoryVerdict(_of: Case, { chosen, on }: Contest): Verdict {
  if (on === 'virtual') return notMeasured('memory', 'virtual workers share one process')
  const contenders = contendersOf(chosen, (run) => run.peakBytesPerHost || undefined)
  const values = valuesOf('peakBytesPerHost', contenders)
  const only = contenders[0]
  if (!only) return notMeasured('memory', 'no finished run recorded its memory')
  if (contenders.length < 2) return noContest('memory', only.name, `it needed ${formatBytes(only.value)} at its peak`, values)
  const ranking = rankBySize(contenders)
  const main = rankingSentence(ranking, {
    wins: (bytes) => `needed the least memory, ${bytes} at its peak on one host`,
    gap: (factor, other, bytes) => `${other} needed ${factor} as much (${bytes})`,
    question: 'needs less memory',
    behind: 'larger',
    format: (bytes) => formatBytes(bytes),
  })
  const several = ranking.order.filter((entry) => entry.cell.processes > 1)
  const perProcess = ({ cell }: Contender): number => middle(cell, (run) => run.peakBytesPerProcess)
  const parts = several.map((entry) => `${entry.name} used ${entry.cell.processes} processes of up to ${formatBytes(perProcess(entry))}`)
  const detail = several.length > 0 ? [`${capital(joinWords(parts))}.`] : []
  return { dimension: 'memory', outcome: ranking.outcome, leaders: ranking.leaders, sentences: [main, ...detail], values }
}
