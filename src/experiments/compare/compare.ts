/**
 * `compare` runs every combination of workloads, systems, fabrics, workers and repeats. It returns one record per run, and writes the
 * report.
 */
import { existsSync, readdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { present } from '../../base/present.ts'
import { rewritten } from '../workloads/run.ts'
import { checkReach, reachOf } from './reach.ts'
import { measureIdleCores } from './idle-cores.ts'
import { throwIfAborted } from '../../base/abort.ts'
import { writeReport, type WrittenReport } from './report/write-report.ts'
import { type RunRow, summarizeRun } from '../../engine/records/summary.ts'
import type { Skipped } from './verdict/missing.ts'
import { AbortError, ConfigError } from '../../base/errors.ts'
import { lockFolder } from '../../engine/records/folder-lock.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import { RunFolder } from '../../engine/records/run-folder.ts'
import type { AnySystem } from '../../systems/define.ts'
import { caseVariable } from './case-messages.ts'
import type { RunEvent } from '../../run/options/events.ts'
import { DataShelf, planCases } from './plan-cases.ts'
import { runCase } from './run-case.ts'
import { compareOptions } from '../../run/options/known-options.ts'
import type { CompareCase, CompareSpec } from './spec.ts'
import { findWorkload } from '../workloads/index.ts'
import { findSystem } from '../../systems/index.ts'

export type { CompareCase, CompareSpec }
export { defaultCases } from './default-cases.ts'

/**
 * An event of a comparison, and the run that it belongs to. `pid` is the process of the run; it is absent if the run uses the calling
 * process.
 */
export interface CompareProgress {
  readonly run: number
  readonly runs: number
  readonly case: CompareCase
  readonly event:
    | RunEvent
    | { readonly type: 'begin'; readonly pid?: number }
    | { readonly type: 'end'; readonly record: RunRecord }
    | { readonly type: 'skipped'; readonly reason: string }
}

/** The records of a comparison, and a method that writes the report. */
export interface Comparison {
  readonly records: readonly RunRecord[]
  readonly rows: readonly RunRow[]
  readonly skipped: readonly Skipped[]
  /** Writes report.html and results.json. */
  write(out: string, options?: { readonly title?: string; readonly command?: string }): Promise<WrittenReport>
}

const isSolo = (system: string | AnySystem): boolean => findSystem(system).isSerial === true

/** With one worker, all real fabrics are alike, so one run is enough. Simulated times need their own baseline. */
function fabricsFor(workers: number, { fabrics = ['threads'] }: CompareSpec): readonly CompareCase['fabric'][] {
  return [...new Set(fabrics.map((fabric) => (workers > 1 || fabric === 'virtual' ? fabric : 'threads')))]
}

/** The runs of a spec. Those with its faults come last. @throws {ConfigError} if the faults fit no run */
export function casesOf(spec: CompareSpec): CompareCase[] {
  const [cases, { faults = [] }] = [combinationsOf(spec), spec]
  if (faults.length === 0) return cases
  const highest = Math.max(1, ...faults.map((fault) => fault?.rank || 0))
  const faulty = cases.filter((one) => !one.faults && one.workers > highest).map((one) => ({ ...one, faults }))
  if (faulty.length === 0) throw new ConfigError(`compare: the faults fit no run — expected one with at least ${highest + 1} workers`)
  return [...cases, ...faulty]
}

/** Lists every combination of the lists in a spec once. */
function combinationsOf(spec: CompareSpec): CompareCase[] {
  const repeats = Array.from({ length: spec.repeat ?? 1 }, (_, n) => n + 1)
  if (spec.cases) return spec.cases.flatMap((one) => repeats.map((seed) => ({ seed, ...one })))
  const cases: CompareCase[] = []
  for (const workload of new Set(spec.workloads)) {
    const { defaultSystems } = findWorkload(workload)
    const systems = new Set(spec.systems ?? defaultSystems)
    for (const rows of new Set<number | undefined>(spec.rows ?? [undefined])) {
      for (const seed of repeats) {
        const counts = [...new Set(spec.workers ?? [1, 2])]
        for (const workers of spec.systems?.some(isSolo) ? [...new Set([1, ...counts])] : counts) {
          for (const system of systems) {
            // `solo` is the baseline, so it runs once with one worker, even if `workers` does not contain 1.
            if (isSolo(system) ? workers > 1 : !counts.includes(workers)) continue
            for (const fabric of fabricsFor(workers, spec)) {
              cases.push({
                workload,
                system,
                fabric,
                workers,
                seed,
                ...(rows === undefined ? {} : { rows }),
                ...(spec.until ? { until: spec.until } : {}),
              })
            }
          }
        }
      }
    }
  }
  if (cases.length === 0) throw new ConfigError('compare: nothing to compare — expected at least one workload (tutti workloads lists them)')
  return cases
}

/**
 * Runs all cases one after another, and collects the records. All cases are checked before the first one starts. If a case fails or its
 * process dies, its record contains the error. A case that cannot run is skipped, with the reason.
 *
 * Each case runs in its own process, so that its memory is measured separately. That process loads a system by its id, or from its file
 * (see `loadSystem`, and `module` of `defineStatisticSystem`). Two kinds of cases run in the calling process, so their peak memory includes
 * all earlier work: systems without a file, and `mpi` or `hybrid` if mpirun started the script.
 *
 * @throws {ConfigError} before the first run if a case is invalid, or if another comparison is writing to `out`
 * @throws {AbortError} if `signal` is aborted. The current run stops at a common step, and {@link comparisonSoFar} returns the earlier runs
 */
export async function compare(
  spec: CompareSpec,
  options: { readonly signal?: AbortSignal; readonly onProgress?: (progress: CompareProgress) => void } = {},
): Promise<Comparison> {
  if (process.env[caseVariable] !== undefined)
    throw new ConfigError('compare: the file of a system calls compare while it is loaded — expected a file that only defines things')
  requireOptions('compare', spec, compareOptions)
  requireOptions('compare', options, { signal: kinds.signal, onProgress: true })
  const { signal, onProgress } = options
  using _ = spec.out === undefined ? undefined : holdFolder(spec.out)
  const cases = casesOf(spec)
  checkReach(cases, spec)
  const records: RunRecord[] = []
  const skipped = [...(spec.skipped ?? [])]
  const shelf = new DataShelf(signal)
  let ended = 0
  let idleCores: number | undefined
  try {
    throwIfAborted(signal)
    for (const planned of await planCases(cases, spec, shelf)) {
      throwIfAborted(signal)
      const { case: one, plan, name } = planned
      const tell = (event: CompareProgress['event']) => onProgress?.({ run: ended + 1, runs: cases.length, case: one, event })
      if ('reason' in plan) {
        tell({ type: 'skipped', reason: plan.reason })
        skipped.push(...leftOut([one], plan.reason))
      } else {
        const dir = spec.out === undefined ? undefined : join(spec.out, name)
        const onStart = (pid?: number) => tell({ type: 'begin', ...(pid === undefined ? {} : { pid }) })
        const idleBefore = idleCores ?? (await measureIdleCores())
        throwIfAborted(signal)
        const run = await runCase(planned, shelf, { dir, signal, onStart, onEvent: tell })
        idleCores = await measureIdleCores()
        const config = { ...run.config, options: { ...run.config.options, ...present({ reach: reachOf(one, spec) }) } }
        const record = rewritten({ ...run, config, summary: { ...run.summary, idleCores: Math.min(idleBefore, idleCores) } }, dir)
        tell({ type: 'end', record })
        if (record.summary.status !== 'done') throwIfAborted(signal)
        records.push(record)
      }
      ended++
    }
  } catch (error) {
    const thrown =
      signal?.aborted === true
        ? new AbortError(
            `compare: stopped after ${records.length} of ${cases.length} runs (start it again; a comparison cannot be resumed)`,
          )
        : error
    if (records.length === 0) throw thrown
    const soFar = comparisonOf(records, [...skipped, ...leftOut(cases.slice(ended), 'the comparison ended before it')])
    throw Object.defineProperty(thrown as Error, 'comparison', { value: soFar })
  }
  return comparisonOf(records, skipped)
}

/** The runs that had finished when {@link compare} threw. Undefined if there were none. */
export function comparisonSoFar(thrown: unknown): Comparison | undefined {
  return (thrown as { comparison?: Comparison } | undefined)?.comparison
}

function comparisonOf(records: readonly RunRecord[], skipped: readonly Skipped[]): Comparison {
  return {
    records,
    rows: records.map(summarizeRun),
    skipped,
    async write(out, options = {}) {
      using _ = holdFolder(out)
      return await writeReport(records, { ...options, out, skipped })
    },
  }
}

/** Locks a folder until the result is disposed of. Then removes the folder if it is new and still empty. */
function holdFolder(dir: string): Disposable {
  const isNew = !existsSync(dir)
  const lock = lockFolder(new RunFolder(dir).dir)
  return {
    [Symbol.dispose]() {
      lock[Symbol.dispose]()
      if (isNew && existsSync(dir) && readdirSync(dir).length === 0) rmdirSync(dir)
    },
  }
}

/** Describes cases that did not run, once per workload and paradigm, for the report. */
function leftOut(cases: readonly CompareCase[], reason: string): Skipped[] {
  const missing = new Map<string, Skipped>()
  for (const { workload, fabric, workers } of cases) {
    const paradigm =
      workers === 1 && fabric !== 'virtual' ? 'solo' : fabric === 'threads' ? 'parallel' : fabric === 'mpi' ? 'distributed' : fabric
    missing.set(`${workload} ${paradigm}`, { workload, paradigm, reason })
  }
  return [...missing.values()]
}
