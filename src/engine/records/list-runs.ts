/** Finds past runs, also unfinished and damaged ones, and tells how they differ. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError, TuttiError } from '../../base/errors.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { readText } from '../../base/memory/machine.ts'
import { DriverFolder } from './driver-folder.ts'
import { readLock } from './folder-lock.ts'
import { anySteps, type MetricRow, type RunConfig, type RunSummary, type Score } from './record.ts'
import { readConfig, readMetrics, readSummary } from './run-folder.ts'
import { scoreOfRun } from './run-score.ts'

/** One run. Without a whole record, it has only its folder and its status. */
export interface ListedRun {
  readonly dir: string
  /** `killed` means that the run has neither ended nor a living driver. On S3, that cannot be told from `running`: both are `unfinished`. */
  readonly status: RunSummary['status'] | 'running' | 'killed' | 'unfinished' | 'damaged' | 'unreadable'
  /** Why it is damaged. */
  readonly reason?: string
  readonly system?: string
  /** The value of `--estimator`. */
  readonly estimator?: string | undefined
  readonly workload?: string
  readonly workers?: number
  readonly steps?: number
  readonly score?: Score | undefined
  readonly trainSeconds?: number
  readonly startedAt?: string
}

type Settings = readonly (readonly [string, unknown])[]

/** What `tutti fit` adds to a record. */
interface RecordedFit {
  readonly flags: { readonly estimator?: string; readonly set?: Settings; readonly systemSet?: Settings }
  /** Identifies the whole table. */
  readonly fingerprint: string
}

/** Undefined also if that part of the record is damaged. */
function fitIn(dir: string): RecordedFit | undefined {
  const fit = readConfig(dir)?.options?.['fit'] as Partial<RecordedFit> | null | undefined
  if (!fit?.flags) return undefined
  const { estimator = '', set = [], systemSet = [] } = fit.flags
  const hasTexts = typeof fit.fingerprint === 'string' && typeof estimator === 'string'
  return hasTexts && [set, systemSet].every((list) => Array.isArray(list) && list.every(Array.isArray)) ? (fit as RecordedFit) : undefined
}

export const isRunFolder = (dir: string): boolean =>
  existsSync(join(dir, 'metrics.jsonl')) || readConfig(dir)?.recordVersion !== undefined || hasOnlyModel(dir)

/** Some estimators write no record. */
const hasOnlyModel = (dir: string): boolean => !existsSync(join(dir, 'config.json')) && descriptionIn(dir) !== undefined

const descriptionIn = (dir: string) => ['leaderboard.json', 'profile.json'].map((name) => join(dir, name)).find((path) => existsSync(path))

/** A comparison keeps its runs two levels below `runs/`, and a suite four. */
const deepest = 4

/** The runs in these folders and below them, oldest first. @throws {ConfigError} if one of the folders does not exist */
export function listRuns(folders: readonly string[]): ListedRun[] {
  const missing = folders.find((dir) => !statSync(dir, { throwIfNoEntry: false })?.isDirectory())
  if (missing !== undefined) throw new ConfigError(`runs: ${missing} is not a folder — expected a run folder, or a folder with runs`)
  const runs = [...new Set(folders.flatMap((dir) => runFoldersIn(dir, deepest)))].map(describeRun)
  return runs.sort((a, b) => Number((a.startedAt ?? '') > (b.startedAt ?? '')) - Number((a.startedAt ?? '') < (b.startedAt ?? '')))
}

function runFoldersIn(dir: string, depth: number): string[] {
  try {
    if (isRunFolder(dir)) return [dir]
    const inner = depth === 0 ? [] : readdirSync(dir, { withFileTypes: true }).filter((entry) => !entry.isFile())
    return inner.flatMap(({ name }) => (/^(\.|earlier$|node_modules$)/.test(name) ? [] : runFoldersIn(join(dir, name), depth - 1)))
  } catch {
    // The folder belongs to another user, or is a link to a file.
    return []
  }
}

function describeRun(dir: string): ListedRun {
  const damaged = (what: string): ListedRun => ({ dir, status: 'damaged', reason: `${what} cannot be read` })
  if (hasOnlyModel(dir)) return { dir, status: 'done', startedAt: statSync(descriptionIn(dir)!).mtime.toISOString() }
  try {
    const [config, summary] = [readConfig(dir), readSummary(dir)]
    if (config?.recordVersion === undefined || typeof config.system !== 'string') return damaged('config.json')
    if (summary?.status === undefined && existsSync(join(dir, 'summary.json'))) return damaged('summary.json')
    const metrics: readonly MetricRow[] = summary?.score ? [] : readMetrics(dir)
    // A fit has more to do after its record has ended.
    const hasEnded = summary !== undefined && (summary.status !== 'done' || !existsSync(join(dir, 'fit.json')))
    const isRunning = readLock(dir)?.isHeld || new DriverFolder(dir).holder?.isHeld
    const status = isRunning ? 'running' : hasEnded ? summary.status : summary ? 'interrupted' : 'killed'
    const value = config.options['source'] === undefined ? undefined : summary?.finalMetric
    const ofStream = typeof value === 'number' ? ({ ...config.metric, on: 'prequential', value } as const) : undefined
    const { score = ofStream } = scoreOfRun({ config, metrics, summary: summary ?? {} })
    const { steps = metrics.at(-1)?.step ?? 0, trainSeconds = metrics.at(-1)?.time ?? 0 } = summary ?? {}
    const { system, workload, workers, startedAt } = config
    return { dir, status, system, estimator: fitIn(dir)?.flags.estimator, workload, workers, steps, score, trainSeconds, startedAt }
  } catch (error) {
    if (error instanceof TuttiError && 'got' in error.details) return { dir, status: 'unreadable', reason: error.message }
    return damaged('the record')
  }
}

/** An option with its value in each run. The value is null if a run does not have the option. */
export interface Difference {
  readonly option: string
  readonly values: readonly unknown[]
}

/** The options in which runs differ. Nested ones have names such as `optimizer.learningRate`. */
export function differences(dirs: readonly string[]): Difference[] {
  const fits = dirs.map(fitIn).filter((fit) => fit !== undefined)
  const flags = dirs.map((dir) => fitIn(dir)?.flags ?? objectIn(readText(join(dir, 'command.json')) ?? ''))
  // A script records no flags, which is no difference.
  const flagsOf = (at: number): object => (flags.includes(undefined) ? {} : namingFlags(flags[at]!))
  // Fits are compared by the user's flags, because each estimator has other options in its system, and prepares the rows in its own way.
  const given = dirs.map((dir, at) => (fits.length === dirs.length ? optionsOfFit(fits[at]!, dir) : { ...flagsOf(at), ...optionsOf(dir) }))
  const all = given.map((options) => new Map(flattened(options)))
  return [...new Set(all.flatMap((options) => [...options.keys()]))]
    .map((option) => ({ option, values: all.map((options) => options.get(option) ?? null) }))
    .filter(({ values }) => new Set(values.map((value) => JSON.stringify(value))).size > 1)
}

/** The flags that name the data and the model. The record has the others as options. */
const namingFlags = (flags: object): object =>
  Object.fromEntries(Object.entries(flags).filter(([name]) => /^(data|query|target|model|estimator|adapt|freeze|split|ignore)$/.test(name)))

function optionsOfFit({ flags: { set, systemSet, ...flags }, fingerprint }: RecordedFit, dir: string): object {
  const shaping = Object.entries(flags).filter(([name]) => !/^(out|save|force|json|quiet|resume|resumeOrStart)$/.test(name))
  return {
    ...Object.fromEntries(shaping),
    ...{ set: Object.fromEntries(set ?? []), systemSet: Object.fromEntries(systemSet ?? []), dataHash: fingerprint.slice(0, 12) },
    ...placeOf(readConfig(dir)!),
  }
}

function optionsOf(dir: string): object {
  const config: Partial<RunConfig> = readConfig(dir) ?? {}
  const { system, workload, origin, rows, globalBatchSize, systemOptions } = config
  const { fit: _, comparison: __, maxSteps, ...training } = config.options ?? {}
  return {
    ...{ system, workload, origin, rows, dataHash: (config.givenHash ?? config.dataHash)?.slice(0, 12) },
    ...{ globalBatchSize, ...training, maxSteps: maxSteps === anySteps ? undefined : maxSteps, systemOptions },
    ...placeOf(config),
  }
}

function placeOf({ fabric, workers, hosts, seed, version, machine }: Partial<RunConfig>): object {
  return { fabric, workers, hosts, seed, version, cpu: machine?.cpu }
}

function flattened(value: unknown, name = ''): [string, unknown][] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [[name, value]]
  return Object.entries(value).flatMap(([key, inner]) => flattened(inner, name === '' ? key : `${name}.${key}`))
}
