import { ProtocolError } from '../../errors.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import type { F64, I32 } from '../../memory/dtype.ts'
import type { RoleJob } from '../job/job.ts'
import type { RoleClock } from './role-clock.ts'
import type { RoleSaver, Standing } from './role-saver.ts'
import type { Progress, RoleCode, State, Task } from './role.ts'

/** What a run's record is told of its progress. */
export interface Reached {
  readonly steps: number
  /** A role was told that somebody had asked for a stop. */
  readonly interrupted: boolean
}

/** Progress, and what only the rank itself asks for. */
interface RankProgress extends Progress {
  /** Most steps of the run, or as many as it has taken: where nothing is left to do, and where notes lead further. */
  readonly maxSteps: number
  /** The role has ended: what it learned since the last checkpoint is saved. */
  end(): Task
  reached(): Reached
}

/**
 * How far a site has come: its reports and checkpoints, and when it ends.
 * @param rows - of all ranks
 * @param wishes - two numbers in the communicator's segment: whether to stop (1: the metric is reached, 2: the user asked) and whether to save
 * @param summed - `site.statistic`, followed by two flags: to stop and to save
 */
export function siteProgress(
  rank: RankEnvironment<RoleJob>,
  code: RoleCode,
  rows: number,
  wishes: I32,
  summed: F64,
  clock: RoleClock,
  saver: RoleSaver,
): RankProgress {
  const { options, stopAt } = rank.job
  const { firstStep, before } = saver
  const epochsPerStep = code.epochsPerStep?.(options, rows) ?? 1
  let steps = firstStep
  let interrupted = false
  /** On rows that are not learned from. */
  let metric = before.metric ?? Number.NaN
  const isThere = (): boolean => stopAt !== undefined && (stopAt.better === 'higher' ? metric >= stopAt.metric : metric <= stopAt.metric)
  const maxSteps = before.ended === true || isThere() ? firstStep : Math.max(rank.job.maxSteps, before.steps ?? 0)
  const standing = (ended: boolean): Standing => ({ ended, ...(Number.isNaN(metric) ? {} : { metric }) })
  /** Saves what the last step gave, where the run was to go on from there. */
  let saveLast: ((ended: boolean) => Task) | undefined

  const flags = summed.subarray(summed.length - 2)
  /** `flags` were summed since the last step. */
  let hasAgreed = false
  const momentOf = (step: number) => {
    // Without rows a step is a sample, and there is nothing to pass over.
    const epoch = rows === 0 ? 0 : step * epochsPerStep
    return { step, epoch, samples: rows === 0 ? step : epoch * rows, time: clock.trainSeconds }
  }

  const report: Progress['report'] = (step, score, judged) => {
    steps = step
    clock.endStep(step)
    const isJudged = judged !== undefined && judged !== 'later'
    if (isJudged) metric = judged.metric
    const moment = momentOf(step)
    rank.emit({ type: 'step', ...moment, steps: maxSteps, loss: score })
    if (judged !== 'later') rank.emit({ type: 'evaluation', ...moment, ...(judged ?? { split: 'train', metric: score }) })
  }
  const stopRequested = (): boolean => {
    interrupted ||= rank.stopRequested()
    return interrupted
  }

  return {
    resumed: saver.resumed,
    firstStep,
    maxSteps,
    journal: saver.journal,
    report,
    stopRequested,
    statistic: summed.subarray(0, summed.length - 2),
    *sumStatistic(algorithm): Task<boolean> {
      flags[0] = rank.stopRequested() ? 1 : 0
      flags[1] = saver.isDue ? 1 : 0
      const how = { waitsAtOnce: true, phase: 'statistic' }
      yield* clock.collective('allReduce', () => rank.comm.start({ kind: 'allReduce', data: summed, op: 'sum', algorithm }, how))
      // With `stopAt`, the step must still tell the others whether rank 0's metric is good enough.
      hasAgreed = stopAt === undefined
      interrupted ||= flags[0] !== 0
      return flags[0] === 0
    },
    *startClock(): Task {
      yield* clock.collective('start', () => rank.comm.start({ kind: 'barrier' }, { phase: 'start' }))
      clock.charge()
      clock.start()
    },
    evaluate(score) {
      if (rank.rank === 0) rank.emit({ type: 'evaluation', split: 'train', ...momentOf(steps), metric: score })
    },
    *step(score, state, judged): Task<boolean> {
      clock.spendStep()
      if (rank.rank === 0) report(steps + 1, score, judged)
      else clock.endStep(++steps)
      if (hasAgreed) {
        wishes[0] = flags[0] === 0 ? 0 : 2
        wishes[1] = flags[1] === 0 ? 0 : 1
        hasAgreed = false
      } else {
        wishes[0] = rank.stopRequested() ? 2 : isThere() ? 1 : 0
        wishes[1] = saver.isDue ? 1 : 0
        yield* clock.collective('agree', () => rank.comm.start({ kind: 'allReduce', data: wishes, op: 'max' }, { phase: 'agree' }))
      }
      interrupted = wishes[0] === 2
      const goesOn = wishes[0] === 0 && steps < maxSteps
      if (state === undefined) return goesOn
      const save = (ended: boolean): Task => saver.saveTogether(steps, stateOf(state), code.replicated === true, standing(ended))
      if (!goesOn || wishes[1] > 0) yield* clock.offClock('checkpoint', save(false))
      saveLast = goesOn ? save : undefined
      return goesOn
    },
    *save(state): Task<boolean> {
      if (rank.rank !== 0)
        throw new ProtocolError(
          `site.save: rank 0 saves for the whole run — got rank ${rank.rank} (where every rank has a state: site.step)`,
        )
      const goesOn = !stopRequested() && !isThere() && steps < maxSteps
      const save = (ended: boolean): void => saver.saveAlone(steps, stateOf(state), standing(ended))
      if (!goesOn || saver.isDue) save(false)
      const { noteBytes } = saver
      saveLast = goesOn
        ? function* (ended) {
            // Notes since then lead further than this state.
            if (saver.noteBytes === noteBytes) save(ended)
          }
        : undefined
      return goesOn
    },
    *end(): Task {
      if (saveLast) yield* saveLast(!rank.stopRequested() && code.resumesAfterEnd !== true)
      saver.end(steps)
    },
    reached: () => ({ steps, interrupted }),
  }
}

function stateOf(state: State | (() => State)): State {
  return typeof state === 'function' ? state() : state
}
