/** Marks when the state of a rank is whole, so that it can be saved after another rank was lost. */
import type { Kernels } from '../../base/kernels/kernels.ts'
import type { BasicInstruction } from '../program/instructions/table.ts'
import { walk } from '../program/program.ts'
import { StateMark } from './state-mark.ts'
import { changesParameters, rescuedState } from './surviving-state.ts'
import type { TrainerParts } from './trainer-parts.ts'

export class StepMarks {
  readonly mark: StateMark
  /** Whether this rank's own state is saved after a loss, and whether a sum overwrites its parameters. */
  readonly rescuesOwn: boolean
  readonly #sumsParameters: boolean
  readonly #copyParameters: () => void
  #copiedAt = -1

  constructor({ job, rank, buffers }: TrainerParts, kernels: Kernels) {
    this.mark = new StateMark(rank.segment, buffers.mark, (isWriting) => rank.committing(isWriting))
    this.rescuesOwn = rescuedState(job, rank.worldSize) === 'survivors'
    this.#sumsParameters = [...walk(job.program.body)].some((each) => each.do !== 'combine' && changesParameters(each))
    this.#copyParameters = () => kernels.copy(buffers.parameters, buffers.scored)
  }

  /** State per rank is whole between two series of instructions that write it. @param isOver - The last step has ended */
  before(instruction: BasicInstruction, step: number, isOver: boolean): void {
    if (!this.rescuesOwn) return
    // The instructions after the last step merge the replicas, and cannot be repeated from the middle.
    if (isOver) this.mark.set('step', 0)
    if (this.#sumsParameters && this.#copiedAt !== step && changesParameters(instruction)) {
      this.mark.begin()
      this.#copyParameters()
      this.mark.set('isCopied', true)
      this.#copiedAt = step
    }
    if (instruction.do === 'combine' || instruction.do === 'update' || instruction.do === 'report') this.mark.begin()
    else this.mark.end()
  }

  afterStep(step: number, hasDiverged: boolean): void {
    if (hasDiverged) this.mark.set('step', 0)
    else if (this.rescuesOwn) this.mark.set('step', step)
    if (this.#sumsParameters) this.mark.set('isCopied', false)
  }
}
