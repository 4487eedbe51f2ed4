import { rmSync } from 'node:fs'
import { throwIfAborted } from '../../base/abort.ts'
import { AbortError, TuttiError } from '../../base/errors.ts'
import { packageCommit } from '../../base/files/package-commit.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { readText } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import type { RunConfig, RunRecord } from '../../engine/records/record.ts'
import { rankLoss } from '../../engine/records/run-outcome.ts'
import { summarizeRun } from '../../engine/records/summary.ts'
import { dueFaults } from './case-faults.ts'
import type { CompareProgress } from './compare.ts'
import { type PlannedCase, postponed } from './plan-cases.ts'
import { MachineWatch } from './quiet-machine.ts'
import { runCase } from './run-case.ts'
import type { CompareCase, CompareSpec } from './spec.ts'
import { StoredRuns } from './stored-runs.ts'
import { isNoisy } from './verdict/warnings.ts'
import { rewritten } from '../workloads/run.ts'

/** The rules of a comparison that are not part of its spec. */
export interface Discipline {
  /** No run starts after this value of `performance.now()`. */
  readonly deadline: number
  /** Cases that cannot run are skipped, and only runs with faults save their models. */
  readonly isSuite?: boolean
  /** Records and timed operations of another version are kept, but never used. */
  readonly version?: number
  /** Waits a few seconds before a run if the machine is busy or slow. */
  readonly wantsQuiet?: boolean
  /** Whether a run that has ended must be repeated. */
  isStale?(one: CompareCase, record: RunRecord): boolean
  /** Whether a run may start now (default: all may). */
  isWanted?(one: CompareCase): boolean
  /** Postpones a case without loading its rows. Its record would not be found, so it must have none. */
  readonly isIgnored?: (one: CompareCase) => boolean
}

type Event = CompareProgress['event']
type Outcome = Extract<Event, { type: 'end' | 'skipped' }>

/** Runs planned cases one after another, unless their records exist. */
export class CaseRunner {
  readonly #spec: CompareSpec
  readonly #rules: Discipline
  readonly #signal: AbortSignal | undefined
  readonly #stored: StoredRuns | undefined
  readonly #machine: MachineWatch
  readonly #commit = packageCommit()

  constructor(spec: CompareSpec, rules: Discipline, signal: AbortSignal | undefined) {
    this.#spec = spec
    this.#rules = rules
    this.#signal = signal
    this.#stored = spec.out === undefined ? undefined : new StoredRuns(spec.out, spec.resume === true)
    this.#machine = new MachineWatch(rules.wantsQuiet === true)
  }

  /** Yields each case with its record, or with the reason why it has none. Kept records come first, so that an early stop loses none. */
  async *settle(cases: readonly PlannedCase[], tell: (one: CompareCase, event: Event) => void): AsyncGenerator<[PlannedCase, Outcome]> {
    // A new comparison times its operations again, because the machine may have changed.
    if (!this.#spec.resume) for (const { timings } of cases) if (timings !== undefined) rmSync(timings, { force: true })
    const all = cases.map((planned) => ({ planned, kept: this.#kept(planned) }))
    for (const { planned, kept } of all.toSorted((a, b) => Number(!a.kept) - Number(!b.kept))) {
      if (!kept) throwIfAborted(this.#signal)
      yield [planned, kept ?? (await this.#start(planned, (event) => tell(planned.case, event)))]
    }
  }

  #kept({ case: one, plan, keyFor, reach }: PlannedCase): Outcome | undefined {
    const record = this.#spec.resume && keyFor ? this.#stored?.find(plan as RunConfig, keyFor) : undefined
    if (record === undefined || this.#rules.isStale?.(one, record)) return undefined
    if (this.#spec.retryFailed && record.summary.status === 'failed' && !rankLoss(record)?.injected) return undefined
    // The target stops no run, so a resumed comparison may have another one.
    const { reach: _, ...options } = record.config.options
    const config = { ...record.config, options: { ...options, ...present({ reach }) } }
    return { type: 'end', record: { ...record, config }, isKept: true }
  }

  async #start(planned: PlannedCase, tell: (event: Event) => void): Promise<Outcome> {
    if ('reason' in planned.plan) return { type: 'skipped', ...planned.plan }
    if (performance.now() > this.#rules.deadline || this.#rules.isWanted?.(planned.case) === false) return { type: 'skipped', ...postponed }
    try {
      const faults = await dueFaults(planned, this.#signal)
      if (faults === undefined) return skipped('the time of its fault is unknown, because the run fails even without the fault')
      return { type: 'end', record: await this.#run({ ...planned, options: { ...planned.options, ...(faults[0] && { faults }) } }, tell) }
    } catch (error) {
      if (!this.#rules.isSuite || !(error instanceof TuttiError) || error instanceof AbortError) throw error
      return skipped(error.message)
    }
  }

  async #run(planned: PlannedCase, tell: (event: Event) => void): Promise<RunRecord> {
    const { facts, name, reach, case: one } = planned
    const signal = this.#signal
    const folder = this.#stored?.folderFor(facts.key, name)
    const dir = this.#rules.isSuite && !one.faults ? undefined : folder
    const onStart = (pid?: number) => tell({ type: 'begin', ...present({ pid }) })
    const timings = this.#rules.wantsQuiet ? planned.timings : undefined
    const before = timings && readText(timings)
    const [run, state] = await this.#machine.around(() => runCase(planned, { dir, signal, onStart, onEvent: tell }), signal)
    // A stopped run gets no key, so it starts again. Its time would not be comparable if it were resumed.
    const { key, ...others } = facts
    const isWhole = run.summary.status === 'done' || (run.summary.status === 'failed' && signal?.aborted !== true)
    const comparison = { ...(isWhole && { key }), ...others, ...present({ commit: this.#commit }) }
    const config = { ...run.config, options: { ...run.config.options, comparison, ...present({ reach }) } }
    const hasTimedOperations = timings !== undefined && readText(timings) !== before
    const record = { ...run, config, summary: { ...run.summary, ...state, ...(hasTimedOperations && { hasTimedOperations }) } }
    // Later runs would use the slowed timings, and would not count as noisy.
    if (hasTimedOperations && isNoisy(summarizeRun(record))) restore(timings, before)
    return rewritten(record, folder)
  }
}

function restore(file: string, text: string | undefined): void {
  if (text === undefined) rmSync(file, { force: true })
  else replaceFile(file, new TextEncoder().encode(text))
}

const skipped = (reason: string): Outcome => ({ type: 'skipped', reason })
