/** The adapter behind `defineStatisticSystem`. It turns a learner and its Program into a system with one role. */
import { cpuSeconds } from '../base/cpu-clock.ts'
import { CheckpointError, ConfigError } from '../base/errors.ts'
import { type Instruction, instructionsOf, type Program } from '../engine/program/program.ts'
import type { Outcome, RoleCode, Site, State, Task } from '../engine/roles/role.ts'
import type { Learner, LearnerGroup, StatisticLearner } from './statistic-learner.ts'

/** The instructions that the role executes. `exchanges` run as they do for networks. */
const exchanges: readonly string[] = ['barrier', 'broadcast', 'send', 'recv', 'join']
const instructions = ['call', 'allReduce', 'agree', 'report', 'evaluate', 'checkpoint', ...exchanges]

/** Worker code in which every worker runs the learner on its own rows. @param program - Only workers need it */
export function statisticRole(learner: StatisticLearner, program?: Program): RoleCode {
  const { metric, rows = 'all', takesWeights = false, takesSparse = false, takesPasses } = learner
  return {
    metric,
    rows,
    takesWeights,
    takesSparse,
    ...(takesPasses && { takesPasses }),
    replicated: true,
    resumesAfterEnd: true,
    outboxBytes: 0,
    statisticLength: (shape) => learner.statisticLength(shape),
    layOut: (shape, allocate) => learner.layOut?.(shape, allocate),
    roles: { site: (site) => learn(learner, program!, site) },
  }
}

/** @throws {ConfigError} if `build` of the system `id` returned something that the role cannot execute. */
export function checkStatisticProgram(id: string, program: unknown): asserts program is Program {
  const refuse = (expected: string, got: unknown) =>
    new ConfigError(`${id}: build returned a wrong Program — expected ${expected}, got ${got}`, { system: id })
  const { setup, body, drain } = (program ?? {}) as Partial<Program>
  if (![setup, body, drain].every(Array.isArray)) throw refuse('the result of statisticProgram(…)', typeof program)
  for (const instruction of instructionsOf(program as Program)) {
    if (!instructions.includes(instruction.do)) throw refuse(`the instructions ${instructions.join(', ')}`, instruction.do)
    if (instruction.do === 'allReduce' && instruction.buffer !== 'statistic') throw refuse('the buffer statistic', instruction.buffer)
  }
}

function* learn(code: StatisticLearner, program: Program, site: Site): Task<Outcome> {
  const learner = openWarm(code, site)
  if (site.resumed) restore(learner, site.resumed)
  const state = () => learner.state
  yield* site.startClock()
  let isInterrupted = learner.initialise !== undefined && !(yield* inGroup(site, (group) => learner.initialise!(group)))
  let stops = isInterrupted
  yield* run(program.setup, 0)
  if (!site.resumed || site.firstStep !== site.maxSteps) yield* run(program.body, 0)
  yield* run(program.drain, 0)
  return { state: learner.state, ...(learner.ofRows && { ofRows: learner.ofRows }) }

  /** `site.step` also saves the checkpoints, so `agree` and `checkpoint` have nothing left to do. */
  function* run(body: readonly Instruction[], pass: number): Task {
    for (const each of body) {
      if ('loop' in each) {
        if (each.loop === 'repeat')
          for (let n = body === program.body ? site.firstStep : 0; n < each.times && !stops; n += each.by ?? 1) yield* run(each.body, n + 1)
        else if (each.loop === 'every' ? pass % each.period === 0 : each.loop === 'on' ? each.ranks.includes(site.rank) : !isInterrupted)
          yield* run(each.body, pass)
      } else if (each.do === 'call') {
        const from = cpuSeconds()
        if (each.method === 'localStat') learner.localStat(each.stage)
        else if (learner.nextState(each.stage) && each.stage === 'body') {
          stops = true
          site.endIf(true)
        }
        site.advance(cpuSeconds() - from)
      } else if (each.do === 'allReduce') {
        if (learner.beforeSum) yield* inGroup(site, (group) => learner.beforeSum!(group))
        if (!(yield* site.sumStatistic(each.algorithm, learner.summedLength))) stops = isInterrupted = true
      } else if (each.do === 'report') yield* site.step(learner.score, state, 'later')
      else if (each.do === 'evaluate') site.evaluate(learner.score)
      else if (exchanges.includes(each.do)) yield* site.exchangeStatistic(each)
    }
  }
}

/** Runs a task of a learner, and states the time between its collectives as its cost on `virtual`. */
function* inGroup<R>(site: Site, task: (group: LearnerGroup) => Task<R>): Task<R> {
  let from = cpuSeconds()
  const timed = <Given extends unknown[], Result>(collective: (...given: Given) => Task<Result>) =>
    function* (...given: Given): Task<Result> {
      site.advance(cpuSeconds() - from)
      const result = yield* collective(...given)
      from = cpuSeconds()
      return result
    }
  const { sum, broadcast, gather, gatherTo, stopRequested } = site
  const result = yield* task({
    sum: timed(sum),
    broadcast: timed(broadcast),
    gather: timed(gather),
    gatherTo: timed(gatherTo),
    stopRequested,
  })
  site.advance(cpuSeconds() - from)
  return result
}

/** Opens the learner after a discarded run on one per cent of the rows, so that its kernels are compiled before the clock starts. */
function openWarm(code: StatisticLearner, site: Site): Learner {
  const { start, end } = site.range
  code.open({ ...site, range: { start, end: start + Math.ceil((end - start) / 100) } }).localStat('body')
  // On `virtual`, the first cost that a role states includes its start-up, which must not count as training time.
  site.advance(0)
  return code.open(site)
}

/** @throws {CheckpointError} if another learner wrote the checkpoint, or this learner with other columns. */
function restore(learner: Learner, saved: State): void {
  for (const [name, { shape }] of Object.entries(learner.state)) {
    const got = saved[name]?.shape.join('×') ?? 'nothing'
    if (got !== shape.join('×'))
      throw new CheckpointError(
        `resume: ${name} is ${got} in the checkpoint — expected ${shape.join('×')} (use the system, the options and the columns that wrote it)`,
      )
  }
  learner.restore(saved)
}
