/**
 * Decides which trial `autofit` runs next. Rank 0 of `automl-autofit` loads this file.
 *
 *   1. time each family on growing samples, if the table is large; a family that is too slow keeps a sample or is left out
 *   2. screen the default of each family on the first folds; the first family gets all folds, so that a model exists early;
 *      if its first fold shows that the final fits would break the time limit, a version with fewer iterations replaces it
 *   3. promote the best third of each family to the remaining folds                          successive halving
 *   4. pick the family that is furthest behind its share of the time, which grows with its rank,
 *      and screen its next start, or else the suggestion of TPE                              model-based search
 *
 * The decisions depend only on the results and the times that the pool passes in, so a resumed search repeats them.
 */
import { refusesWeights } from '../model-selection/row-weights.ts'
import { byLoss, type Candidate } from '../../systems/search/parts/space.ts'
import { suggestTpe } from '../../systems/search/parts/suggest-tpe.ts'
import { rng } from '../../base/rng.ts'
import type { SearchTrial, Searcher } from '../../systems/search/autofit.ts'
import type { TrialResult } from '../../systems/search/parts/trials.ts'
import { type Family, families, untuned } from './families.ts'
import { type Entry, FoldScores } from './fold-scores.ts'
import { describeMember } from './describe-member.ts'
import { heldOutLosses, outcomeOf, type SearchOutcome } from './search-outcome.ts'
import { signed } from './search-metrics.ts'
import { type SearchSetup, type SearchSite, setupOfSite } from './search-setup.ts'
import { affordable, affordableShare, finalSeconds, prepareSeconds, refitSeconds, secondsToSpend, usefulSeconds } from './final-time.ts'
import { sumOf } from '../../base/sums.ts'
import { forwardWarnings } from '../../base/forward-warnings.ts'

/** The state of one family. */
interface Branch {
  readonly id: string
  readonly family: Family
  readonly entries: Entry[]
  /** The rows of the next timing, or those that the family trains on once it `isTimed`. */
  rows: number
  isTimed: boolean
  isTiming: boolean
  /** The cost of its trials so far. */
  spent: number
  /** Why the family was left out. */
  problem?: string
}

/** The rows of the first timing. */
const timedRows = 2500
/** On a large table, the trials of the first family have at least this fraction of the rows of a final fit, if the sample allows. */
const forecastShare = 0.1
/** A family is timed only if a trial may be too long. This is the time of the slowest default for one row of up to 50 columns. */
const secondsPerRow = 1e-4
/** The rows at which a quadratic family becomes slower than that. */
const quadraticRows = 6000
/** An entry is competitive if it lacks at most this fraction of the gain of the best entry over the baseline. */
const competitiveGap = 0.15
/** Screening uses as many folds as it takes to score this many rows. */
const screenedRows = 600
/** One of this many screened entries of a family is promoted. */
const eta = 3
/** The relative time of the families, by the rank of their best loss. The last share applies to all further ranks. */
const shares = [1, 0.6, 0.3, 0.15, 0.08, 0.04]
/** The fraction of the computing time that all folds of one entry may take. */
const entryShare = 0.3
/** A family is tuned until it has this many entries per option. If all have that many, the number doubles. */
const entriesPerOption = 8
const suggestionStream = 7000
const unaffordable = 'its final fits are too slow for the time limit'

const leastScreenLoss = (entries: readonly Entry[]): number =>
  entries.reduce((least, { screenLoss = least }) => Math.min(least, screenLoss), Number.POSITIVE_INFINITY)
/** The last trials end a little late, so a model stays if its final fits exceed the limit by at most this fraction of it. */
const grace = 0.05
/** If even the first model was too slow, further trials rarely help. They leave this many times the forecast, in case it is too low. */
const tightReserve = 1.75

const isComplete = ({ score, problem }: Entry): boolean => score !== undefined && problem !== unaffordable

export function startSearch(site: SearchSite): Searcher {
  // Metrics warn about folds that lack a class. This affects only the thread of rank 0.
  forwardWarnings(() => {})
  return new ModelSearch(site)
}

export class ModelSearch implements Searcher {
  readonly #setup: SearchSetup
  readonly #scores: FoldScores
  readonly #seed: number
  readonly #branches: readonly Branch[]
  readonly #entries: Entry[] = []
  readonly #screenFolds: number
  #entriesPerOption = entriesPerOption
  /** For a large table: the time that is left for trials and final fits. */
  #toSpend: number | undefined
  #mayShorten = true
  /** The shorter version of the first model, until the two have been compared. */
  #unchecked: Entry | undefined

  constructor(site: SearchSite) {
    const setup = setupOfSite(site)
    const { rows, width, classes } = setup.shape
    this.#setup = setup
    this.#seed = site.seed
    this.#scores = new FoldScores(site.data.targets, setup)
    this.#screenFolds = Math.min(5, setup.folds.length, Math.ceil(screenedRows / setup.folds[0][1].length))
    this.#branches = setup.estimators.map((id) => {
      const family = families[id] ?? untuned
      const slowdown = Math.max(1, width / 50) * Math.max(1, classes / 10) * (family.isQuadratic ? Math.max(1, rows / quadraticRows) : 1)
      const fewest = this.#fewestRows(id, family)
      const isTimed = rows <= fewest || secondsPerRow * rows * slowdown <= 1.5 * this.#longestTrial
      return { id, family, entries: [], rows: isTimed ? rows : fewest, isTimed, isTiming: false, spent: 0 }
    })
    this.#add({ id: 'dummy', family: untuned, rows }, {}, 'baseline').wanted = setup.folds.length
  }

  get bestScore(): number | undefined {
    return this.#hasModel ? signed(this.#setup.metric, byLoss(this.#complete)[0].score!) : undefined
  }

  next(seconds: number): SearchTrial | undefined {
    this.#dropUnaffordable(seconds)
    const left = this.#secondsLeft(seconds)
    // Without a scored model, the defaults of all families are still tried, even if the time is over.
    const hasModel = this.#hasModel
    if (left <= 0 && hasModel) return undefined
    const limit = hasModel && this.#setup.seconds !== undefined ? { limitSeconds: Math.min(left, 1.5 * this.#longestTrial) } : {}
    const unfinished = this.#entries.find(({ asked, wanted, problem }) => asked < wanted && problem === undefined)
    // Until a model is scored, trials have no deadline. On a large table, one of another family could use up the whole limit.
    if (!hasModel && !unfinished && this.#toSpend !== undefined && this.#isBusy) return undefined
    const isUrgent = seconds > 0.4 * (this.#setup.seconds ?? Number.POSITIVE_INFINITY)
    let entry = unfinished ?? (isUrgent ? this.#promoted(left) : undefined) ?? this.#earlyLean()
    const unstarted = this.#branches.find(({ entries, isTiming, problem }) => entries.length === 0 && !isTiming && problem === undefined)
    if (!entry && unstarted && !unstarted.isTimed) {
      unstarted.isTiming = true
      const [start] = unstarted.family.starts(this.#setup.shape)
      return {
        ...this.#trial(describeMember(unstarted.id, start, this.#setup, this.#seed), 0, unstarted.rows),
        ...limit,
        timed: unstarted.id,
      }
    }
    entry ??= unstarted ? this.#suggested(unstarted) : (this.#promoted(left) ?? (left > 0 ? this.#tuned() : undefined))
    const { large } = this.#setup
    if (entry && large && limit.limitSeconds !== undefined)
      limit.limitSeconds = Math.min(limit.limitSeconds, usefulSeconds(entry.rows, large, this.#toSpend!))
    return entry && { ...this.#trial(entry, entry.asked++, entry.rows), ...limit, entry: this.#entries.indexOf(entry) }
  }

  done({ timed, entry: number, fold }: SearchTrial, result: TrialResult): void {
    const entry = this.#entries[number ?? -1]
    const branch = this.#branchOf(timed ?? entry.id)
    const seconds = result.fitSeconds + result.scoreSeconds
    // Without a time limit, trials are counted instead of timed, so that the search is repeatable.
    if (branch) branch.spent += this.#setup.seconds === undefined ? 1 : seconds
    if (timed !== undefined) this.#timed(branch!, result.isLate ? Number.POSITIVE_INFINITY : seconds)
    else if (result.isLate) entry.problem = 'its trial did not end within the time limit'
    else if (!result.predictions?.every(Number.isFinite)) entry.problem = 'its predictions are not finite'
    else {
      entry.results[fold] = result
      const hasFolds = (count: number): boolean => entry.results.slice(0, count).filter(Boolean).length === count
      const all = this.#setup.folds.length
      if (hasFolds(this.#screenFolds)) entry.screenLoss ??= this.#scores.judge(entry, this.#screenFolds).loss
      if (hasFolds(all)) Object.assign(entry, this.#scores.judge(entry, all))
    }
  }

  failed({ timed, entry }: SearchTrial, message: string): void {
    const cause = refusesWeights(message) ? 'it takes no row weights' : message
    if (timed === undefined) this.#entries[entry!].problem = cause
    else this.#branchOf(timed)!.problem = cause
  }

  outcome(): SearchOutcome {
    const problems = this.#branches.flatMap(({ id, entries, problem }) => {
      if (entries.some(isComplete)) return []
      if (entries[0]?.problem === unaffordable) return [{ name: id, reason: unaffordable }]
      const loss = leastScreenLoss(entries)
      const why = loss > leastScreenLoss(this.#complete) ? 'others scored better' : 'the search ended'
      const stopped = Number.isFinite(loss) ? `stopped early, because ${why}` : undefined
      const promoted = entries.find(({ wanted }) => wanted === this.#setup.folds.length)
      return [{ name: id, reason: problem ?? promoted?.problem ?? stopped ?? entries[0]?.problem ?? 'the search ended before its turn' }]
    })
    const { leaderboard, chosen } = outcomeOf(this.#complete, this.#scores, this.#setup, this.#toSpend)
    const score = signed(this.#setup.metric, leaderboard.find(({ isChosen }) => isChosen)?.score ?? Number.NaN)
    const check = this.#setup.heldOutFolds > 0 && { heldOut: heldOutLosses(this.#complete, this.#scores, this.#setup) }
    return { leaderboard, chosen, score, ...check, skipped: problems, tried: this.#entries.length - 1 }
  }

  get #complete(): Entry[] {
    return this.#entries.filter(isComplete)
  }

  /** Whether an entry other than the baseline has all folds. */
  get #hasModel(): boolean {
    return this.#complete.some(({ kind }) => kind !== 'baseline')
  }

  /** Whether a trial of any family is running. */
  get #isBusy(): boolean {
    const isRunning = ({ asked, results, problem }: Entry): boolean => problem === undefined && results.filter(Boolean).length < asked
    return this.#branches.some(({ isTiming, entries, problem }) => problem === undefined && (isTiming || entries.some(isRunning)))
  }

  /** The most time for one trial, in seconds. */
  get #longestTrial(): number {
    const { seconds = Number.POSITIVE_INFINITY, workers, folds } = this.#setup
    return (entryShare * seconds * Math.min(workers, folds.length)) / folds.length
  }

  /** Gives up the entries that could no longer be fitted on a large table in time. Those that lost to a better model stay listed. */
  #dropUnaffordable(seconds: number): void {
    const { large, seconds: limit } = this.#setup
    if (!large || limit === undefined) return
    this.#toSpend = secondsToSpend(large, limit, seconds)
    this.#shortenFirst(this.#toSpend)
    this.#checkShorter()
    if (!this.#hasModel) return
    const screened = this.#entries.filter((entry) => !isComplete(entry) && entry.results[0] && entry.problem === undefined)
    const timed = [...this.#complete, ...screened]
    const kept = affordable(timed, large, this.#toSpend + grace * limit)
    const [best] = byLoss(kept)
    for (const entry of timed)
      if (!kept.includes(entry) && (!isComplete(entry) || entry.loss <= best.loss)) {
        entry.problem = unaffordable
        delete entry.screenLoss
      }
  }

  /** Replaces the first model after its first trial, if it needs more than `seconds`. Options that the user has set never change. */
  #shortenFirst(seconds: number): void {
    const first = this.#entries.at(1)
    if (!this.#mayShorten || !first?.results.some(Boolean)) return
    this.#mayShorten = false
    const { large, fixed, trials = Number.POSITIVE_INFINITY, folds } = this.#setup
    const branch = this.#branchOf(first.id)!
    const share = affordableShare(first, this.#setup, large!, seconds)
    if (share === 1 || trials <= this.#branches.length || first.problem !== undefined) return
    const changes = branch.family.shorter?.(first.candidate, share)
    if (!changes || Object.keys(changes).some((name) => fixed[first.id]?.[name] !== undefined)) return
    first.problem = unaffordable
    // The changes may be outside the space of the family, so TPE sees the original candidate.
    const state = { candidate: first.candidate, wanted: folds.length, shortens: first }
    this.#unchecked = Object.assign(this.#add(branch, { ...first.candidate, ...changes }, 'default'), state)
    branch.entries[0] = this.#unchecked
  }

  /** Large steps can diverge, such as for rare classes. So the first model returns unless its shorter version is competitive. */
  #checkShorter(): void {
    const shorter = this.#unchecked
    if (!shorter) return
    const first = shorter.shortens!
    const compared = [this.#entries[0], first, shorter]
    if (shorter.problem === undefined && !compared.every(({ results }) => results[0])) return
    this.#unchecked = undefined
    if (shorter.problem === undefined) {
      const [baseline, full, short] = compared.map((entry) => this.#scores.judge(entry, 1).loss)
      if (short <= full + competitiveGap * Math.abs(baseline - full)) return
    }
    shorter.problem = unaffordable
    if (first.problem === unaffordable) delete first.problem
    this.#branchOf(first.id)!.entries[0] = first
  }

  /** The time until the search must end, so that the best models of the best families can still be fitted within the limit. */
  #secondsLeft(seconds: number): number {
    const { seconds: limit = Number.POSITIVE_INFINITY, refitWorkers, large } = this.#setup
    const bests = byLoss(this.#branches.flatMap(({ entries }) => byLoss(entries.filter(isComplete)).slice(0, 1)))
    if (large) {
      const [first = 0, ...others] = bests.slice(0, 4).map((entry) => (entry.shortens ? tightReserve : 1) * finalSeconds(entry, large))
      return secondsToSpend(large, limit, seconds) - Math.max(first, Math.min(first + sumOf(others), 0.3 * limit))
    }
    const costs = bests.slice(0, 4).map((entry) => refitSeconds(entry, this.#setup))
    const reserve = Math.max(...costs, costs.reduce((sum, cost) => sum + cost, 0) / refitWorkers, 0)
    return 0.95 * limit - Math.min(reserve + prepareSeconds(bests.slice(0, 4), this.#setup), 0.3 * limit) - seconds
  }

  /** The first family decides whether a large job can keep its limit. On few rows, fixed costs would make that forecast far too high. */
  #fewestRows(id: string, { isQuadratic }: Family): number {
    const { large, estimators } = this.#setup
    const isForecast = large && id === estimators[0] && !isQuadratic
    return Math.max(timedRows, isForecast ? Math.floor(forecastShare * large.refitRows[0]) : 0)
  }

  #branchOf(id: string): Branch | undefined {
    return this.#branches.find((branch) => branch.id === id)
  }

  #trial({ id, model, input }: Pick<Entry, 'id' | 'model' | 'input'>, fold: number, rows: number): SearchTrial {
    // The baseline reads no column.
    return { model, ...(id !== 'dummy' && { input }), fold, scoring: [], predicts: true, ...(rows < this.#setup.shape.rows && { rows }) }
  }

  /** Takes the time of a sample. Fixed costs make the estimate too high, so a family gets a larger sample before it is limited. */
  #timed(branch: Branch, seconds: number): void {
    const all = this.#setup.shape.rows
    const { isQuadratic } = branch.family
    const reach = Math.floor(branch.rows * (this.#longestTrial / seconds) ** (isQuadratic ? 0.6 : 1))
    branch.isTiming = false
    branch.isTimed = reach >= all || reach < 2 * branch.rows
    // The chosen models are fitted on all rows, which takes too long for a quadratic family that needs a sample.
    if (isQuadratic && (reach < all / 2 || (branch.isTimed && reach < all))) branch.problem = 'too slow for this many rows'
    else if (reach >= 0.7 * all) Object.assign(branch, { rows: all, isTimed: true })
    else branch.rows = Math.max(this.#fewestRows(branch.id, branch.family), branch.isTimed ? reach : Math.min(reach, 4 * branch.rows))
  }

  #add(branch: Pick<Branch, 'id' | 'family' | 'rows'>, candidate: Candidate, kind: Entry['kind']): Entry {
    const { id, rows, family } = branch
    const member = describeMember(id, candidate, this.#setup, this.#seed)
    const state = { results: [], asked: 0, wanted: this.#screenFolds, loss: Number.POSITIVE_INFINITY }
    const entry = { ...member, kind, candidate, rows, growth: family.isQuadratic ? 2 : 1, ...state }
    this.#entries.push(entry)
    return entry
  }

  /** Adds the next start of a family, or else the suggestion of TPE. */
  #suggested(branch: Branch): Entry {
    const { family, entries } = branch
    const { shape } = this.#setup
    const starts = family.starts(shape)
    const isScored = ({ screenLoss, problem }: Entry): boolean => screenLoss !== undefined || problem !== undefined
    const observed = entries.filter(isScored).map(({ candidate, screenLoss = Number.NaN }) => ({ options: candidate, loss: screenLoss }))
    const pending = entries.filter((entry) => !isScored(entry)).map(({ candidate }) => candidate)
    const random = rng(this.#seed, suggestionStream + this.#entries.length)
    const candidate = starts[entries.length] ?? suggestTpe(family.space(shape), observed, pending, random, { startup: 3, gamma: 0.25 })
    const entry = this.#add(branch, candidate, entries.length === 0 ? 'default' : 'tuned')
    if (this.#setup.isEager && this.#entries.length === 2) entry.wanted = this.#setup.folds.length
    entries.push(entry)
    return entry
  }

  /** Other columns often gain more than other estimators. So with little time, the lean start comes before the third family. */
  #earlyLean(): Entry | undefined {
    const [first, second] = this.#branches
    if (this.#setup.seconds === undefined || !first.entries.length || !second?.entries.length) return undefined
    const place = first.family.starts(this.#setup.shape).findIndex(({ columns }) => columns === 'lean')
    const hasRoom = place + this.#branches.length <= (this.#setup.trials ?? Number.POSITIVE_INFINITY)
    return hasRoom && first.entries.length <= place ? this.#suggested(first) : undefined
  }

  /** The families that have a screened entry, from the best to the worst. */
  get #ranked(): Branch[] {
    const bests = this.#branches.map((branch) => ({
      branch,
      loss: Math.min(...branch.entries.flatMap(({ screenLoss }) => screenLoss ?? [])),
    }))
    return byLoss(bests.filter(({ loss }) => Number.isFinite(loss))).map(({ branch }) => branch)
  }

  /** Promotes an entry of the best family that has one to promote. An entry that is not competitive must be cheap. */
  #promoted(secondsLeft: number): Entry | undefined {
    const { folds, workers } = this.#setup
    const hasModel = this.#complete.length > 1
    const lowest = Math.min(...this.#entries.flatMap(({ screenLoss }) => screenLoss ?? []))
    const highest = lowest + competitiveGap * ((this.#entries[0].screenLoss ?? lowest) - lowest)
    for (const { entries } of this.#ranked) {
      const screened = entries.flatMap((entry) => (entry.screenLoss === undefined ? [] : [{ entry, loss: entry.screenLoss }]))
      const best = byLoss(screened).slice(0, Math.ceil(screened.length / eta))
      for (const { entry, loss } of best) {
        const { fitSeconds, scoreSeconds } = entry.results[0]
        const seconds = (fitSeconds + scoreSeconds) * Math.ceil((folds.length - entry.wanted) / workers)
        if (entry.wanted === folds.length || (hasModel && seconds > (loss <= highest ? 1 : 0.08) * secondsLeft)) continue
        entry.wanted = folds.length
        return entry
      }
    }
    return undefined
  }

  #tuned(): Entry | undefined {
    const { trials = Number.POSITIVE_INFINITY, shape } = this.#setup
    const tunable = this.#ranked.flatMap((branch, rank) => {
      const options = Object.keys(branch.family.space(shape)).length
      return options === 0 ? [] : [{ branch, options, loss: branch.spent / shares[Math.min(rank, shares.length - 1)] }]
    })
    if (this.#entries.length > trials || tunable.length === 0) return undefined
    for (; ; this.#entriesPerOption *= 2) {
      const open = tunable.filter(({ branch, options }) => branch.entries.length < options * this.#entriesPerOption)
      if (open.length > 0) return this.#suggested(byLoss(open)[0].branch)
    }
  }
}
