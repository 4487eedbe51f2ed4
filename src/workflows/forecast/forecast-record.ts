import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { CheckpointError, errorToJSON } from '../../base/errors.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { makeFolder, replaceFile, writeFailure } from '../../base/files/replace-file.ts'
import { installedVersions, packageVersion } from '../../base/files/versions.ts'
import { readText } from '../../base/memory/machine.ts'
import type { Dataset } from '../../data/dataset.ts'
import { lockFolder } from '../../engine/records/folder-lock.ts'
import { pick } from '../../engine/records/pick.ts'
import { anySteps, type MetricRow, type RunConfig, type RunSummary } from '../../engine/records/record.ts'
import { RunFolder, readConfig, readMetrics } from '../../engine/records/run-folder.ts'
import { fabricNames } from '../../fabric/launch.ts'
import { runConfig } from '../../run/launch/run-config.ts'
import { givenWorkers, spreadOf } from '../../run/launch/spread.ts'
import { forecastStepFormat, stepSalt } from '../../stored/forecaster.ts'
import { headOf, upgraded } from '../../stored/format.ts'
import { fitStateFile } from '../fit/fit-state.ts'
import { type ForecastOptions, forecastChecks } from './forecast-options.ts'
import { expectedWorkers } from '../../run/launch/check-hosts-of.ts'

const hashOf = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex')

/**
 * The record of a forecast, which consists of many small runs. A step is one finished piece of work, such as the test of one model. Its
 * result is kept in `checkpoint/`, so a resumed fit repeats only the others.
 */
export class ForecastRecord implements Disposable {
  readonly #folder: RunFolder
  readonly #lock: Disposable
  #config: RunConfig
  readonly #metrics: MetricRow[]
  /** The folder of the unfinished fit that is resumed. */
  readonly #from: string | undefined
  readonly #before: Pick<MetricRow, 'step' | 'time'>
  readonly #start = { ms: performance.now(), cpu: process.cpuUsage() }
  readonly #onNote: (text: string) => void
  #isWritable = true

  /** Locks the folder. @throws {CheckpointError} if `resume` has no forecast with the same rows and options */
  constructor(dir: string, table: Dataset, options: ForecastOptions, metric: string, onNote: (text: string) => void) {
    this.#onNote = onNote
    this.#config = configOf(table, options, metric)
    this.#from = resumedFolder(options.resume, this.#config)
    this.#metrics = this.#from === undefined ? [] : readMetrics(this.#from)
    this.#before = this.#metrics.at(-1) ?? { step: 0, time: 0 }
    this.#folder = new RunFolder(dir)
    this.#lock = lockFolder(dir, 'threads')
    this.#tryTo(() => {
      if (this.#from === undefined || resolve(this.#from) !== resolve(dir)) this.#folder.clear(options.overwrite ? 'remove' : 'keep')
      this.#folder.begin(this.#config, this.#metrics)
    })
  }

  /** Does a piece of work whose result is JSON, unless an earlier part of the fit has done it. */
  async remember<T>(key: string, work: () => Promise<T>): Promise<T> {
    const { programHash, dataHash } = this.#config
    const name = join('checkpoint', `${hashOf([key, programHash, dataHash, stepSalt]).slice(0, 24)}.json`)
    const saved = this.#from === undefined ? undefined : objectIn(readText(join(this.#from, name)) ?? '')
    if (saved && 'result' in saved) return upgraded(forecastStepFormat, saved, name)['result'] as T
    const result = await work()
    this.#tryTo(() => {
      makeFolder(join(this.#folder.dir, 'checkpoint'))
      replaceFile(join(this.#folder.dir, name), new TextEncoder().encode(JSON.stringify({ ...headOf(forecastStepFormat), key, result })))
    })
    const row = { kind: 'step', step: this.#metrics.length + 1, epoch: 0, samples: 0, time: this.#seconds(), loss: Number.NaN } as const
    this.#metrics.push(row)
    this.#folder.append([row])
    return result
  }

  /** The record has the most workers that one fit has used. */
  countWorkers(workers: number): void {
    if (workers > this.#config.workers && this.#config.fabric === 'threads')
      this.#config = { ...this.#config, workers, threadsPerProcess: workers, paradigm: 'parallel' }
  }

  finish(score: number): void {
    this.#end({ status: 'done', finalMetric: score, score: { ...this.#config.metric, on: 'test', value: score } })
  }

  fail(error: unknown, isInterrupted: boolean): void {
    this.#end(isInterrupted ? { status: 'interrupted' } : { status: 'failed', error: errorToJSON(error) })
  }

  [Symbol.dispose](): void {
    this.#lock[Symbol.dispose]()
  }

  #end(outcome: Pick<RunSummary, 'status' | 'error' | 'score' | 'finalMetric'>): void {
    const [{ user, system }, trainSeconds] = [process.cpuUsage(this.#start.cpu), this.#seconds()]
    const summary: RunSummary = {
      ...outcome,
      ...(this.#from !== undefined && { resumedAt: this.#before.step }),
      steps: this.#metrics.length,
      epochs: 0,
      trainSeconds,
      totalSeconds: trainSeconds - this.#before.time,
      samplesPerSecond: this.#config.rows / trainSeconds,
      cpuSeconds: (user + system) / 1e6,
      peakRssBytes: 1024 * process.resourceUsage().maxRSS,
    }
    const record = { config: this.#config, summary, metrics: this.#metrics, ranks: [], traffic: { links: [], phases: {} }, trace: [] }
    this.#tryTo(() => this.#folder.finish(record))
  }

  #seconds(): number {
    return this.#before.time + (performance.now() - this.#start.ms) / 1000
  }

  /** A full disk must not end the fit, and is noted only once. */
  #tryTo(write: () => void): void {
    const error = writeFailure(write)
    if (error && this.#isWritable) this.#onNote(error.message)
    if (error) this.#isWritable = false
  }
}

function configOf(table: Dataset, given: ForecastOptions, metric: string): RunConfig {
  const { seed = 1, workload = `forecast/${table.name}` } = given
  const deciding = [...Object.keys(forecastChecks), 'estimator', 'estimators', 'set', 'ensemble', 'trials'] as (keyof ForecastOptions)[]
  const options = pick(given, ...deciding)
  const job = { seed, rows: {}, programHash: hashOf([options, seed]), data: table, version: packageVersion() }
  const described = {
    ...{ system: 'forecast', systemOptions: {}, workload, rows: table.rows, options, metric: { name: metric, better: 'lower' } as const },
    ...{ samplesPerStep: undefined, steps: anySteps, bytesPerStep: 0, memoryBytes: process.memoryUsage.rss() },
    spread: spreadOf(
      { ...given, workers: givenWorkers(given) ?? given.threadsPerProcess ?? expectedWorkers(given) ?? 1 },
      { id: 'forecast', fabrics: fabricNames },
    ),
  }
  return runConfig(job, described, new Date(), installedVersions())
}

/** Undefined if the fit starts anew, as it does after a finished one. */
function resumedFolder(dir: string | undefined, config: RunConfig): string | undefined {
  if (dir === undefined) return undefined
  if (!existsSync(join(dir, fitStateFile))) {
    if (existsSync(join(dir, 'model.safetensors'))) return undefined
    throw new CheckpointError(`resume: ${dir} cannot be resumed — expected the folder of an unfinished forecast`, { dir })
  }
  const { dataHash, programHash, options } = readConfig(dir) ?? config
  if (dataHash === config.dataHash && programHash === config.programHash) return dir
  const changed = dataHash === config.dataHash ? 'options' : 'rows'
  const [stored, given] = [options, config.options] as Readonly<Record<string, unknown>>[]
  const name = Object.keys({ ...stored, ...given }).find((each) => hashOf([stored?.[each]]) !== hashOf([given?.[each]]))
  const expected = changed === 'options' && name ? `the same value of ${name}` : `the same ${changed}`
  throw new CheckpointError(`resume: the ${changed} have changed since ${dir} was written — expected ${expected} (start a new fit)`)
}
