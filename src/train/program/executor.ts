/**
 * Runs a Program on one rank. It knows loops and the clock; what an instruction does is a row of a table (train/program/instructions), and a rank may be one that
 * computes (train/trainer/trainer.ts), that is only checked (train/dry-run/idle-rank.ts) or simulated (train/dry-run/simulated-rank.ts). Nothing here
 * blocks: what must be waited for is yielded, so the same executor runs on rank threads, which block, and on `virtual`, which interleaves.
 * @packageDocumentation
 */
import type { Request } from '../../fabric/communicator.ts'
import type { RankEnvironment, RankTask } from '../../fabric/launch.ts'
import type { Work } from './instructions/rule.ts'
import { type BasicInstruction, ruleOf } from './instructions/table.ts'
import type { Instruction, Program } from './program.ts'
import type { StepClock } from './step-clock.ts'

/** One rank, as the executor sees it. */
export interface Machine {
  /** Steps done; a resumed run starts above 0. */
  readonly step: number
  /** Steps among them that others made without this rank. */
  readonly skipped: number
  /** Ranks agreed that this pass is the last, */
  readonly stopping: boolean
  /** and that it was because somebody asked for it. */
  readonly interrupted: boolean
  readonly clock: Pick<StepClock, 'start' | 'now' | 'book'>
  /** Whether a portion of the global batch is this rank's. */
  takes(portion: number): boolean
  /** Does what the rule of the instruction says of ranks of this kind; what it returns is waited for. */
  perform(instruction: BasicInstruction): Work
}

/** One rank's run of a Program. The train clock starts after `setup`. */
export function* execute(program: Program, rank: Pick<RankEnvironment, 'rank' | 'comm' | 'status'>, machine: Machine): RankTask {
  const { clock } = machine
  /** Batches, or parts of them, that this rank has begun. */
  let begun = 0
  yield* run(program.setup)
  yield* wait(rank.comm.start({ kind: 'barrier' }, { waitsAtOnce: true, phase: 'start' }))
  clock.start()
  yield* run(program.body)
  yield* run(program.drain)

  function* run(body: readonly Instruction[], pass = () => 0): RankTask {
    for (const instruction of body) {
      if (!('loop' in instruction)) {
        // In place: a generator for each instruction is felt in the steps of a small network.
        const from = clock.now()
        if (instruction.do === 'batch') begun++
        rank.status(instruction.do, machine.step)
        const work = machine.perform(instruction)
        if (work instanceof Promise) yield work
        else if (work !== undefined) yield* work
        const { activity } = ruleOf(instruction)
        if (instruction.do === 'run') clock.book(activity, instruction.piece, from, begun - 1 - (instruction.ago ?? 0))
        else clock.book(activity, instruction.do, from)
      } else if (instruction.loop === 'repeat') {
        const { times, by = 1 } = instruction
        // A resumed rank continues the count where it stood, and one that was late where the others are, so that `every` fires on the same steps.
        let n = (body === program.body ? machine.step : 0) - machine.skipped
        for (; n + machine.skipped < times && !machine.stopping; n += by) {
          const { skipped } = machine
          yield* run(instruction.body, () => n + machine.skipped + 1)
          // What a loop inside has skipped is among the steps that this pass stands for.
          if (instruction.by !== undefined) n -= machine.skipped - skipped
        }
      } else if (instruction.loop === 'on') {
        if (instruction.ranks.includes(rank.rank)) yield* run(instruction.body, pass)
      } else if (instruction.loop === 'taken') {
        if (machine.takes(instruction.portion)) yield* run(instruction.body, pass)
      } else if (instruction.loop === 'unlessInterrupted') {
        if (!machine.interrupted) yield* run(instruction.body, pass)
      } else if (pass() % instruction.period === 0) yield* run(instruction.body, pass)
    }
  }
}

/** Yields a request, if there is one, so that the fabric waits for it as it can. */
export function* wait(request: Request | undefined): RankTask {
  if (request !== undefined) yield request
}
