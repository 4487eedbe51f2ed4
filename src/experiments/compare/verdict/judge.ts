import { accuracyVerdict } from './accuracy.ts'
import { type Case, paradigms } from './case.ts'
import { communicationVerdict } from './communication.ts'
import { amongAll, type Contest, contestsOf } from './contest.ts'
import { costVerdict } from './cost.ts'
import { faultsVerdict } from './faults.ts'
import { capital } from '../../../base/text/format.ts'
import { memoryVerdict } from './memory.ts'
import { scalabilityVerdict } from './scalability.ts'
import type { Verdict } from './verdict.ts'

/** A contest with its six verdicts. */
export interface JudgedContest extends Contest {
  readonly verdicts: readonly Verdict[]
}

/** A case with the verdicts of its main contest and of the others. */
export interface JudgedCase extends JudgedContest {
  readonly case: Case
  /** The contests between systems within one mode, other than the main contest. */
  readonly others: readonly JudgedContest[]
  /** The contests that the report and the terminal show. No configuration is in two of them, so they cannot contradict each other. */
  readonly shown: readonly (JudgedContest & { readonly title: string })[]
}

/** All verdicts on a case. */
export function judge(of: Case): JudgedCase {
  const [main, ...others] = contestsOf(of).map((contest) => judgeContest(of, contest))
  const all = amongAll(of)
  const widest = all ? judgeContest(of, all) : main!
  const shown = [widest, ...others.filter(({ on }) => on === 'virtual')].map((contest) => ({
    ...contest,
    title: contest.on === 'virtual' ? `${of.title}, simulated` : of.title,
  }))
  return { ...main!, case: of, others, shown }
}

function judgeContest(of: Case, contest: Contest): JudgedContest {
  const verdicts = [costVerdict, scalabilityVerdict, accuracyVerdict, communicationVerdict, memoryVerdict, faultsVerdict].map((verdictOn) =>
    asTyped(verdictOn(of, contest), contest),
  )
  return { ...contest, verdicts }
}

/** Undoes the capitalisation of a system id at the start of a sentence. */
function asTyped(verdict: Verdict, { among, chosen }: Contest): Verdict {
  if (among !== 'systems') return verdict
  const ids = Object.keys(chosen).filter((id) => !paradigms.some((paradigm) => paradigm === id))
  const sentences = verdict.sentences.map((sentence) =>
    ids.reduce((text, id) => text.replaceAll(new RegExp(`(?<=^|\\. )${capital(id)}(?![\\w-])`, 'g'), id), sentence),
  )
  return { ...verdict, sentences }
}
