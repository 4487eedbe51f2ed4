/**
 * `compare` runs every combination of workloads, systems, fabrics, workers and repeats. It returns one record per run, and writes the
 * report.
 */
import { ConfigError } from '../../base/errors.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import type { RunRow } from '../../engine/records/summary.ts'
import type { RunEvent } from '../../run/options/events.ts'
import { compareOptions } from '../../run/options/known-options.ts'
import type { Format } from '../publish/formats.ts'
import { caseVariable } from './case-messages.ts'
import type { WrittenReport } from './report/write-report.ts'
import { runComparison } from './run-comparison.ts'
import type { CompareCase, CompareSpec } from './spec.ts'
import type { Skipped } from './verdict/missing.ts'
import { withListeners } from '../../base/callbacks.ts'

export type { CompareCase, CompareSpec }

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
    /** `isKept` marks a run of an earlier call. */
    | { readonly type: 'end'; readonly record: RunRecord; readonly isKept?: boolean }
    /** `isPostponed` marks a run that a resumed comparison will start. */
    | { readonly type: 'skipped'; readonly reason: string; readonly isPostponed?: boolean }
}

/** The records of a comparison, and a method that writes the report. */
export interface Comparison {
  readonly records: readonly RunRecord[]
  readonly rows: readonly RunRow[]
  readonly skipped: readonly Skipped[]
  /** Writes report.html and results.json, and the tables and figures in the given formats. */
  write(
    out: string,
    options?: { readonly title?: string; readonly command?: string; readonly formats?: readonly Format[] },
  ): Promise<WrittenReport>
}

/** The signal and the listener of a comparison. */
export interface CompareListeners {
  readonly signal?: AbortSignal
  readonly onProgress?: (progress: CompareProgress) => void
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
 * @throws {AbortError} if `signal` is aborted. The current run stops at a common step, and `error.comparison` has the earlier runs
 */
export async function compare(spec: CompareSpec, options: CompareListeners = {}): Promise<Comparison> {
  if (process.env[caseVariable] !== undefined)
    throw new ConfigError('compare: the file of a system calls compare while it is loaded — expected a file that only defines things')
  requireOptions('compare', spec, compareOptions)
  requireOptions('compare', options, { signal: kinds.signal, onProgress: true })
  if (spec.resume && spec.out === undefined) throw new ConfigError('compare: there is nothing to resume — expected the option out, too')
  if (spec.retryFailed && !spec.resume) throw new ConfigError('compare: retryFailed applies to a resumed comparison — expected resume, too')
  const deadline = performance.now() + 60_000 * (spec.minutes ?? Number.POSITIVE_INFINITY)
  return await withListeners(options, (watched) => runComparison(spec, watched, { deadline }))
}

/** The runs that had finished when {@link compare} threw. Undefined if there were none. */
export function comparisonSoFar(thrown: unknown): Comparison | undefined {
  return (thrown as { comparison?: Comparison } | undefined)?.comparison
}
