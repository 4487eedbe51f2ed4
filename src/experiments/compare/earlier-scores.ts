/**
 * Finds the step at which a classical run first reached its target. Most systems build their model only at the end, so shorter runs
 * supply the scores. The times come from the run itself, which the scoring therefore cannot disturb.
 */
import type { RunRecord, Score } from '../../engine/records/record.ts'

/** The search ends when it knows the step to this fraction. */
const precision = 1 / 8

/** @param scoreAfter - The score of the same run with fewer steps. @returns the scores that the bisection tried, by ascending step */
export async function earlierScores(
  { summary, metrics }: Pick<RunRecord, 'summary' | 'metrics'>,
  target: number,
  scoreAfter: (steps: number) => Promise<number | undefined>,
): Promise<NonNullable<Score['earlier']>> {
  const { score, trainSeconds } = summary
  const reaches = (value: number): boolean => (score?.better === 'higher' ? value >= target : value <= target)
  const steps = metrics.filter(({ kind, step }) => kind === 'step' && step > 0)
  if (score === undefined || !reaches(score.value) || steps.at(-1)?.step !== summary.steps) return []
  // A shorter run would also have to collect its model.
  const endSeconds = Math.max(0, trainSeconds - steps.at(-1)!.time)
  const points = []
  for (let [missed, reached] = [0, steps.length]; reached - missed > Math.max(1, precision * reached);) {
    const middle = (missed + reached) >> 1
    const { time, epoch, step } = steps[middle - 1]!
    const metric = await scoreAfter(step)
    if (metric !== undefined) points.push({ time: time + endSeconds, epoch, step, metric })
    if (metric !== undefined && reaches(metric)) reached = middle
    else missed = middle
  }
  return points.toSorted((a, b) => a.step - b.step)
}
