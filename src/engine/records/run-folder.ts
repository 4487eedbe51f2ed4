/**
 * Reads and writes `runs/<id>/`. Metrics are appended during the run, so a killed driver loses only the last lines. The other files are
 * written at the end.
 */
import { accessSync, appendFileSync, constants, existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { requireLocalPath } from '../../base/files/local-path.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { emptyEventFiles, EventFile, eventFilesIn } from './event-file.ts'
import type { MetricRow, RunConfig, RunRecord, RunSummary, Score } from './record.ts'
import { isTemporary, makeFolder, replaceFile, writeGuards } from '../../base/files/replace-file.ts'
import type { StageTime } from '../../base/stage-clock.ts'
import { upgraded } from '../../stored/format.ts'
import { recordFormat } from '../../stored/record.ts'
import { warn } from '../../base/warn.ts'

/** The files of a record. metrics.jsonl has one row per line. */
const files = {
  config: 'config.json',
  summary: 'summary.json',
  metrics: 'metrics.jsonl',
  ranks: 'ranks.json',
  traffic: 'traffic.json',
  trace: 'trace.json',
} as const

/** The animation of a trained agent. */
export const animationFile = 'agent.svg'

/** The test sentences, as the model of a translation workload translates them. */
export const translationsFile = 'translations.txt'

/** The result of `autofit` with `resume: 'auto'`. */
export const autofitFile = 'autofit.json'

/** The models of a run, and the files that describe them. */
const learned = [
  'model.onnx',
  'best.onnx',
  'model.safetensors',
  'confusion.svg',
  'importance.svg',
  'forecast.svg',
  'report.html',
  'profile.json',
  'background.json',
  'leaderboard.json',
  animationFile,
  translationsFile,
] as const

/** Other files of a run: the checkpoint to resume from, and the options of its command. */
const companions = ['checkpoint', 'command.json', 'fit.json', autofitFile] as const

/** All names that a run may write in its folder. */
export const runFileNames: readonly string[] = [...Object.values(files), ...learned, ...companions]

/** Lists the models of an overwritten record. The file stays until the new run has a model, even if that run is killed and resumed. */
const replacedFile = 'replaced.json'

/** The subfolder for earlier records. Each is in a folder named after the start time of its run. */
const earlierFolder = 'earlier'

/** Finds a file that has the path of the folder or of one of its parents. */
function fileInTheWay(dir: string): string | undefined {
  let path = dir
  while (!existsSync(path) && dirname(path) !== path) path = dirname(path)
  return existsSync(path) && statSync(path).isFile() ? path : undefined
}

const linesOf = (rows: readonly MetricRow[]): string => rows.map((row) => `${JSON.stringify(row)}\n`).join('')

/** Writes the folder of one run. */
export class RunFolder {
  readonly dir: string
  #events: EventFile | undefined

  /** Creates the folder. @throws {ConfigError} if it cannot be written */
  constructor(dir: string) {
    requireLocalPath('out', dir)
    this.dir = dir
    try {
      makeFolder(dir)
      accessSync(dir, constants.W_OK)
    } catch (cause) {
      const code = cause instanceof Error && 'code' in cause ? cause.code : cause
      const file = fileInTheWay(dir)
      const reason = file === undefined ? code : `expected a folder, got the file ${file}`
      throw new ConfigError(`out: cannot write to ${dir} — ${reason} (choose another folder with --out)`, { dir })
    }
  }

  /**
   * Prepares the folder for a new record. `keep` moves the old one to `earlier/`. `remove` deletes it, except for its models, which
   * {@link removeReplaced} deletes later.
   */
  clear(how: 'keep' | 'remove'): void {
    const isThere = (name: string): boolean => existsSync(join(this.dir, name))
    if (isThere(files.config) ? hasForeignConfig(this.dir) : how === 'keep')
      this.keepForeign([...Object.values(files), ...learned, ...this.#foreignCompanions()])
    if (!isThere(files.config)) return
    const models = learned.filter(isThere)
    const others = [...Object.values(files), ...companions].filter(isThere)
    const curves = eventFilesIn(this.dir)
    if (how === 'remove') {
      for (const name of others) this.#remove(name)
      if (models.length > 0) this.#writeJSON(replacedFile, models)
    } else {
      this.#remove(replacedFile)
      this.#setAside([...others, ...curves, ...models])
    }
    emptyEventFiles(this.dir, curves)
  }

  /** Moves models that belong to no record to `earlier/`. */
  keepModels(): void {
    const models = learned.filter((name) => statSync(join(this.dir, name), { throwIfNoEntry: false })?.isFile())
    if (models.length > 0) this.#setAside(models)
  }

  /** A run that was killed before its first step leaves its own companions. A fit may write its file before its run begins. */
  #foreignCompanions(): readonly string[] {
    if (existsSync(join(this.dir, files.metrics))) return []
    const state = objectAt(join(this.dir, 'fit.json'))
    return companions.filter((name) => name !== 'fit.json' || !(state?.['flags'] ?? state?.['script']))
  }

  /** Moves files of the user that have the names of results to `earlier/`, with a warning. */
  keepForeign(written: readonly string[]): void {
    const names = written.filter((name) => {
      const found = statSync(join(this.dir, name), { throwIfNoEntry: false })
      return found?.isDirectory() ? name === 'checkpoint' && readdirSync(join(this.dir, name)).length > 0 : (found?.size ?? 0) > 0
    })
    if (names.length > 0) warn(`out: ${names.join(', ')} would be overwritten, and moved to ${this.#setAside(names)}`)
  }

  /** The first of the files gives the time for the name of the new folder. @returns that folder */
  #setAside(names: readonly string[]): string {
    let aside = join(this.dir, earlierFolder, stampOf(join(this.dir, names[0]!)))
    while (existsSync(aside)) aside += '+'
    makeFolder(aside)
    for (const name of names) renameSync(join(this.dir, name), join(aside, name))
    return aside
  }

  /** Removes the models of the overwritten record, except those in `written`. Call it after the new run has saved a model. */
  removeReplaced(written: readonly string[]): void {
    const path = join(this.dir, replacedFile)
    if (!existsSync(path)) return
    const replaced = readFileSync(path, 'utf8')
    for (const name of learned) if (replaced.includes(`"${name}"`) && !written.includes(name)) this.#remove(name)
    this.#remove(replacedFile)
  }

  /** Starts the record. For a resumed run, `earlier` has the rows up to its checkpoint. */
  begin(config: RunConfig, earlier: readonly MetricRow[]): void {
    this.#writeJSON(files.config, config)
    this.#writeMetrics(earlier)
    this.#events = new EventFile(this.dir, config, earlier)
    for (const name of [files.summary, files.ranks, files.traffic, files.trace]) this.#remove(name)
  }

  /** Appends rows. Errors are ignored, so that the run continues; {@link finish} writes all rows again and reports any error. */
  append(rows: readonly MetricRow[]): void {
    try {
      for (const guard of writeGuards) guard(join(this.dir, files.metrics))
      appendFileSync(join(this.dir, files.metrics), linesOf(rows))
      this.#events?.append(rows)
    } catch {
      // `finish` writes the rows.
    }
  }

  /** Writes the complete record. */
  finish(record: RunRecord): void {
    this.#writeJSON(files.config, record.config)
    this.#writeJSON(files.ranks, record.ranks)
    this.#writeJSON(files.traffic, record.traffic)
    this.#writeJSON(files.trace, { traceEvents: record.trace, displayTimeUnit: 'ms' })
    this.#writeMetrics(record.metrics)
    this.#events = new EventFile(this.dir, record.config, record.metrics, record.summary)
    this.#writeJSON(files.summary, record.summary)
  }

  /** Adds options to the configuration of an existing record. Does nothing if there is no record. */
  addOptions(options: Readonly<Record<string, unknown>>): void {
    const config = readConfig(this.dir)
    if (config) this.#writeJSON(files.config, { ...config, options: { ...config.options, ...options } })
  }

  /** Adds a score to an existing record. Does nothing if there is no record. */
  addScore(score: Score): void {
    const [config, ended] = [readConfig(this.dir), readSummary(this.dir)]
    if (!config || !ended || !Number.isFinite(score.value)) return
    const summary = { ...ended, score }
    this.#events = new EventFile(this.dir, config, readMetrics(this.dir), summary)
    this.#writeJSON(files.summary, summary)
  }

  /** Adds the times of a whole command to an existing record. Does nothing if there is no record. */
  addStages(stages: readonly StageTime[]): void {
    const summary = readSummary(this.dir)
    if (summary) this.#writeJSON(files.summary, { ...summary, stages })
  }

  #remove(name: string): void {
    rmSync(join(this.dir, name), { recursive: true, force: true })
  }

  #writeMetrics(rows: readonly MetricRow[]): void {
    this.#writeText(files.metrics, linesOf(rows))
  }

  #writeJSON(name: string, value: unknown): void {
    this.#writeText(name, `${JSON.stringify(value, undefined, 2)}\n`)
  }

  #writeText(name: string, text: string): void {
    replaceFile(join(this.dir, name), new TextEncoder().encode(text))
  }
}

/** Removes the temporary files that a killed run left in its folder and its checkpoint folder. The caller must hold the lock. */
export function removeIncomplete(dir: string): void {
  for (const folder of [dir, join(dir, 'checkpoint')]) {
    if (!existsSync(folder)) continue
    for (const name of readdirSync(folder)) if (isTemporary(name)) rmSync(join(folder, name), { force: true })
  }
}

/** Reads a record. @throws {DataError} naming the file that is missing, damaged or of another version */
export function readRun(dir: string): RunRecord {
  const text = (name: string): string => {
    const path = join(dir, name)
    if (!existsSync(path)) throw new DataError(`run: ${dir} has no ${name} — expected the folder of a run that has ended`, { path })
    return readFileSync(path, 'utf8')
  }
  const json = <T>(name: string, isWhole: (value: Partial<T>) => boolean): T => {
    const value = objectIn(text(name)) as Partial<T> | undefined
    if (value === undefined || !isWhole(value))
      throw new DataError(`run: ${join(dir, name)} is damaged (restore it from a complete copy)`, { dir, name })
    return value as T
  }
  const config = json<RunConfig>(files.config, (value) => value.recordVersion !== undefined)
  return {
    config: upgraded(recordFormat, config, join(dir, files.config)),
    summary: json<RunSummary>(files.summary, ({ status }) => status !== undefined),
    metrics: readMetrics(dir),
    ranks: json(files.ranks, Array.isArray),
    traffic: json<RunRecord['traffic']>(files.traffic, ({ links }) => Array.isArray(links)),
    trace: json<{ traceEvents: RunRecord['trace'] }>(files.trace, ({ traceEvents }) => Array.isArray(traceEvents)).traceEvents,
    ...(existsSync(join(dir, animationFile)) && { animation: text(animationFile) }),
  }
}

/** The metric rows of a finished or unfinished run. An incomplete last line is skipped. */
export function readMetrics(dir: string): MetricRow[] {
  const path = join(dir, files.metrics)
  if (!existsSync(path)) return []
  const lines = readFileSync(path, 'utf8').split('\n')
  // The text after the last line break is empty, or an incomplete line from a killed driver.
  return lines.slice(0, -1).map((text, index) => {
    const row = objectIn(text)
    if (typeof row?.step === 'number' && typeof row.time === 'number') return row as MetricRow
    const line = index + 1
    throw new DataError(
      `run: ${path} is damaged — line ${line} is not a row of metrics (restore the file from a complete copy, or remove the line)`,
      {
        path,
        line,
      },
    )
  })
}

/** The configuration of a run that has begun; undefined if the file is missing or damaged. @throws {DataError} if it is newer */
export function readConfig(dir: string): RunConfig | undefined {
  const config = objectAt(join(dir, files.config))
  // Another program may have a file of this name.
  return config?.['recordVersion'] === undefined
    ? (config as RunConfig | undefined)
    : upgraded(recordFormat, config, join(dir, files.config))
}

/** Whether the config.json of a folder has the settings of another program. */
export function hasForeignConfig(dir: string): boolean {
  const keys = Object.keys(readConfig(dir) ?? {})
  return keys.length > 0 && !keys.includes('recordVersion')
}

/** How a run ended. Undefined if it is still running, its driver was killed, or the file is damaged. */
export function readSummary(dir: string): RunSummary | undefined {
  return objectAt(join(dir, files.summary)) as RunSummary | undefined
}

/** The start time of a run as a folder name. Unless the file is a config.json that has one, it uses the file's modification time. */
function stampOf(path: string): string {
  const startedAt = path.endsWith(files.config) && objectAt(path)?.startedAt
  const time = typeof startedAt === 'string' && /^[\d:.TZ-]+$/.test(startedAt) ? startedAt : statSync(path).mtime.toISOString()
  return time.replace(/[:.]/g, '-')
}

const objectAt = (path: string) => (existsSync(path) ? objectIn(readFileSync(path, 'utf8')) : undefined)
