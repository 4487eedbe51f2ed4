import { ProtocolError } from '../../base/errors.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import type { F64, I32 } from '../../base/memory/dtype.ts'
import type { RoleJob } from '../job/job.ts'
import type { RankResult } from '../job/rank-result.ts'
import { Exchanges } from '../program/exchanges.ts'
import type { AnyRank } from '../program/instructions/rule.ts'
import { ruleOf } from '../program/instructions/table.ts'
import type { Program } from '../program/program.ts'
import type { RoleClock } from './role-clock.ts'
import type { RoleSaver, RunStatus } from './role-saver.ts'
import type { Judged, Progress, RoleCode, RoleShape, State, Task } from './role.ts'

/** {@link Progress}, and the parts that roles do not see. */
interface RankProgress extends Progress {
  /** The maximum number of steps. It is the number already taken if nothing is left to do, or if the journal leads further. */
  readonly maxSteps: number
  /** Saves the last state after the role has ended, unless a checkpoint has it already. */
  end(): Task
  /** The progress for the record. `interrupted` means that the role has seen a request to stop. */
  reached(): Pick<RankResult, 'steps' | 'interrupted'>
}

const noProgram: Program = { setup: [], body: [], drain: [], replicasDiffer: false, divisor: 'global' }

/**
 * Implements the reports and checkpoints of a role, and decides when it ends.
 * @param rows - The number of rows of all ranks
 * @param requests - Two numbers in the communicator's segment: whether to stop (1: metric reached, 2: user request) and whether to save
 * @param summed - `site.statistic`, followed by two flags: to stop and to save
 */
export function siteProgress(
  rank: RankEnvironment<RoleJob>,
  code: RoleCode,
  { options, rows, input }: Pick<RoleShape, 'options' | 'rows' | 'input'>,
  requests: I32,
  summed: F64,
  clock: RoleClock,
  saver: RoleSaver,
): RankProgress {
  const { stopAt, checkpoint } = rank.job
  const { firstStep, before } = saver
  const epochsPerStep = code.epochsPerStep?.(options, rows, input) ?? 1
  let steps = firstStep
  let interrupted = false
  /** The last validation or test score. */
  let metric = before.metric ?? Number.NaN
  const hasReachedMetric = (): boolean =>
    stopAt !== undefined && (stopAt.better === 'higher' ? metric >= stopAt.metric : metric <= stopAt.metric)
  const isRestart = (checkpoint?.attempt ?? 0) > 0
  const hasEnded = before.ended === true && (isRestart || code.resumesAfterEnd !== true)
  const maxSteps = hasEnded || hasReachedMetric() ? firstStep : Math.max(rank.job.maxSteps, before.steps ?? 0)
  let { evaluation } = before
  const status = (ended: boolean): RunStatus => ({ ended, ...(Number.isNaN(metric) ? {} : { metric }), ...(evaluation && { evaluation }) })
  /** Only a restart reads a temporary folder, so it needs the last state only after a stop. */
  const savesEnd = (): boolean => interrupted || checkpoint?.isTemporary !== true
  /** The state of the last step, if the run could have continued after it. `save` also notes the mark of the journal. */
  let last: { readonly state: () => State; readonly journalMark?: number } | undefined
  /** The role ends after the current step. */
  let isLast = false

  const flags = summed.subarray(summed.length - 2)
  const swapFlag = (flag: 0 | 1, at: number): void => {
    const value = summed[at] as number
    summed[at] = flags[flag] as number
    flags[flag] = value
  }
  /** `flags` were summed since the last step. */
  let hasAgreed = false
  let exchanging: AnyRank | undefined
  let samples: number | undefined
  const momentOf = (step: number) => {
    if (samples !== undefined) return { step, epoch: rows === 0 ? 0 : samples / rows, samples, time: clock.trainSeconds }
    // Without rows there are no epochs, and each step counts as one sample.
    const epoch = rows === 0 ? 0 : step * epochsPerStep
    return { step, epoch, samples: rows === 0 ? step : epoch * rows, time: clock.trainSeconds }
  }

  const emitScore = ({ time, ...moment }: ReturnType<typeof momentOf>, score: Judged | { split: 'train'; metric: number }): void => {
    evaluation = Number.isFinite(score.metric) ? { ...moment, split: score.split, metric: score.metric } : undefined
    rank.emit({ type: 'evaluation', ...moment, time, ...score })
  }
  const report: Progress['report'] = (step, score, judged, acting) => {
    steps = step
    clock.endStep(step)
    const isJudged = judged !== undefined && judged !== 'later'
    if (isJudged) metric = judged.metric
    const moment = momentOf(step)
    rank.emit({ type: 'step', ...moment, steps: maxSteps, loss: score, ...(acting && { acting }) })
    if (judged !== 'later') emitScore(moment, judged ?? { split: 'train', metric: score })
  }
  const passStep = (score: number, judged?: Judged | 'later'): void => {
    clock.spendStep()
    if (rank.rank === 0) report(steps + 1, score, judged)
    else clock.endStep(++steps)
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
    passStep,
    stopRequested,
    saveAtNextStep: () => saver.checkpoints.request(),
    endIf(isDone) {
      isLast = isDone
    },
    countSamples(count) {
      samples = count
    },
    statistic: summed.subarray(0, summed.length - 2),
    *sumStatistic(algorithm, length = summed.length - 2): Task<boolean> {
      flags[0] = rank.stopRequested() ? 1 : 0
      flags[1] = saver.isDue ? 1 : 0
      const how = { waitsAtOnce: true, phase: 'statistic' }
      // The flags must follow the summed part, so they change places with the next two elements until the sum is complete.
      const data = length + 2 === summed.length ? summed : summed.subarray(0, length + 2)
      swapFlag(0, length)
      swapFlag(1, length + 1)
      yield* clock.collective('allReduce', () => rank.comm.start({ kind: 'allReduce', data, op: 'sum', algorithm }, how))
      swapFlag(1, length + 1)
      swapFlag(0, length)
      // With `stopAt`, the step must still broadcast whether rank 0's metric is good enough.
      hasAgreed = stopAt === undefined
      interrupted ||= flags[0] !== 0
      return flags[0] === 0
    },
    *exchangeStatistic(instruction): Task {
      exchanging ??= { exchanges: new Exchanges(noProgram, rank), array: () => summed, beforeSum() {}, isNews: () => true }
      const work = ruleOf(instruction).perform(instruction, exchanging)
      const from = clock.now()
      if (work !== undefined) yield* work as Task
      clock.bookWait(from)
    },
    *startClock(): Task {
      yield* clock.collective('start', () => rank.comm.start({ kind: 'barrier' }, { waitsAtOnce: true, phase: 'start' }))
      clock.charge()
      clock.start()
    },
    evaluate(score) {
      if (rank.rank === 0) emitScore(momentOf(steps), { split: 'train', metric: score })
    },
    *step(score, state, judged): Task<boolean> {
      passStep(score, judged)
      if (hasAgreed) {
        requests[0] = flags[0] === 0 ? 0 : 2
        requests[1] = flags[1] === 0 ? 0 : 1
        hasAgreed = false
      } else {
        requests[0] = rank.stopRequested() ? 2 : hasReachedMetric() ? 1 : 0
        requests[1] = saver.isDue ? 1 : 0
        const how = { waitsAtOnce: true, phase: 'agree' }
        yield* clock.collective('agree', () => rank.comm.start({ kind: 'allReduce', data: requests, op: 'max' }, how))
      }
      interrupted = requests[0] === 2
      const continues = requests[0] === 0 && steps < maxSteps
      if (state === undefined) return continues && !isLast
      const stateOf = asFunction(state)
      last = continues ? { state: stateOf } : undefined
      // A restart from this state would take one step too many, so it is saved only after the role has ended.
      if (continues && isLast) return false
      if (continues) saver.keep(steps, stateOf)
      if (continues ? requests[1] > 0 : savesEnd())
        yield* clock.offClock('checkpoint', saver.saveTogether(steps, stateOf, status(isLast && steps < maxSteps)))
      return continues
    },
    *save(state, collect): Task<boolean> {
      if (rank.rank !== 0)
        throw new ProtocolError(
          `site.save: only rank 0 may call it — got rank ${rank.rank} (use site.step if every worker has its own state)`,
        )
      const continues = !stopRequested() && !hasReachedMetric() && steps < maxSteps
      // A copy would replace the journal, which soon leads further.
      if (continues && !isLast && saver.journalMark === 0) saver.keep(steps, asFunction(state))
      if (continues ? saver.isDue && !isLast : savesEnd()) {
        const from = rank.now()
        const collected = collect && continues && checkpoint?.survives ? yield* collect() : {}
        saver.saveAlone(steps, () => ({ ...asFunction(state)(), ...collected }), status(isLast && steps < maxSteps), from)
      }
      last = continues ? { state: asFunction(state), journalMark: saver.journalMark } : undefined
      return continues && !isLast
    },
    *end(): Task {
      const ended = isLast || (!rank.stopRequested() && code.resumesAfterEnd !== true)
      if (last && last.journalMark === undefined) {
        if (ended && !isLast) saver.keep(steps, last.state, true)
        // Only some ranks may have seen a stop, so it can decide only a save that has no barrier.
        if (saver.savesOnce ? savesEnd() : !checkpoint?.isTemporary) yield* saver.saveTogether(steps, last.state, status(ended))
      }
      if (!savesEnd()) return
      // If the journal has grown since the last `save`, it is newer than that state.
      if (last?.journalMark === saver.journalMark) saver.saveAlone(steps, last.state, status(ended))
      saver.end(steps)
    },
    reached: () => ({ steps, interrupted }),
  }
}

function asFunction(state: State | (() => State)): () => State {
  return typeof state === 'function' ? state : () => state
}
