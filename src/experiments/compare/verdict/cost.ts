/**
 * The verdict on cost compares the time on the train clock to reach the same result, and also reports the total time. If all contenders end
 * with the same score, it compares whole runs. Otherwise, or if the runs have a target, it compares the time until the target is first
 * reached, interpolated between evaluations. A run that fails or misses the target has an infinite time, so more successful runs beat a shorter time.
 */
import type { RunRow } from '../../../engine/records/summary.ts'
import { timeText } from '../answers/standing.ts'
import { accuracyBand } from './accuracy.ts'
import { type Case, type Cell, middle, samples, scoreCurve, secondsPerEpoch, stepsDiffer, timeToScore } from './case.ts'
import type { Contest } from './contest.ts'
import { capital, counted, formatMetric, formatSeconds, formatShort, joinWords } from '../../../base/text/format.ts'
import { rankingSentence } from './ranking-words.ts'
import { type Placed, type Ranking, type Verdict, contender, rankByDifference, rankByRace } from './verdict.ts'

/** The point up to which time is measured. */
interface Basis {
  readonly target?: number
  /** `for 3 epochs`, `to accuracy 98.00 %`. */
  readonly words: string
  readonly why: string
  /** Whether whole runs with the same budget are compared, so that their total times are comparable too. */
  readonly wholeRun: boolean
  readonly seconds: (run: RunRow) => number | undefined
}

/** Ranks the contenders that have a core for each worker by their train time. */
export function costRanking(of: Case, { chosen }: Contest) {
  const fitting = Object.entries(chosen).flatMap(([name, cell]) => (cell.oversubscribed ? [] : [{ name, cell }]))
  const basis = basisOf(of, fitting)
  const timed = basis.target === undefined ? of : { ...of, target: basis.target }
  const isPerEpoch = basis.target === undefined && !basis.wholeRun
  const runners = fitting.map((entry) => ({ ...entry, of: timed, ...(isPerEpoch && { measure: secondsPerEpoch }) }))
  const hasTime = fitting.some(({ cell }) => samples(cell, basis.seconds).length > 0)
  return { fitting, basis, ranking: rankByRace(hasTime ? runners : []) }
}

/** The verdict on the train clock, with notes on the total time and the CPU time. */
export function costVerdict(of: Case, contest: Contest): Verdict {
  const present = Object.entries(contest.chosen).map(([name, cell]) => ({ name, cell }))
  const { fitting, basis, ranking } = costRanking(of, contest)
  const { outcome, leaders, order } = ranking
  const contested = order.length > 1
  // On `virtual`, the total time is that of the simulator, and says nothing about the systems.
  const isSimulated = contest.on === 'virtual'
  const byTotal = basis.wholeRun && !isSimulated ? rankByRace(order, { clock: 'total' }) : undefined
  const main = rankingSentence(ranking, {
    wins: (time) => `was fastest on the train clock, ${time} ${basis.words}`,
    gap: (factor, other, time) => `${factor} as fast as ${other} (${time})`,
    question: 'is faster on the train clock',
    behind: 'slower',
    format: timeText,
  })
  const sentences = [
    contested ? main + basis.why : uncontested(order[0], basis),
    isSimulated ? 'The times are simulated.' : '',
    ...misses(of, fitting, basis),
    ...present.flatMap(({ name, cell }) => (cell.slowed ? [`${capital(name)} ran with ${cell.slowed}.`] : [])),
    ...(contested && byTotal ? [totalClock(byTotal, ranking)] : []),
    isSimulated ? '' : outweighed(fitting),
    ...(contested ? [cpuCost(fitting)] : []),
    ...present.filter(({ cell }) => cell.oversubscribed).map(({ name, cell }) => oversubscribed(name, cell)),
    ...partlyFailed(present),
  ].filter((sentence) => sentence !== '')
  const figuresOf = ({ cell }: Present[number]) =>
    onlyFinite({
      seconds: cell.oversubscribed ? undefined : middle(cell, basis.seconds),
      ...(basis.target !== undefined && { reached: samples(cell, basis.seconds).length, runs: cell.runs.length }),
      trainSeconds: cell.trainSeconds?.median,
      totalSeconds: cell.totalSeconds?.median,
      cpuSeconds: cell.cpuSeconds?.median,
      speedup: cell.speedup,
    })
  const values = Object.fromEntries(present.map((entry) => [entry.name, figuresOf(entry)]))
  const ahead = { ...winnerOf('train', ranking), ...(byTotal && winnerOf('total', byTotal)) }
  return { dimension: 'cost', outcome, leaders, ahead, sentences, values }
}

function misses(of: Case, all: Present, basis: Basis): string[] {
  if (basis.target === undefined) return []
  const target = formatMetric(of.metricName, basis.target)
  return all.flatMap(({ name, cell }) => {
    const reached = samples(cell, basis.seconds).length
    if (reached === 0) return [`${capital(name)} never reached ${target}.`]
    return reached < cell.runs.length ? [`${capital(name)}: ${reached} of ${cell.runs.length} reached ${target}.`] : []
  })
}

function winnerOf(clock: 'train' | 'total', { outcome, leaders }: Ranking): NonNullable<Verdict['ahead']> {
  return outcome === 'wins' && leaders[0] ? { [clock]: leaders[0] } : {}
}

function onlyFinite(figures: Readonly<Record<string, number | undefined>>): Record<string, number> {
  return Object.fromEntries(Object.entries(figures).filter((entry): entry is [string, number] => Number.isFinite(entry[1])))
}

function uncontested(only: Placed | undefined, basis: Basis): string {
  if (only?.value === Number.POSITIVE_INFINITY) return `Only ${only.name} ran, and too few of its runs succeeded.`
  if (!only) return 'Not measured: no finished run of this case has a time that can be compared.'
  return `Only ${only.name} has a time that can be compared: ${formatSeconds(only.value)} of the train clock ${basis.words}.`
}

function basisOf(of: Case, fitting: Present): Basis {
  const cells = fitting.map(({ cell }) => cell)
  if (of.target !== undefined) return targetBasis(of, of.target, ' This is the target of the runs.')
  const finals = cells.flatMap((cell) => (cell.score ? [cell.score.median] : []))
  const entries = cells.flatMap((cell) => contender('solo', cell, (run) => run.score?.value))
  const quality = rankByDifference(entries, of.better, accuracyBand(of.metricName, finals))
  const apart = entries.length > 1 && quality.leaders.length < entries.length
  if (apart && cells.some((cell) => cell.done.some((run) => scoreCurve(run).length > 1))) {
    const reached = cells.flatMap((cell) => samples(cell, (run) => scoreCurve(run).at(-1)?.metric).map((sample) => sample.value))
    const worst = of.better === 'higher' ? Math.min(...reached) : Math.max(...reached)
    return targetBasis(of, worst, ' Their final scores differ, so the time is measured up to the score that all of them reached.')
  }
  const caveat = apart ? ' Their scores differ, so compare them as well as the times.' : ''
  if (stepsDiffer(cells)) return { words: 'for the whole run', why: caveat, wholeRun: true, seconds: (run) => run.trainSeconds }
  const epochs = cells.flatMap((cell) => cell.done.map((run) => run.epochs))
  const same = epochs.every((value) => Math.abs(value - (epochs[0] as number)) <= 0.01 * (epochs[0] as number))
  const why = ' Their budgets differ, so the time of one epoch is compared.'
  if (!same) return { words: 'per epoch', why, wholeRun: false, seconds: secondsPerEpoch }
  const budget = epochs[0] === undefined || epochs[0] === 0 ? 'for the whole run' : `for ${epochWords(epochs[0])}`
  return { words: budget, why: caveat, wholeRun: true, seconds: (run) => run.trainSeconds }
}

function epochWords(epochs: number): string {
  return Number.isInteger(epochs) ? counted(epochs, 'epoch') : `${formatShort(epochs)} epochs`
}

function targetBasis(of: Case, target: number, why: string): Basis {
  const words = `to ${of.metricTitle} ${formatMetric(of.metricName, target)}`
  return { target, words, why, wholeRun: false, seconds: (run) => timeToScore(run, target) }
}

type Present = readonly { readonly name: string; readonly cell: Cell }[]

function totalClock({ outcome, order }: Ranking, byTrainTime: Ranking): string {
  const list = joinWords(order.map(({ name, value }) => `${name} ${timeText(value)}`))
  const first = order[0]!.name
  const change = outcome === 'wins' && !byTrainTime.leaders.includes(first) ? `, so ${first} is fastest in total` : ''
  return `Total time, with start-up and evaluation: ${list}${change}.`
}

/** Whether training took less than half of the total time. If so, the train clock says little about how long a user waits. */
export function startUpOutweighs({ trainSeconds, totalSeconds }: Readonly<Record<string, number>>): boolean {
  return trainSeconds !== undefined && totalSeconds !== undefined && totalSeconds > 2 * trainSeconds
}

function outweighed(fitting: Present): string {
  const found = fitting.flatMap(({ name, cell }) => {
    const [trainSeconds, totalSeconds] = [cell.trainSeconds?.median ?? 0, cell.totalSeconds?.median ?? 0]
    const words = `${name} ${formatSeconds(trainSeconds)} of training, ${formatSeconds(totalSeconds)} in total`
    return startUpOutweighs({ trainSeconds, totalSeconds }) ? [words] : []
  })
  return found.length === 0 ? '' : `Start-up takes longer than training: ${found.join('; ')}.`
}

function cpuCost(fitting: Present): string {
  const known = fitting.flatMap(({ name, cell }) => (cell.cpuSeconds ? [{ name, seconds: cell.cpuSeconds.median }] : []))
  if (known.length < 2) return ''
  const order = [...known].sort((a, b) => a.seconds - b.seconds)
  return `CPU time: ${joinWords(order.map(({ name, seconds }) => `${name} ${formatSeconds(seconds)}`))}.`
}

function oversubscribed(name: string, cell: Cell): string {
  const run = cell.runs.reduce((worst, candidate) => (candidate.ranksPerHost > worst.ranksPerHost ? candidate : worst))
  const cores = counted(run.cores, 'core')
  return `${capital(name)} ran ${counted(run.ranksPerHost, 'worker')} on ${cores}, so its time is shown but not judged.`
}

function partlyFailed(present: Present): string[] {
  return present.flatMap(({ name, cell }) => {
    const tried = cell.runs.length
    return cell.done.length < tried ? [`${capital(name)}: ${cell.done.length} of ${tried} runs finished; the others count as misses.`] : []
  })
}
