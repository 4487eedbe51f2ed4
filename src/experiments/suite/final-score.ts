/** To save time, some networks stop at their target. Their last score says nothing about the end of the budget. */
import { present } from '../../base/present.ts'
import { spreadOf } from '../../base/statistics.ts'
import type { RunRow } from '../../engine/records/summary.ts'
import type { Standing } from '../compare/answers/standing.ts'

/** Agents have no rows. They always stop at their target, so their last score is the final one. */
export const stopsAtTarget = ({ target, rows }: RunRow): boolean => target !== undefined && rows > 0

/** Takes the score and the CPU time only from the runs that had to use their whole budget. */
export function withFinalScore(standing: Standing): Standing {
  if (!standing.cell.runs.some(stopsAtTarget)) return standing
  const { score: _, cpuSeconds: __, finalMetric: ___, ...cell } = standing.cell
  const whole = cell.done.filter((run) => !stopsAtTarget(run))
  const score = spreadOf(whole.flatMap((run) => run.score?.value ?? []))
  const cpuSeconds = spreadOf(whole.map((run) => run.cpuSeconds))
  return { ...standing, cell: { ...cell, ...present({ score, cpuSeconds }) } }
}
