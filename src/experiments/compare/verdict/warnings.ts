import { counted, joinWords } from '../../../base/text/format.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { type Case, isClassical, losesOnPurpose } from './case.ts'

/** A shorter training mostly measures how the code warms up, in seconds. */
export const shortSeconds = 0.2
/** A machine counts as slowed if a fixed computation takes this many times as long as at the start. */
export const mostSlowdown = 1.15

/** Whether other programs took more than half a core from the workers of a run, or the machine was slowed. */
export function isNoisy(run: RunRow): boolean {
  const { idleCores = run.cores, slowdown = 1, paradigm } = run
  // On `virtual`, most classical systems are timed, but most networks have fixed or stored costs.
  if (paradigm === 'virtual') return (run.hasTimedOperations ?? isClassical(run)) && (idleCores < 0.5 || slowdown > mostSlowdown)
  return slowdown > mostSlowdown || idleCores < Math.min(run.ranksPerHost, run.cores) - 0.5
}

/** The reasons to distrust the verdicts of a comparison, as sentences. */
export function warningsOf(cases: readonly Case[]): string[] {
  const cells = cases.flatMap((of) => of.cells)
  const runs = cells.flatMap((cell) => cell.done)
  const single = cells.filter((cell) => cell.done.length === 1).length
  const noisy = runs.filter(isNoisy).length
  const short = runs.filter((run) => run.paradigm !== 'virtual' && run.trainSeconds < shortSeconds).length
  const warnings: string[] = []
  if (single > 0 && cells.length > 1)
    warnings.push(`${counted(single, 'configuration')} had only a single run, so a verdict may be chance. Use --repeat 3 or more.`)
  if (noisy > 0)
    warnings.push(
      `The machine was busy with other programs around ${noisy} of ${counted(runs.length, 'run')}, so the times are unreliable. Compare again when it is idle.`,
    )
  if (short > 0)
    warnings.push(`${counted(short, 'run')} trained for less than ${shortSeconds} s, which is too short to time. Use more rows or steps.`)
  const commits = new Set(runs.map((run) => run.commit))
  if (commits.size > 1)
    warnings.push(`The runs come from ${commits.size} commits of tutti, so a difference may be due to a change of its code.`)
  return [...warnings, ...cases.flatMap(unfinished), ...cases.flatMap(unscored)]
}

function unfinished({ title, cells }: Case): string[] {
  return cells
    .filter(({ runs, done }) => done.length < runs.length && !runs.some(losesOnPurpose))
    .map(({ label, runs, done }) => `In ${title}, ${label} finished ${done.length} of ${counted(runs.length, 'run')}.`)
}

function unscored({ title, cells }: Case): string[] {
  const runs = cells.flatMap((cell) => cell.done)
  return [...new Set(runs.flatMap((run) => run.whyUnscored ?? []))].map((reason) => {
    const systems = new Set(runs.filter((run) => run.whyUnscored === reason).map((run) => run.system))
    return `In ${title}, runs of ${joinWords([...systems])} have no score, because ${reason}.`
  })
}
