/**
 * Summarises each dimension over all cases, for `results.json`. It mentions the effect of the dataset size only if the same workload ran
 * at several sizes, and at least two cases on each side of the threshold agree.
 */
import type { Case } from './case.ts'
import { inOrder, isWay } from './contest.ts'
import { startUpOutweighs } from './cost.ts'
import { groupBy } from '../../../base/group-by.ts'
import { capital, formatRows, joinWords } from '../../../base/text/format.ts'
import type { JudgedCase } from './judge.ts'
import { type Dimension, type Verdict, type VerdictOutcome, dimensions } from './verdict.ts'

/** The summary of one dimension over all cases. A winner needs two thirds of the decided cases. */
export interface OverallVerdict {
  readonly dimension: Dimension
  readonly outcome: 'wins' | 'depends' | 'undecided' | 'not measured'
  readonly leader?: string
  readonly decided: number
  readonly cases: number
  readonly sentence: string
}

/** The fields of a judged case that the summary needs. */
type Judged = Pick<JudgedCase, 'case' | 'verdicts' | 'on'>

interface Entry {
  readonly of: Case
  readonly verdict: Verdict
  readonly isSimulated: boolean
}

/** The overall verdicts, one per dimension. */
export function overallVerdicts(judged: readonly Judged[]): OverallVerdict[] {
  return dimensions.map((dimension) => overall(dimension, judged))
}

function overall(dimension: Dimension, judged: readonly Judged[]): OverallVerdict {
  const found = judged.flatMap((entry) => {
    const verdict = entry.verdicts.find((candidate) => candidate.dimension === dimension)
    return verdict ? [{ of: entry.case, verdict, isSimulated: entry.on === 'virtual' }] : []
  })
  const groups = byWinner(found)
  const decided = groups.reduce((sum, group) => sum + group.entries.length, 0)
  const base = { dimension, decided, cases: found.length }
  if (found.every(({ verdict }) => verdict.outcome === 'not measured')) {
    const isSimulated = dimension === 'memory' && found.length > 0 && found.every((entry) => entry.isSimulated)
    return { ...base, outcome: 'not measured', sentence: isSimulated ? 'Simulated runs are not judged by it.' : 'No run measured this.' }
  }
  const clauses =
    dimension === 'faults'
      ? lossClauses(found)
      : [winClauses(dimension, groups, found.length), ...openClauses(dimension, found)].filter((clause) => clause !== '')
  const sentence = [
    `${beginning(clauses.join('; '), found)}.`,
    ...basisSentences(found),
    ...sizeSentence(found),
    ...(dimension === 'cost' ? startUpSentence(found) : []),
  ].join(' ')
  const first = groups[0]
  if (!first) return { ...base, outcome: 'undecided', sentence }
  if (first.entries.length < (2 / 3) * decided) return { ...base, outcome: 'depends', sentence }
  return { ...base, outcome: 'wins', leader: first.winner, sentence }
}

/** Capitalises the start of a sentence, unless it is a system id. */
function beginning(text: string, found: readonly Entry[]): string {
  const names = new Set(found.flatMap(({ verdict }) => Object.keys(verdict.values)))
  const first = text.split(/[\s,;]/, 1)[0] as string
  return names.has(first) && !isWay(first) ? text : capital(text)
}

interface Group {
  readonly winner: string
  readonly entries: readonly Entry[]
}

/** Decided cases by their winner, the most frequent one first. */
function byWinner(found: readonly Entry[]): Group[] {
  const groups = groupBy(found.filter(winnerOf), winnerOf).map((entries) => ({ winner: winnerOf(entries[0])!, entries }))
  return groups.sort((a, b) => b.entries.length - a.entries.length)
}

function winnerOf({ verdict }: Entry): string | undefined {
  return verdict.outcome === 'wins' ? verdict.leaders[0] : undefined
}

/** The dimensions with a winner. For a lost worker, the summary describes the outcomes instead. */
type Contested = Exclude<Dimension, 'faults'>

/** For each dimension, the phrase for a winner and the phrase for an unclear result. */
const ahead = {
  cost: ['is fastest on the train clock', 'fastest'],
  scalability: ['scales best', 'best with more workers'],
  accuracy: ['has the best score', 'best'],
  communication: ['communicates least', 'ahead'],
  memory: ['needs the least memory', 'smallest'],
} as const satisfies Record<Contested, readonly [wins: string, open: string]>

/** `distributed is fastest in a, solo in b`. */
function winClauses(dimension: Contested, groups: readonly Group[], total: number): string {
  // Solo wins in scalability if no larger worker count is efficient enough.
  const alone = groups.filter(({ winner }) => dimension === 'scalability' && winner === 'solo')
  const [first, ...others] = groups.filter((group) => !alone.includes(group))
  const clauses = [
    ...(first ? [`${first.winner} ${ahead[dimension][0]} ${placeOf(first.entries, total)}`] : []),
    ...others.map(({ winner, entries }) => `${winner} ${placeOf(entries, total)}`),
    ...alone.map(({ entries }) => `more workers are not efficient ${placeOf(entries, total)}`),
  ]
  return clauses.join(', ')
}

const lossWords = [
  'end in a way that is not recorded',
  'stop without a checkpoint when a worker is lost',
  'stop with a checkpoint to resume from when a worker is lost',
  'continue when a worker is lost',
] as const

/** Describes the effect of a lost worker on each contender, by its worst case. */
function lossClauses(found: readonly Entry[]): string[] {
  const tried = found.filter(({ verdict }) => verdict.outcome !== 'not measured')
  const tested = inOrder([...new Set(tried.flatMap(({ verdict }) => Object.keys(verdict.values)))])
  const levelOf = (name: string): number =>
    Math.min(...tried.map(({ verdict }) => verdict.values[name]?.['level'] ?? Number.POSITIVE_INFINITY))
  return [3, 2, 1, 0].flatMap((level) => {
    const names = tested.filter((name) => levelOf(name) === level)
    return names.length === 0 ? [] : [`${joinWords(names)} runs ${lossWords[level]} (tested ${placeOf(tried, found.length)})`]
  })
}

/** Replaces the names of the leaders if they differ between cases. */
const several = 'two or more'

function openClauses(dimension: Contested, found: readonly Entry[]): string[] {
  const clause = (outcome: VerdictOutcome, words: (who: string, where: string) => string) => {
    const entries = found.filter(({ verdict }) => verdict.outcome === outcome)
    if (entries.length === 0) return []
    const leaders = [...new Set(entries.map(({ verdict }) => joinWords(inOrder(verdict.leaders))))]
    return [words(leaders.length === 1 ? (leaders[0] as string) : several, placeOf(entries, found.length))]
  }
  return [
    ...clause('tie', (who, where) => `${who} tie ${where}`),
    ...clause('unclear', (_, where) => `the runs do not show which is ${ahead[dimension][1]} ${where}`),
    ...clause(
      'trade-off',
      (who, where) => `${who} ${dimension === 'communication' ? 'trade bytes for time' : 'are each better in one respect'} ${where}`,
    ),
    ...clause('no contest', (who, where) => `only ${who === several ? 'one mode' : who} was measured ${where}`),
    ...clause('not measured', (_, where) => `not measured ${where}`),
  ]
}

/** `in kmeans/mnist and ols/linear`, `in 5 of 8 cases`, `in all 4 cases`. */
function placeOf(entries: readonly Entry[], total: number): string {
  if (entries.length === total && total > 1) return `in all ${total} cases`
  return entries.length <= 2 ? `in ${joinWords(entries.map(({ of }) => of.title))}` : `in ${entries.length} of ${total} cases`
}

/** The measure that decided the winner, if a reader of the table would assume something else. */
function unusualBasis(entry: Entry): string | undefined {
  const { dimension, values, ahead } = entry.verdict
  const winner = winnerOf(entry)
  if (winner === undefined) return undefined
  if (dimension === 'communication') return ahead?.bytes === undefined ? 'the time spent on it, because the bytes do not decide' : undefined
  if (dimension !== 'cost') return undefined
  const { reached, seconds, trainSeconds } = values[winner] ?? {}
  if (reached !== undefined) return 'the time to the same score, not that of the whole run'
  return seconds === trainSeconds ? undefined : 'the time of one epoch, because the budgets differ'
}

function basisSentences(found: readonly Entry[]): string[] {
  return groupBy(found, unusualBasis).flatMap((entries) => {
    const basis = unusualBasis(entries[0])
    return basis === undefined ? [] : [`${capital(placeOf(entries, found.length))}, this compares ${basis}.`]
  })
}

/**
 * Names the dataset size at which the winner changes, if one size separates all decided cases of the workloads that ran at several sizes.
 */
function sizeSentence(found: readonly Entry[]): string[] {
  const points = found.flatMap((entry) => {
    const winner = winnerOf(entry)
    return winner ? [{ winner, rows: entry.of.rows, workload: entry.of.workload }] : []
  })
  const sized = points.filter((point) => points.some((other) => other.workload === point.workload && other.rows !== point.rows))
  const sizes = [...new Set(sized.map((point) => point.rows))].sort((a, b) => a - b)
  for (const size of sizes.slice(1)) {
    const [below, above] = [sized.filter((point) => point.rows < size), sized.filter((point) => point.rows >= size)]
    const winners = [below, above].map((side) => [...new Set(side.map((point) => point.winner))])
    const agreed = winners.every((side) => side.length === 1) && winners[0]?.[0] !== winners[1]?.[0]
    if (!agreed || below.length < 2 || above.length < 2) continue
    const where = [...new Set(sized.map((point) => point.workload))]
    return [
      `For ${joinWords(where)}, the winner depends on the number of rows: ${winners[0]?.[0]} below ${formatRows(size)}, otherwise ${winners[1]?.[0]}.`,
    ]
  }
  return []
}

function startUpSentence(found: readonly Entry[]): string[] {
  const small = found.filter(({ verdict, isSimulated }) => !isSimulated && Object.values(verdict.values).some(startUpOutweighs))
  if (small.length === 0) return []
  return [
    `${capital(placeOf(small, found.length))}, start-up takes longer than training in at least one mode, so compare the total times there.`,
  ]
}
