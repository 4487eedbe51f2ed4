/** Runs the parts of a preset as comparisons. Each has its records in `runs/PART/`, and continues where it stopped. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { packageVersion } from '../../base/files/versions.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { present } from '../../base/present.ts'
import { lockFolder } from '../../engine/records/folder-lock.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import { RunFolder } from '../../engine/records/run-folder.ts'
import { type RunRow, summarizeRun } from '../../engine/records/summary.ts'
import { slugOf } from '../../run/launch/run-config.ts'
import { findSystem } from '../../systems/index.ts'
import type { CompareProgress } from '../compare/compare.ts'
import { runComparison } from '../compare/run-comparison.ts'
import { uniqueMachines } from '../compare/report/results.ts'
import type { CompareCase } from '../compare/spec.ts'
import { isNoisy } from '../compare/verdict/warnings.ts'
import { findWorkload } from '../workloads/index.ts'
import { baselineOf, tableGroup } from './entries.ts'
import { exceedsMemory } from './experiments/memory.ts'
import { homeBaselines } from './home/index.ts'
import { type Missing, type PartFile, partsIn, slim, writePart } from './part-file.ts'
import { identityOf, type Part, partGroups, partsOf } from './parts.ts'
import { type Preset, suiteVersion } from './presets.ts'
import { accessOf, type HostAccess } from '../../fabric/hosts/host-access.ts'
import { warnOfUnusedAccess } from '../../run/launch/spread.ts'

export interface SuiteSpec extends Pick<HostAccess, 'ports' | 'kit' | 'trustedNetwork'> {
  /** The default is that of the results in `out`, or `smoke`. */
  readonly preset?: Preset
  readonly out: string
  /** These restrict the runs that start. A system brings its baseline. */
  readonly parts?: readonly string[]
  readonly systems?: readonly string[]
  readonly workloads?: readonly string[]
  /** Measures these systems and their baselines again, and starts nothing else. */
  readonly redo?: readonly string[]
  readonly retryFailed?: boolean
  /** Also repeats the runs during which the machine was busy or slow. */
  readonly retryNoisy?: boolean
  /** No run starts after this time. */
  readonly minutes?: number
  /** The hosts for the runs on `mpi` in the table. */
  readonly hosts?: readonly string[]
  /** Only finds the runs that are missing. */
  readonly isDryRun?: boolean
}

export interface SuiteListeners {
  readonly signal?: AbortSignal
  /** A part begins. It first checks its runs, which takes minutes if they have gigabytes of rows. */
  onPart?(name: string, runs: number): void
  /** A part has only results of an earlier version. They either suffice, or stay beside those of the runs that now start. */
  onEarlierVersion?(part: PartFile, suffices: boolean): void
  onProgress?(progress: CompareProgress): void
}

/** A part after a call. `seconds` estimates the time of the runs that the call would start, if it had the time. */
export interface PartState extends PartFile {
  readonly waiting: readonly Missing[]
  readonly seconds: number
}

/** The preset of a spec. @throws {ConfigError} if its folder has the results of another one */
function presetOf({ preset, out }: SuiteSpec): Preset {
  const [stored] = partsIn(out)
  if (stored && preset && stored.preset !== preset)
    throw new ConfigError(`suite: ${out} has other results — expected the preset ${stored.preset}, got ${preset} (choose another --out)`)
  return preset ?? stored?.preset ?? 'smoke'
}

/** Yields each part when it has ended. @throws {AbortError} after it has saved the results so far */
export async function* runSuite(spec: SuiteSpec, listeners: SuiteListeners = {}): AsyncGenerator<PartState> {
  const preset = presetOf(spec)
  if (!spec.hosts) warnOfUnusedAccess(spec)
  if (spec.hosts && preset !== 'long')
    throw new ConfigError(`suite: the preset ${preset} runs on this machine — expected no hosts, or the preset long`)
  const selections = chosenParts(partsOf(preset), spec.parts).map((part) => ({ part, wanted: selected(part, spec) }))
  if (selections.every(({ wanted }) => wanted.size === 0))
    throw new ConfigError(`suite: no run of the preset ${preset} fits the selection — expected other systems, workloads or parts`)
  using _ = spec.isDryRun ? undefined : lockFolder(new RunFolder(spec.out).dir)
  const deadline = spec.isDryRun ? 0 : performance.now() + 60_000 * (spec.minutes ?? Number.POSITIVE_INFINITY)
  const stored = partsIn(spec.out).toSorted((a, b) => b.version - a.version)
  for (const { part, wanted } of selections) {
    if (wanted.size === 0 || (!spec.isDryRun && performance.now() >= deadline)) continue
    const own = { ...spec, preset, deadline, wanted }
    const newest = stored.find((each) => each.part === part.name)
    const earlier = newest?.version === suiteVersion ? undefined : newest
    const isKept = earlier !== undefined && !hasRunsToDo(earlier, part, own)
    if (earlier) listeners.onEarlierVersion?.(earlier, isKept)
    yield isKept ? { ...earlier, waiting: [], seconds: 0 } : await runPart(part, own, listeners)
  }
}

/** Whether a spec asks for runs that the results of an earlier version lack. New runs can never complete such results. */
function hasRunsToDo({ rows, missing }: PartFile, { cases }: Part, { wanted, redo, retryFailed, retryNoisy }: PartSpec): boolean {
  const chosen = cases.filter((one) => wanted.has(identityOf(one)))
  const isChosen = (run: Missing | RunRow): boolean =>
    chosen.some(({ system, workload, workers }) => system === run.system && workload === run.workload && workers === run.workers)
  const isRepeated = (run: RunRow) => (retryFailed && run.status === 'failed' && !run.loss?.injected) || (retryNoisy && isNoisy(run))
  const finished = rows.filter(isChosen)
  const isLacking = finished.length === 0 || missing.some((run) => isChosen(run) && !exceedsMemory(run))
  return redo !== undefined || isLacking || finished.some(isRepeated)
}

function chosenParts(parts: readonly Part[], names: readonly string[] | undefined): readonly Part[] {
  const known = parts.map(({ name }) => name)
  const wanted = names?.flatMap((name) => (Object.hasOwn(partGroups, name) && parts.length > 1 ? partGroups[name]! : [name])) ?? known
  const unknown = wanted.find((name) => !known.includes(name))
  if (unknown !== undefined)
    throw new ConfigError(`suite: unknown part '${unknown}'${didYouMean(unknown, known) || ` — expected one of ${known.join(', ')}`}`)
  return parts.filter(({ name }) => wanted.includes(name))
}

/** The identities of the cases that a spec may start. */
function selected({ cases }: Part, { systems, redo = systems, workloads }: SuiteSpec): Set<string> {
  const [ids, workloadIds] = [redo?.map((id) => findSystem(id).id), workloads?.map((id) => findWorkload(id).id)]
  const own = cases.filter((one) => ids?.includes(one.system as string) !== false && workloadIds?.includes(one.workload) !== false)
  const baselines = own.map(({ system, workload }) => `${baselineOf({ system: findSystem(system), workload }).id} ${workload}`)
  const isBaseline = (one: CompareCase): boolean =>
    one.group === tableGroup && one.workers === 1 && baselines.includes(`${one.system as string} ${one.workload}`)
  return new Set([...own, ...cases.filter(isBaseline), ...own.flatMap(homeBaselines)].map(identityOf))
}

interface PartSpec extends SuiteSpec {
  readonly preset: Preset
  readonly deadline: number
  readonly wanted: ReadonlySet<string>
}

/** The workloads whose rows a call must load: those with a selected run, with a record, or with a run that an earlier call has refused. */
function neededWorkloads(name: string, cases: readonly CompareCase[], { out, wanted }: PartSpec): Set<string> {
  const dir = join(out, 'runs', name)
  const folders = existsSync(dir) ? readdirSync(dir) : []
  const hasRecord = (slug: string): boolean => folders.some((folder) => folder.startsWith(`${slug}-`))
  const own = cases.filter((one) => wanted.has(identityOf(one)) || hasRecord(slugOf(one.workload)))
  const missing = partsIn(out).find(({ part, version }) => part === name && version === suiteVersion)?.missing ?? []
  return new Set([...own, ...missing.filter(({ isPostponed }) => !isPostponed)].map(({ workload }) => workload))
}

async function runPart(
  { name, cases, secondsPerRun, isUntimed }: Part,
  spec: PartSpec,
  { signal, onPart, onProgress }: SuiteListeners,
): Promise<PartState> {
  onPart?.(name, cases.length)
  const { out, preset, deadline, wanted, retryFailed = false } = spec
  const records = new Map<string, RunRecord>()
  const reasons = new Map<string, Pick<Missing, 'reason' | 'isPostponed'>>()
  const listen = (progress: CompareProgress): void => {
    const { case: one, event } = progress
    const isStopped = event.type === 'end' && !event.isKept && signal?.aborted === true && event.record.summary.status !== 'done'
    if (event.type === 'end' && !isStopped) records.set(identityOf(one), event.record)
    if (event.type === 'skipped') reasons.set(identityOf(one), present({ reason: event.reason, isPostponed: event.isPostponed }))
    onProgress?.(progress)
  }
  const missingOf = (one: CompareCase): Missing => {
    const { group, workload, fabric, workers, rows, seed } = one
    const why = reasons.get(identityOf(one)) ?? { reason: 'it has not run yet', isPostponed: true }
    return { ...present({ group, rows, seed }), workload, system: one.system as string, fabric, workers, ...why }
  }
  const open = (): CompareCase[] => cases.filter((one) => !records.has(identityOf(one)))
  const file = (): PartFile => {
    const found = cases.flatMap((one) => records.get(identityOf(one)) ?? [])
    const head = { form: 'tutti-suite', version: suiteVersion, preset, part: name, tutti: packageVersion() } as const
    return { ...head, machines: uniqueMachines(found), missing: open().map(missingOf), rows: found.map((each) => slim(summarizeRun(each))) }
  }
  const isWanted = (one: CompareCase): boolean => wanted.has(identityOf(one))
  const isStale = (one: CompareCase, record: RunRecord): boolean =>
    isWanted(one) && (spec.redo !== undefined || (spec.retryNoisy === true && isNoisy(summarizeRun(record))))
  const needed = neededWorkloads(name, cases, spec)
  const isIgnored = ({ workload }: CompareCase): boolean => !spec.isDryRun && !needed.has(workload)
  const rules = { deadline, isSuite: true, version: suiteVersion, wantsQuiet: !isUntimed, isWanted, isStale, isIgnored }
  const hosts = cases.every(({ group }) => group === tableGroup) && cases.some(({ fabric }) => fabric === 'mpi') ? spec.hosts : undefined
  try {
    const comparison = { cases, out: join(out, 'runs', name), resume: true, retryFailed, ...(hosts && { hosts, ...accessOf(spec) }) }
    await runComparison(comparison, { onProgress: listen, ...present({ signal }) }, rules)
  } finally {
    // A call that ends while it checks the cases knows nothing about the stored runs.
    if (!spec.isDryRun && records.size + reasons.size > 0) writePart(out, file())
  }
  const waiting = open()
    .filter(isWanted)
    .map(missingOf)
    .filter(({ isPostponed }) => isPostponed)
  return { ...file(), waiting, seconds: waiting.length * secondsPerRun }
}
