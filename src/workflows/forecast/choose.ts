/** Compares models on rolling windows. */
import { throwIfAborted } from '../../base/abort.ts'
import { DataError } from '../../base/errors.ts'
import { joinWords } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { SpreadOptions } from '../../run/options/spec.ts'
import { chooseEstimator } from '../../estimators/choose-estimator.ts'
import type { AutofitOptions } from '../fit/workflow.ts'
import { wholeOf } from '../../estimators/forecast/adjust.ts'
import { trainingRows } from '../../estimators/forecast/features.ts'
import { averaged, forecastWith, type Learner, type Member } from '../../estimators/forecast/members.ts'
import { methods } from '../../estimators/forecast/outlook.ts'
import { type Frame, type Past, pastUntil, type Series } from '../../estimators/forecast/past.ts'
import { type Errors, errorsOf, type Ranked } from '../../estimators/forecast/scores.ts'
import { studyFolds } from './study-folds.ts'
import type { Fold } from '../../estimators/forecast/windows.ts'

/** The models to try. All other options go to each fit of a regressor. */
export interface ContestOptions
  extends Omit<SpreadOptions, 'out' | 'overwrite' | 'resume'>,
    Pick<AutofitOptions, 'estimators' | 'set' | 'ensemble' | 'minutes' | 'trials' | 'seed' | 'signal' | 'onEvent'> {
  readonly estimator?: string | undefined
}

/** Connects a contest to its run. */
export interface ContestHooks {
  /** Called before each fit of a regressor. */
  onFit(name: string): void
  /** Returns the result of `work`, or the one that an interrupted run has stored as JSON. */
  remember<T>(key: string, work: () => Promise<T>): Promise<T>
}

/** One model or an average, with its forecasts for the windows of the choice. */
interface Entry {
  readonly names: string[]
  readonly paths: number[][]
  readonly errors: Errors
}

/** The estimators that are tried by default, with their options. */
const learners: Readonly<Record<string, object>> = {
  ridge: { alpha: 10 },
  'hist-gradient-boosting': { maxIter: 120, learningRate: 0.06, maxLeafNodes: 20, earlyStopping: false },
  'extra-trees': { nEstimators: 40, minSamplesLeaf: 8, maxFeatures: 0.35 },
}

/** A small lead is often luck, so a model or an average needs a lead of this factor over a safer average. */
const clearLead = 1.05
const fewestRows = 20

const isMethod = (name: string): boolean => methods.some((method) => method === name)

/** The models to average, with the safest group first. Smoothing and Theta need little history, and together they rarely fail. */
function groupsOf(ranked: readonly Entry[]): Entry[][] {
  const pair = ranked.filter(({ names }) => names[0] === 'exponential smoothing' || names[0] === 'theta')
  const regressor = ranked.filter(({ names }) => !isMethod(names[0])).slice(0, 1)
  return [pair, [...pair, ...regressor], ranked.slice(0, 3), ranked.slice(0, 2)].filter(({ length }) => length > 1)
}

/** Fits and compares the models for the series of one table. */
export class Contest {
  readonly skipped: { readonly name: string; readonly reason: string }[] = []
  readonly #series: readonly Series[]
  readonly #frame: Frame
  readonly #options: ContestOptions
  readonly #hooks: ContestHooks
  /** The adjusted series up to each cutoff. */
  readonly #pasts = new Map<number, Past[]>()
  readonly #rows = new Map<number, ReturnType<typeof trainingRows>>()

  constructor(series: readonly Series[], frame: Frame, options: ContestOptions, hooks: ContestHooks) {
    this.#series = series
    this.#frame = frame
    this.#options = options
    this.#hooks = hooks
  }

  /** Fits a model on the values up to the time `cutoff`, which is Infinity or that of a tested fold. */
  async fit(name: string, cutoff: number): Promise<Member> {
    if (isMethod(name)) return { name }
    this.#hooks.onFit(name)
    const { estimator, estimators, set, ensemble, minutes, trials, ...how } = this.#options
    const { x, y } = this.#rowsUpTo(cutoff)
    const chosen = chooseEstimator(name, { rows: y.length } as Dataset, { ...learners[name], ...set }, how.seed)
    if (chosen.task !== 'values') throw new DataError(`forecast: ${name} predicts no values — expected a regressor, such as ridge`)
    try {
      return { name, learner: (await chosen.estimator.fit(x, y, how)) as Learner }
    } catch (error) {
      // The error of an interrupted regressor describes only its own steps.
      throwIfAborted(how.signal)
      throw error
    }
  }

  /** Forecasts the windows of each fold with a model that was fitted before them. */
  async backtest(name: string, folds: readonly Fold[]): Promise<number[][]> {
    const unseen = folds.filter(({ cutoff }) => !this.#pasts.has(cutoff))
    const studied = await studyFolds(this.#series, unseen, this.#frame, this.#options)
    for (const [at, pasts] of studied.entries()) this.#pasts.set(unseen[at].cutoff, pasts)
    const paths: number[][][] = []
    for (const { cutoff, windows } of folds) {
      const work = async () => forecastWith(await this.fit(name, cutoff), windows, this.#frame, this.#options.signal)
      paths.push(await (isMethod(name) ? work() : this.#hooks.remember(`${name} ${cutoff}`, work)))
    }
    return paths.flat()
  }

  /** @returns the names of the models to average, and their forecasts for the folds */
  async choose(folds: readonly Fold[], metric: keyof Errors): Promise<{ names: string[]; paths: number[][]; leaderboard: Ranked[] }> {
    const { estimator, estimators = estimator === undefined ? undefined : [estimator], ensemble = true, minutes = Infinity } = this.#options
    // The other half of the time is for the test and the last fit.
    const deadline = performance.now() + (minutes * 60_000) / 2
    const windows = folds.flatMap((fold) => fold.windows)
    const entry = (names: string[], paths: number[][]) => ({ names, paths, errors: errorsOf(windows, paths, this.#frame) })
    const byError = (a: Entry, b: Entry): number => a.errors[metric] - b.errors[metric]
    const singles: Entry[] = []
    for (const name of methods)
      if (name !== 'last value' || this.#frame.seasons.length > 0) singles.push(entry([name], await this.backtest(name, folds)))
    for (const [at, name] of [...new Set(estimators ?? Object.keys(learners))].entries()) {
      if (this.#rowsUpTo(folds[0].cutoff).y.length < fewestRows) this.skipped.push({ name, reason: 'the series are too short or constant' })
      else if (at >= (this.#options.trials ?? Infinity)) this.skipped.push({ name, reason: 'the trials were used up' })
      else if (at > 0 && performance.now() > deadline) this.skipped.push({ name, reason: 'the time was over' })
      else singles.push(entry([name], await this.backtest(name, folds)))
    }
    const allowed = singles.filter(({ names }) => estimators?.includes(names[0]) ?? true).sort(byError)
    if (allowed.length === 0) throw new DataError(`forecast: ${this.skipped[0].reason} for ${this.skipped[0].name} (name no estimator)`)
    const averages = (ensemble ? groupsOf(allowed) : []).map((best) =>
      entry(
        best.flatMap(({ names }) => names),
        averaged(best.map(({ paths }) => paths)),
      ),
    )
    // A single early fold says nothing about smoothing if only the whole series is long enough to show its season or trend.
    const isLong = ({ values }: Pick<Series, 'values'>): boolean => values.length >= 2 * (this.#frame.seasons[0] ?? 3)
    const isBlind = folds.length === 1 && !windows.some(isLong) && this.#series.some(isLong)
    const fallback = allowed.find(({ names }) => isBlind && names[0] === 'exponential smoothing')
    const least = Math.min(...[allowed[0], ...averages].map(({ errors }) => errors[metric]))
    const chosen = fallback ?? averages.find(({ errors }) => errors[metric] < clearLead * least) ?? allowed[0]
    const leaderboard = [...new Set([...singles, chosen])].sort(byError).map(({ names, errors }) => {
      return { name: names.length > 1 ? `average of ${joinWords(names)}` : names[0], ...errors, isChosen: names === chosen.names }
    })
    return { ...chosen, leaderboard }
  }

  #rowsUpTo(cutoff: number): ReturnType<typeof trainingRows> {
    const whole = (series: Series): Past => ({ ...pastUntil(series, Infinity), values: wholeOf(series, this.#frame).values })
    if (!this.#rows.has(cutoff))
      this.#rows.set(cutoff, trainingRows(cutoff === Infinity ? this.#series.map(whole) : this.#pasts.get(cutoff)!, this.#frame))
    return this.#rows.get(cutoff)!
  }
}
