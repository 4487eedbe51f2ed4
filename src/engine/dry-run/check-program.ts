/**
 * Checks before the start whether a Program can deadlock. The real executor runs it on ranks that compute nothing. Long loops are cut to a
 * few passes, and ranks that decide alone to stop do so in different passes. Then all ranks must call the same collectives in the same
 * order, every message must be received, every pull must get its pushes, and every overlapped all-reduce must be joined.
 */
import { ProtocolError } from '../../base/errors.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { upTo } from '../../base/up-to.ts'
import type { Communicator, Request } from '../../fabric/communicator.ts'
import type { RankTask } from '../../fabric/launch.ts'
import { Exchanges } from '../program/exchanges.ts'
import type { Agree } from '../program/instructions/control.ts'
import type { CheckedRank, Work } from '../program/instructions/rule.ts'
import { type BasicInstruction, ruleOf } from '../program/instructions/table.ts'
import { Board, BoardCommunicator, request } from './board.ts'
import { execute, type Machine } from '../program/executor.ts'
import { type Instruction, loopsIn, type Program, savesEveryRank, walk } from '../program/program.ts'
import { StoreClocks } from '../parameter-server/store-clocks.ts'

/** The maximum number of passes of a `repeat`. A rank that decides alone leaves after 2 + rank passes. */
const passes = 5
/** The maximum number of ranks to check if all execute the same instructions. */
const alike = 3

/**
 * Runs a Program once without a stop, and once for each loop in which the ranks can stop.
 * @param name - The system's id, for the error message
 * @throws {ProtocolError} naming what each rank would wait for
 */
export function checkProgram(program: Program, worldSize: number, name = 'program'): void {
  const short = { ...program, setup: shorten(program.setup), body: shorten(program.body), drain: shorten(program.drain) }
  // Ranks may agree to stop in any `repeat`.
  const loops = loopsIn([...short.setup, ...short.body, ...short.drain]).filter(({ loop }) => loop === 'repeat')
  const ranks = isSame(program) ? Math.min(worldSize, alike) : worldSize
  const places = loops.map((loop) => new Set(agreesOf(loop.body))).filter(({ size }) => size > 0)
  for (const stopIn of [new Set<Instruction>(), ...places]) tryOut(short, ranks, stopIn, name)
}

/** Whether all ranks execute the same instructions. */
export function isSame(program: Program): boolean {
  const all = [...program.setup, ...program.body, ...program.drain]
  const hasMessages = [...walk(all)].some((each) => each.do === 'send' || each.do === 'recv' || each.do === 'write')
  return program.groups === undefined && !hasMessages && !loopsIn(all).some(({ loop }) => loop === 'on')
}

/** Cuts loops to a few passes. Loops inside `on` stay unchanged, because their counts must match between ranks. */
function shorten(body: readonly Instruction[]): Instruction[] {
  return body.map((each): Instruction => {
    if (!('loop' in each) || each.loop === 'on') return each
    const inner = shorten(each.body)
    if (each.loop === 'repeat') return { ...each, times: Math.min(passes * (each.by ?? 1), each.times), body: inner }
    return each.loop === 'every' ? { ...each, period: Math.min(each.period, 2), body: inner } : { ...each, body: inner }
  })
}

/** The `agree` instructions of a loop, without those of nested `repeat` loops. */
function agreesOf(body: readonly Instruction[]): Instruction[] {
  return body.flatMap((each) => {
    if ('loop' in each) return each.loop === 'repeat' ? [] : agreesOf(each.body)
    return each.do === 'agree' ? [each] : []
  })
}

function tryOut(program: Program, worldSize: number, stopIn: ReadonlySet<Instruction>, name: string): void {
  const board = new Board()
  const clocks = new StoreClocks(program.store, upTo(worldSize))
  const ranks = Array.from({ length: worldSize }, (_, rank) => {
    const machine = new IdleRank(program, rank, worldSize, board, clocks, stopIn)
    const environment = { rank, comm: machine.exchanges.fabric, status: () => {} }
    const steps = (function* (): RankTask {
      yield* machine.exchanges.open()
      yield* execute(program, environment, machine)
    })()
    return { rank, steps, waiting: undefined as Request | undefined, ended: false }
  })
  for (;;) {
    let moved = false
    for (const each of ranks) {
      while (!each.ended && (each.waiting?.test() ?? true)) {
        const next = each.steps.next(undefined)
        each.ended = next.done === true
        each.waiting = next.done ? undefined : (next.value as Request)
        moved = true
      }
    }
    if (ranks.every(({ ended }) => ended)) return
    if (moved) continue
    const waits = ranks.map(({ rank, waiting, ended }) => `rank ${rank} ${ended ? 'has ended' : `waits for ${waiting?.label}`}`)
    throw new ProtocolError(`${name}: can hang — expected all workers to communicate in the same order, got ${waits.join(', ')}`, { waits })
  }
}

/** A rank for the deadlock check. It computes nothing, synchronises on a {@link Board}, and stops at given instructions. */
class IdleRank implements Machine, CheckedRank {
  readonly clock = { start: () => {}, now: () => 0, book: () => {} }
  readonly rank: number
  readonly comm: BoardCommunicator
  readonly exchanges: Exchanges
  readonly clocks: StoreClocks
  readonly until = request
  step = 0
  readonly skipped = 0
  stopping = false
  readonly interrupted = false
  hasSummed = false
  readonly savesTogether: boolean
  readonly #arrays = new Map<string, NumericArray>()
  readonly #names = new WeakMap<NumericArray, string>()
  readonly #stopIn: ReadonlySet<Instruction>
  /** How often this rank has reached each `agree`. */
  readonly #looks = new Map<Instruction, number>()

  /** @param stopIn - The `agree` instructions at which ranks decide to stop */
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

  /** No data is transferred, so a receiver reads 0, which means "unchanged". */
  isNews(): boolean {
    return false
  }

  *meet(what: string): RankTask {
    yield this.comm.meet(what)
  }

  /** A portion contains no communication, so it is skipped. */
  takes(): boolean {
    return false
  }

  agree(instruction: Agree): Work {
    const { by } = instruction
    if (by === 'tail' && !this.hasSummed)
      throw new ProtocolError('agree: by tail needs a summed array — expected an all-reduce before it (sum first, or agree by exchange)')
    const looks = (this.#looks.get(instruction) ?? 0) + 1
    this.#looks.set(instruction, looks)
    // A rank that has stopped and waits for the final agreement must not block others at the parameter server.
    if (this.stopping && by === 'exchange') this.clocks.retire(this.rank)
    if (this.#stopIn.has(instruction) && looks >= 2 + (by === 'alone' ? this.rank : 0)) this.stopping = true
    return by === 'exchange' ? this.meet('agree') : undefined
  }
}
