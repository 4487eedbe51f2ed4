/**
 * Runs a Program on one rank. The executor handles loops and timing, and the rules in instructions/ define the instructions. The rank may
 * train (`Trainer`), check for deadlocks (`IdleRank`) or simulate costs (`SimulatedRank`). Nothing here blocks: every wait is yielded. So
 * the same executor runs on threads, which block, and on `virtual`, which interleaves its ranks.
 */
import type { RankEnvironment, RankTask } from '../../fabric/launch.ts'
import type { Work } from './instructions/rule.ts'
import { type BasicInstruction, ruleOf } from './instructions/table.ts'
import type { Instruction, Program } from './program.ts'
import type { StepClock } from './step-clock.ts'

/** One rank, as the executor sees it. */
export interface Machine {
  /** The number of completed steps. A resumed run starts above 0. */
  readonly step: number
  /** How many of these steps the others took without this rank. It is negative if the rank took turns of others. */
  readonly skipped: number
  /** The ranks have agreed that this pass is the last. */
  readonly stopping: boolean
  /** The reason for stopping is a request of the user. */
  readonly interrupted: boolean
  readonly clock: Pick<StepClock, 'start' | 'now' | 'book'>
  /** Whether this rank computes a portion of the global batch. */
  takes(portion: number): boolean
  /** Executes an instruction by its rule for this kind of rank. The executor waits for the result. */
  perform(instruction: BasicInstruction): Work
}

/** One rank's run of a Program. The train clock starts after `setup`. */
export function* execute(program: Program, rank: Pick<RankEnvironment, 'rank' | 'comm' | 'status'>, machine: Machine): RankTask {
  const { clock } = machine
  /** The number of batches or micro-batches that this rank has begun. */
  let begun = 0
  const takesTurns = program.store?.turns !== undefined
  yield* run(program.setup)
  yield rank.comm.start({ kind: 'barrier' }, { waitsAtOnce: true, phase: 'start' })
  clock.start()
  yield* run(program.body)
  yield* run(program.drain)

  function* run(body: readonly Instruction[], pass = () => 0): RankTask {
    // In a generator, `for … of` calls an iterator for each element.
    for (let index = 0; index < body.length; index++) {
      const instruction = body[index] as Instruction
      if (!('loop' in instruction)) {
        // This is inlined, because a generator per instruction measurably slows down small networks.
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
        // A resumed rank continues its count, and a late rank adopts that of the others, so that `every` fires on the same steps.
        let n = (body === program.body ? machine.step : 0) - machine.skipped
        for (; n + machine.skipped < times && !machine.stopping; n += by) {
          const { skipped } = machine
          // A rank that takes turns counts only its own steps, so that its pushes and pulls keep their periods.
          yield* run(instruction.body, () => n + (takesTurns ? 0 : machine.skipped) + 1)
          // Steps that an inner loop skipped are already among the `by` steps of this pass.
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
