/** The results of a part, as `parts/NAME.json` in the folder of a suite. Reports need only these files. */
import { existsSync, readdirSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError, DataError } from '../../base/errors.ts'
import { objectIn } from '../../base/files/object-in.ts'
import type { MachineInfo } from '../../engine/records/record.ts'
import type { RunRow } from '../../engine/records/summary.ts'
import { upgradedIfOwn } from '../../stored/format.ts'
import { partFormat } from '../../stored/suite.ts'
import type { CompareCase } from '../compare/spec.ts'
import { isClassical } from '../compare/verdict/case.ts'
import { writeText } from '../publish/write-files.ts'
import { tableGroup } from './entries.ts'
import type { Preset } from './presets.ts'

/** A case without a run. */
export interface Missing extends Pick<CompareCase, 'group' | 'workload' | 'fabric' | 'workers' | 'rows' | 'seed'> {
  readonly system: string
  readonly reason: string
  /** It could run, but has not yet. */
  readonly isPostponed?: boolean
}

/** How the runs of an earlier version of the suite differ from today's. */
export interface Differences {
  /** By id. A `flaw` keeps the runs from testing the statement, so it makes the outcome unclear, whatever they show. */
  readonly experiments?: Readonly<Record<string, { readonly method?: string; readonly flaw?: string }>>
  /** The compressing systems of the experiment `network`, and whether it lacks the run on one worker. */
  readonly compressors?: readonly string[]
  readonly lacksOneWorker?: boolean
  /** Whether the experiment `scaling` has only forecasts. */
  readonly lacksScalingToTarget?: boolean
  /** Whether the train clock of k-means started after the seeding. */
  readonly omitsSeeding?: boolean
  /** Whether no system had chosen settings. */
  readonly usesOnlyDefaults?: boolean
}

export interface PartFile {
  readonly form: 'tutti-suite'
  /** The version of the suite that has measured the runs. */
  readonly version: number
  readonly differences?: Differences
  readonly preset: Preset
  readonly part: string
  /** The version of tutti. */
  readonly tutti: string
  readonly machines: readonly MachineInfo[]
  readonly missing: readonly Missing[]
  readonly rows: readonly RunRow[]
}

const folder = 'parts'
const [mostRanks, digits] = [2, 6]
/** The curve of a classical system shows its own objective, and decides no time. */
const mostPoints = (row: RunRow): number => (isClassical(row) ? 10 : 60)

/** Drops what no table or figure of the suite uses, and the paths of this machine. */
export function slim(whole: RunRow): RunRow {
  const { stepCheck: _, checkpoint: __, restarts: ___, loss, curve, ranks, ...row } = whole
  const { checkpoint: ____, message: _____, ...lost } = loss ?? {}
  const every = Math.ceil(curve.length / mostPoints(whole))
  const goal = row.reach ?? row.target
  const first = goal === undefined ? -1 : curve.findIndex(({ metric }) => (row.better === 'higher' ? metric >= goal : metric <= goal))
  // The two points around the target stay, so that its time does not change.
  const kept = curve.filter((_point, at) => at % every === 0 || at === curve.length - 1 || at === first || at === first - 1)
  const keepsRanks = row.group === tableGroup && ranks.length <= mostRanks
  return { ...row, ...(loss && { loss: lost as typeof loss }), curve: kept, phases: [], ranks: keepsRanks ? ranks : [] }
}

/**
 * Each run has its own line, so that a new measurement changes only these lines.
 * The results of an earlier version stay beside the new ones, as `NAME.v1.json`.
 */
export function writePart(out: string, { missing, rows, ...head }: PartFile): void {
  const path = join(out, folder, `${head.part}.json`)
  const { version } = existsSync(path) ? readPart(path) : head
  if (version !== head.version) renameSync(path, join(out, folder, `${head.part}.v${version}.json`))
  const rounded = (_: string, value: unknown) =>
    typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(digits)) : value
  const lines = (items: readonly object[]): string => `[${items.map((item) => `\n${JSON.stringify(item, rounded)}`).join(',')}]`
  writeText(out, [
    join(folder, `${head.part}.json`),
    `${JSON.stringify(head).slice(0, -1)},\n"missing":${lines(missing)},\n"rows":${lines(rows)}}\n`,
  ])
}

function readPart(path: string): PartFile {
  const saved = objectIn(readFileSync(path, 'utf8'))
  const part = upgradedIfOwn<PartFile>(partFormat, saved, path)
  if (!part || !saved?.['version'] || ![part.rows, part.missing, part.machines].every(Array.isArray))
    throw new DataError(`suite: ${path} is damaged — expected the results of a part (remove it, and repeat tutti suite run)`, { path })
  return { ...part, version: saved['version'] as number }
}

/** The parts in a folder, if it has any. @throws {DataError} if a file is damaged or of a later version */
export function partsIn(dir: string): PartFile[] {
  const names = existsSync(join(dir, folder)) ? readdirSync(join(dir, folder)).filter((name) => name.endsWith('.json')) : []
  return names.toSorted().map((name) => readPart(join(dir, folder, name)))
}

/** The parts in some folders. @throws {ConfigError} if a folder has none, or if they do not fit together */
export function readParts(dirs: readonly string[]): PartFile[] {
  const parts = dirs.flatMap((dir) => {
    const found = partsIn(dir)
    if (found.length > 0) return found
    throw new ConfigError(`suite: ${dir} has no folder parts/ — expected the --out of tutti suite run, not that of a report`)
  })
  const presets = [...new Set(parts.map(({ preset }) => preset))]
  if (presets.length > 1)
    throw new ConfigError(`suite: the results do not fit together — expected one preset, got ${presets.join(' and ')}`)
  const twice = parts.find((one) => parts.find(({ part, version }) => part === one.part && version === one.version) !== one)
  if (twice) throw new ConfigError(`suite: two folders have the part ${twice.part} — expected each part once (compare them with --against)`)
  return parts
}
