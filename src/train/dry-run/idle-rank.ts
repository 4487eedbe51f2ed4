import { ProtocolError } from '../../errors.ts'
import type { Communicator } from '../../fabric/communicator.ts'
import type { RankTask } from '../../fabric/launch.ts'
import type { NumericArray } from '../../memory/dtype.ts'
import { type Board, BoardCommunicator, request } from './board.ts'
import type { Machine } from '../program/executor.ts'
import { Exchanges } from '../program/exchanges.ts'
import type { Agree } from '../program/instructions/control.ts'
import type { CheckedRank, Work } from '../program/instructions/rule.ts'
import { type BasicInstruction, ruleOf } from '../program/instructions/table.ts'
import { type Instruction, type Program, savesEveryRank } from '../program/program.ts'
import type { StoreClocks } from '../parameter-server/store-clocks.ts'
import { upTo } from '../../up-to.ts'

/** A rank that computes nothing, meets the others on a board, and stops where it is told to. */
export class IdleRank implements Machine, CheckedRank {
  readonly clock = { start: () => {}, now: () => 0, book: () => {} }
  readonly rank: number
  readonly comm: BoardCommunicator
  readonly exchanges: Exchanges
  readonly clocks: StoreClocks
  /** What waits for a condition. */
  readonly until = request
  step = 0
  readonly skipped = 0
  stopping = false
  readonly interrupted = false
  /** Whether the tail of what was exchanged last is a sum. */
  hasSummed = false
  /** Whether a checkpoint needs all ranks. */
  readonly savesTogether: boolean
  readonly #arrays = new Map<string, NumericArray>()
  readonly #names = new WeakMap<NumericArray, string>()
  readonly #stopIn: ReadonlySet<Instruction>
  /** How often this rank came to each `agree`. */
  readonly #looks = new Map<Instruction, number>()

  /** @param stopIn - Where ranks decide to stop */
  constructor(program: Program, rank: number, worldSize: number, board: Board, clocks: StoreClocks, stopIn: ReadonlySet<Instruction>) {
    this.rank = rank
    this.clocks = clocks
    this.#stopIn = stopIn
    this.savesTogether = savesEveryRank(program) || program.pieces !== undefined
    const everybody = upTo(worldSize)
    this.comm = new BoardCommunicator(board, 'world', everybody, rank, (array) => this.#names.get(array) ?? 'news')
    this.exchanges = new Exchanges(program, { rank, comm: this.comm as unknown as Communicator })
  }

  perform(instruction: BasicInstruction): Work {
    return ruleOf(instruction).checked?.(instruction, this)
  }

  array(name: string, { bucket }: { readonly bucket?: number | undefined } = {}): NumericArray {
    const key = bucket === undefined ? name : `${name} bucket ${bucket}`
    const array = this.#arrays.get(key) ?? new Float32Array(1)
    this.#arrays.set(key, array)
    this.#names.set(array, key)
    return array
  }

  beforeSum(): void {
    this.hasSummed = true
  }

  /** What is carried is not: a receiver reads 0, nothing new. */
  isNews(): boolean {
    return false
  }

  /** Comes together with all other ranks. */
  *meet(what: string): RankTask {
    yield this.comm.meet(what)
  }

  /** Nobody meets in a portion. */
  takes(): boolean {
    return false
  }

  agree(instruction: Agree): Work {
    const { by } = instruction
    if (by === 'tail' && !this.hasSummed)
      throw new ProtocolError('agree — got nothing that was summed whose tail could be read (sum first, or agree by exchange)')
    const looks = (this.#looks.get(instruction) ?? 0) + 1
    this.#looks.set(instruction, looks)
    // Who has stopped, and waits to agree with the others on why, holds nobody back at the store.
    if (this.stopping && by === 'exchange') this.clocks.retire(this.rank)
    if (this.#stopIn.has(instruction) && looks >= 2 + (by === 'alone' ? this.rank : 0)) this.stopping = true
    return by === 'exchange' ? this.meet('agree') : undefined
  }
}
