/** Plans and runs the cases of a comparison, and collects their records. */
import { existsSync, readdirSync, rmdirSync } from 'node:fs'
import { throwIfAborted } from '../../base/abort.ts'
import { AbortError } from '../../base/errors.ts'
import { warningScope } from '../../base/warn.ts'
import { lockFolder } from '../../engine/records/folder-lock.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import { RunFolder } from '../../engine/records/run-folder.ts'
import { summarizeRun } from '../../engine/records/summary.ts'
import { CaseRunner, type Discipline } from './case-runner.ts'
import type { CompareListeners, CompareProgress, Comparison } from './compare.ts'
import { casesOf, ownTaskOf, leavesFabricToHosts } from './list-cases.ts'
import { planCases } from './plan-cases.ts'
import { writeReport } from './report/write-report.ts'
import type { CompareCase, CompareSpec } from './spec.ts'
import type { Skipped } from './verdict/missing.ts'
import { accessOf } from '../../fabric/hosts/host-access.ts'
import { checkHostsOf } from '../../run/launch/check-hosts-of.ts'

/** `compare` for a valid spec. The suite calls it with stricter rules. */
export async function runComparison(spec: CompareSpec, { signal, onProgress }: CompareListeners, rules: Discipline): Promise<Comparison> {
  using _warnings = warningScope()
  using _ = spec.out === undefined ? undefined : holdFolder(spec.out)
  const own = ownTaskOf(spec)
  if (leavesFabricToHosts(spec)) await checkHostsOf({ hosts: spec.hosts!, ...accessOf(spec) }, signal)
  const cases = casesOf(spec, own)
  const found = new Map<CompareCase, RunRecord>()
  const records = (): RunRecord[] => cases.flatMap((one) => found.get(one) ?? [])
  const skipped = [...(spec.skipped ?? [])]
  const open = new Set(cases)
  const tell = (one: CompareCase, event: CompareProgress['event']) =>
    onProgress?.({ run: cases.length - open.size + 1, runs: cases.length, case: one, event })
  try {
    throwIfAborted(signal)
    const { isSuite = false, isIgnored, version } = rules
    const planned = await planCases(cases, spec, { own, signal, isLenient: isSuite, isIgnored, version })
    for await (const [{ case: one }, outcome] of new CaseRunner(spec, rules, signal).settle(planned, tell)) {
      tell(one, outcome)
      if (outcome.type === 'skipped') skipped.push(...leftOut([one], outcome.reason))
      else {
        if (outcome.record.summary.status !== 'done' && !outcome.isKept) throwIfAborted(signal)
        found.set(one, outcome.record)
      }
      open.delete(one)
    }
  } catch (error) {
    const thrown = signal?.aborted === true ? new AbortError(`compare: stopped after ${found.size} of ${cases.length} runs`) : error
    if (found.size === 0) throw thrown
    const soFar = comparisonOf(records(), [...skipped, ...leftOut([...open], 'the comparison ended before it')])
    throw Object.defineProperty(thrown as Error, 'comparison', { value: soFar })
  }
  return comparisonOf(records(), skipped)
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
