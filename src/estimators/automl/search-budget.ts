/** Decides before a search which estimators, folds and test rows its limits of time and memory allow. */
import { inputOf } from '../preparation-for.ts'
import { estimatorFor } from './describe-member.ts'
import { type PreparedSize, rowSize } from './prepared-size.ts'
import { ConfigError, MemoryError } from '../../base/errors.ts'
import { machineMemory } from '../../base/memory/machine.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { counted, formatBytes, formatCount, formatSeconds } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { evenSample, rowsAtHand } from '../trust/sample.ts'
import { type FitCost, fitCost, isBroad } from './fit-costs.ts'
import type { SearchOutcome } from './search-outcome.ts'

/** The restrictions of a search. An absent field restricts nothing. */
export interface SearchBudget {
  /** In the order in which they are tried. */
  readonly estimators?: readonly string[]
  readonly skipped?: SearchOutcome['skipped']
  readonly maxFolds?: number
  /** The test rows of all folds together. */
  readonly maxTestRows?: number
  readonly maxTrials?: number
}

/** A search and its limits. */
export interface BudgetRequest extends Pick<PreparedSize, 'sizes'> {
  readonly train: Dataset
  /** The rows of each final fit. */
  readonly refitRows: readonly number[]
  readonly estimators: readonly string[]
  /** Whether the user has chosen the estimators. */
  readonly areNamed: boolean
  /** The number of fits that run at once on this machine. */
  readonly workers: number
  /** Infinite without a limit. */
  readonly seconds: number
  /** Whether the user has set that limit. */
  readonly hasOwnLimit: boolean
  readonly memoryBytes: number | undefined
}

type Need = FitCost & { readonly id: string }

/** The search stores and calibrates one score for each test row, class and trial. These numbers limit the scores of one trial. */
const scores = { perSecond: 5e4, perByte: 5e-4, least: 2 ** 17, most: 2 ** 22 } as const
const fewest = { folds: 3, testRows: 150, trials: 20, trialRows: 2500 } as const
/** The memory of a search with a tiny table. */
const idleBytes = 250e6
/** An estimator may need this fraction of the time for its first trials and its final fits. */
const timeShare = 0.5
/** With few classes and columns, an estimator is left out only if it exceeds the limit by this factor and by these seconds. */
const clearlyOver = { factor: 1.5, seconds: 2 } as const
/** The costs are rough, so a search is refused only if it would exceed its limit by this factor and by these seconds. */
const hopeless = { factor: 5, seconds: 15 } as const
/** This classifier needs only one pass over the rows. It joins the default estimators if some of them are left out. */
const cheapClassifier = 'gaussian-nb'

/**
 * Leaves out the estimators that would break a limit, and puts the cheap ones first.
 * @param note - Receives a message if even the cheapest estimator will probably exceed a limit
 * @throws {MemoryError} or {@link ConfigError} if the classes or columns make a limit impossible
 */
export function budgetOf(request: BudgetRequest, note: (text: string) => void): SearchBudget {
  const { train, estimators, areNamed, seconds, memoryBytes, workers } = request
  const isBroadTable = isBroad(train)
  const needs = estimators.map((id) => needOf(id, request))
  const mostSeconds = isBroadTable ? timeShare * seconds : ordinarySeconds(needs, request, note)
  const isSlow = (need: Need): boolean => need.seconds > mostSeconds
  const limitsMemory = isBroadTable || memoryBytes !== undefined
  if (!limitsMemory && !needs.some(isSlow)) return {}
  const limitBytes = memoryBytes ?? machineMemory().freeBytes
  const roomBytes = Math.max(limitBytes - idleBytes, limitBytes / 4)
  const problemOf = (need: Need): string | undefined => {
    if (limitsMemory && workers * need.bytes > roomBytes)
      return `too large for the memory (about ${formatBytes(need.bytes)} for each worker)`
    if (isSlow(need)) return `too slow for the time limit (about ${formatSeconds(need.seconds)})`
    return undefined
  }
  // Only the trials of the first estimator have no deadline, so an ordinary table keeps its order and folds unless that one is too slow.
  const isTight = isBroadTable ? needs.some(problemOf) : isSlow(needs[0])
  if (isTight && isBroadTable && !areNamed && train.classes) needs.push(needOf(cheapClassifier, request))
  // Estimators that are almost as cheap as the cheapest keep their order, because the better ones come first.
  const cheap = 1.2 * Math.min(...needs.map((need) => need.seconds))
  if ((isBroadTable || isTight) && Number.isFinite(seconds)) needs.sort((a, b) => Math.max(cheap, a.seconds) - Math.max(cheap, b.seconds))
  const kept = needs.filter((need) => problemOf(need) === undefined)
  // Such rows may be read from the disk in passes, and each run checks its own memory.
  if (kept.length === 0 && !isBroadTable) return {}
  if (kept.length === 0) kept.push(lastResort(needs, request, { limitBytes, roomBytes }, note))
  const chosen = {
    estimators: kept.map(({ id }) => id),
    skipped: needs.filter((need) => !kept.includes(need)).map((need) => ({ name: need.id, reason: problemOf(need)! })),
  }
  if (!limitsMemory && !isTight) return chosen
  const outputs = train.classes?.length ?? 1
  const numScores = Math.max(scores.least, Math.min(scores.most, scores.perSecond * seconds, scores.perByte * roomBytes))
  const maxTestRows = Math.max(fewest.testRows, Math.floor(numScores / outputs))
  // A score takes 8 bytes, including its copy in the journal. All of them may take a quarter of the memory.
  const maxTrials = Math.max(fewest.trials, Math.floor(roomBytes / 4 / (8 * outputs * Math.min(train.rows, maxTestRows))))
  return { ...chosen, maxTestRows, maxTrials, ...(isTight && { maxFolds: fewest.folds }) }
}

/** The most time that an estimator may need on a table with few classes and columns. Such a search is never refused. */
function ordinarySeconds(needs: readonly Need[], { seconds, hasOwnLimit }: BudgetRequest, note: (text: string) => void): number {
  if (!hasOwnLimit) return Number.POSITIVE_INFINITY
  const most = Math.max(clearlyOver.factor * seconds, seconds + clearlyOver.seconds)
  const least = Math.min(...needs.map((need) => need.seconds))
  if (least > most) {
    const [expected, got] = [`at most ${formatSeconds(seconds)}`, `a need of about ${formatSeconds(least)}`]
    note(faultText('minutes: the search cannot keep the time limit', expected, got, 'raise --minutes, or use fewer rows'))
  }
  // Leaving out an estimator that is almost as cheap as the cheapest would save little.
  return Math.max(most, clearlyOver.factor * least)
}

/** A run counts the memory of its rows, but a model with many classes or columns may need far more. Returns a warning in that case. */
export function largeModelNote(id: string, train: Dataset, memoryBytes: number | undefined): string | undefined {
  if (memoryBytes === undefined || !isBroad(train)) return undefined
  const { bytes } = needOf(id, { train, refitRows: [train.rows], workers: 1 })
  if (bytes <= 2 * memoryBytes) return undefined
  const got = `a need of about ${formatBytes(bytes)} with its default options`
  const fix = 'use a smaller model, or fewer rows, columns or classes'
  return faultText(`memory: ${id} may exceed the limit`, `at most ${formatBytes(memoryBytes)}`, got, fix)
}

/** Returns the cost of one fit for a number of rows. */
export function costsOf(id: string, train: Dataset, sizes: PreparedSize['sizes']): (rows: number) => FitCost {
  const prepared = sizes?.[inputOf(estimatorFor(id, train.classes ? 'classes' : 'values')!)]
  const size = prepared ?? rowSize(isSparse(train.features) ? evenSample(rowsAtHand(train), 100) : train)
  return (rows) => fitCost(id, { ...size, rows, outputs: train.classes?.length ?? 1 })
}

/** The time of the smallest search with one estimator, and the memory of its largest fit. */
function needOf(id: string, { train, refitRows, workers, sizes }: Pick<BudgetRequest, 'train' | 'refitRows' | 'workers' | 'sizes'>): Need {
  const costOf = costsOf(id, train, sizes)
  const trialSeconds = Math.ceil(fewest.folds / workers) * costOf(Math.min(train.rows, fewest.trialRows)).seconds
  const refitSeconds = refitRows.reduce((sum, rows) => sum + costOf(rows).seconds, 0)
  // Only a part of a final fit runs in parallel.
  return { id, seconds: trialSeconds + refitSeconds / Math.sqrt(workers), bytes: costOf(Math.max(...refitRows)).bytes }
}

/** The estimator to use if none keeps the limits with ease. */
function lastResort(
  needs: readonly Need[],
  { train, areNamed, seconds, memoryBytes, workers }: BudgetRequest,
  { limitBytes, roomBytes }: Readonly<Record<'limitBytes' | 'roomBytes', number>>,
  note: (text: string) => void,
): Need {
  const classes = train.classes ? ` and ${formatCount(train.classes.length)} classes` : ''
  const what = `a search on ${counted(train.rows, 'row')} with ${counted(widthOf(train), 'column')}${classes}`
  const less = train.classes ? 'use fewer rows, columns or classes' : 'use fewer rows or columns'
  const need = needs.find(({ bytes }) => workers * bytes <= roomBytes) ?? needs.reduce((a, b) => (b.bytes < a.bytes ? b : a))
  if (workers * need.bytes > roomBytes) {
    const askedBytes = idleBytes + workers * need.bytes
    const fix = `${memoryBytes === undefined ? '' : 'raise the option memory, '}${workers > 1 ? 'use fewer workers, ' : ''}or ${less}`
    const got = `a need of about ${formatBytes(askedBytes)} for ${need.id}`
    const text = faultText(`memory: ${what} does not fit`, `at most ${formatBytes(limitBytes)}`, got, fix.replace(/^or /, ''))
    if (memoryBytes !== undefined && askedBytes > 2 * limitBytes) throw new MemoryError(text, { what, askedBytes, freeBytes: limitBytes })
    note(text)
  }
  if (need.seconds > seconds) {
    const fix = `raise --minutes to ${Math.ceil(need.seconds / timeShare / 60)}, or ${less}`
    const got = `a need of about ${formatSeconds(need.seconds)} for ${need.id}`
    const text = faultText(`minutes: ${what} cannot keep the time limit`, `at most ${formatSeconds(seconds)}`, got, fix)
    const isHopeless = need.seconds > Math.max(hopeless.factor * seconds, seconds + hopeless.seconds)
    if (isHopeless && !areNamed) throw new ConfigError(text, { option: 'minutes' })
    note(text)
  }
  return need
}
