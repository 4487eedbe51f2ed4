/**
 * Divides the batches of an asynchronous run among its workers, so that faster workers compute more of them. A *turn* is one part of the
 * global batch for some consecutive steps. Each worker starts with its own part, and gets its next turn when it has finished one.
 *
 *     steps     0–4  5–9  10–14
 *     part 0     A    A    A          worker B is slow, so A takes one of its turns
 *     part 1     B    A    B
 *
 * A worker's *clock* counts the batches that it has computed, beginning with the step from which the run starts.
 */
import type { Allocate } from '../../base/memory/allocate.ts'
import type { I32 } from '../../base/memory/dtype.ts'
import type { TrainJob } from '../job/job.ts'

/**
 * The words of a turn: its part, its first step, the worker's clock at its start and end, and the batches of all turns that were finished
 * before it. If no work is left for the worker, the turn is empty, and `step` is the number of steps of the run.
 */
export const turnWord = { part: 0, step: 1, start: 2, end: 3, finished: 4 } as const
export const turnLength = 5

/** The counts of batches are relative to `firstStep`. */
const word = { firstStep: 0, assigned: 1, finished: 2, parts: 3 } as const

type Run = Pick<TrainJob, 'program' | 'steps'>

/** The step after a turn that begins at `step`. A resumed run may begin with a shorter turn. */
export function endOfTurn({ program, steps }: Run, step: number): number {
  const length = program.store?.turns?.steps ?? steps
  return Math.min(steps, step - (step % length) + length)
}

/** Allocates the memory of a {@link TurnBook}, if the Program has turns. */
export function turnBookMemory({ program }: Run, worldSize: number, allocate: Allocate): I32 | undefined {
  return program.store?.turns && allocate('int32', word.parts + worldSize * (1 + turnLength), 'turns')
}

/** The server's record of the turns. All its state is in `words`, so threads can share it under a lock. */
export class TurnBook {
  readonly #run: Run
  readonly #words: I32
  /** The first unassigned step of each part. */
  readonly #next: I32
  readonly #turns: readonly I32[]

  constructor(run: Run, worldSize: number, words: I32) {
    this.#run = run
    this.#words = words
    this.#next = words.subarray(word.parts, word.parts + worldSize)
    const turns = words.subarray(word.parts + worldSize)
    this.#turns = Array.from({ length: worldSize }, (_, worker) => turns.subarray(worker * turnLength, (worker + 1) * turnLength))
  }

  /** Assigns to each worker the first turn of its own part. */
  open(firstStep: number): void {
    this.#words[word.firstStep] = firstStep
    this.#next.fill(firstStep)
    for (const [worker, turn] of this.#turns.entries()) this.#assign(turn, worker, firstStep)
  }

  /** Returns the current turn of a worker. This is a new one if `clock` shows that the worker has finished the last. */
  turnAt(worker: number, clock: number): I32 {
    const turn = this.#turns[worker]!
    const length = turn[turnWord.end]! - turn[turnWord.start]!
    if (length === 0 || clock < turn[turnWord.end]!) return turn
    turn[turnWord.finished] = this.#words[word.finished]! += length
    let part = worker
    for (let other = 0; other < this.#next.length; other++) if (this.#next[other]! < this.#next[part]!) part = other
    if (this.#endsInTime(part, clock)) this.#assign(turn, part, clock)
    else {
      turn[turnWord.step] = this.#run.steps
      turn[turnWord.start] = clock
    }
    return turn
  }

  #assign(turn: I32, part: number, clock: number): void {
    const step = this.#next[part]!
    const length = endOfTurn(this.#run, step) - step
    turn[turnWord.part] = part
    turn[turnWord.step] = step
    turn[turnWord.start] = clock
    turn[turnWord.end] = clock + length
    this.#next[part] = step + length
    this.#words[word.assigned]! += length
  }

  /**
   * Whether a worker, at its speed so far, would finish another turn before the others have done all remaining work. This always holds for
   * the worker that has computed most, so every turn is assigned.
   */
  #endsInTime(part: number, clock: number): boolean {
    const workers = this.#next.length
    const firstStep = this.#words[word.firstStep]!
    const length = endOfTurn(this.#run, this.#next[part]!) - this.#next[part]!
    const unassigned = workers * (this.#run.steps - firstStep) - this.#words[word.assigned]!
    const finishedMeanwhile = (length * this.#words[word.finished]!) / (clock - firstStep)
    return finishedMeanwhile <= unassigned + workers * length
  }
}
