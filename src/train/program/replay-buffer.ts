import type { Letter } from '../../fabric/communicator.ts'
import { bytesPerElement, type U8 } from '../../memory/dtype.ts'
import type { Allocate } from '../../memory/allocate.ts'
import { valueSizes } from './frames.ts'
import { instructionsOf, type Program } from './program.ts'

/** What another rank has computed on a batch. */
export interface Entry {
  /** Number of the batch, from 0. */
  readonly batch: number
  /** One after the other, as they were written. */
  readonly values: Uint8Array
  uses: number
}

/** A letter that begins an entry: the step of the writer and the number of the batch. Its values follow, in letters of their own. */
export const entryTag = 0
export const valueTag = 1

/** An entry of which values are still to come. */
interface Coming extends Entry {
  readonly step: number
  filled: number
}

/** The last batches that another rank has written. Whoever learns from them hardly ever waits (Belilovsky et al. 2020, Algorithm 2). */
export class ReplayBuffer {
  readonly #memory: Uint8Array
  readonly #room: number
  readonly #mostUses: number
  #entries: Entry[] = []
  #coming: Coming | undefined
  #begun = 0
  /** Steps that the writer had made before its last entry. */
  step = 0

  /** @param memory - For so many entries; the next one takes the place of the oldest. @param mostUses - How often one is learned from */
  constructor(memory: Uint8Array, room: number, mostUses: number) {
    this.#memory = memory
    this.#room = room
    this.#mostUses = mostUses
  }

  /** Letters come in the order in which they were written. */
  add({ tag, bytes }: Pick<Letter, 'tag' | 'bytes'>): void {
    if (tag === entryTag) {
      const [step, batch] = new Int32Array(bytes.slice().buffer) as unknown as [number, number]
      const size = this.#memory.length / this.#room
      const start = size * (this.#begun++ % this.#room)
      this.#entries = this.#entries.filter(({ values }) => values.byteOffset !== this.#memory.byteOffset + start)
      this.#coming = { step, batch, values: this.#memory.subarray(start, start + size), filled: 0, uses: 0 }
      return
    }
    const coming = this.#coming as Coming
    coming.values.set(bytes, coming.filled)
    coming.filled += bytes.length
    if (coming.filled < coming.values.length) return
    this.#entries.push(coming)
    this.step = coming.step
  }

  /** The entry that was used least, the newest of those; undefined where all have been used as often as they may be. */
  next(): Entry | undefined {
    const chosen = this.#entries.reduce<Entry | undefined>((best, each) => (best && each.uses > best.uses ? best : each), undefined)
    if (chosen === undefined || chosen.uses >= this.#mostUses) return undefined
    chosen.uses++
    return chosen
  }
}

/** What a rank writes and reads: see `instructions/replays.ts`. */
export interface LetterMemory {
  /** Where letters lie until they are read. */
  readonly outbox: U8
  /** The entries that it has of another rank. */
  readonly room: U8
}

/** Entries that may lie unread, as long as they are small: who writes must not wait for who reads now and then. */
const unread = { entries: 64, bytes: 2 ** 26, least: 4 } as const

/** For every rank of a Program in which some write. */
export function letterMemory(program: Program, rank: number, rows: number, allocate: Allocate): LetterMemory | undefined {
  if (![...instructionsOf(program)].some((each) => each.do === 'write')) return undefined
  const sizes = valueSizes(program, rank, rows)
  const bytesOf = (names: readonly string[]): number =>
    names.reduce((sum, name) => {
      const [dtype, length] = sizes.get(name) ?? ['float32', 0]
      return sum + bytesPerElement(dtype) * length
    }, 0)
  let [written, room] = [0, 0]
  for (const each of instructionsOf(program, rank)) {
    if (each.do === 'write') written = Math.max(written, bytesOf(each.values) + 1024)
    if (each.do === 'batch' && each.replays) room = Math.max(room, each.replays.entries * bytesOf(each.replays.values))
  }
  const outbox = Math.max(unread.least * written, Math.min(unread.entries * written, unread.bytes), 1024)
  return { outbox: allocate('uint8', outbox, 'outbox'), room: allocate('uint8', room, 'replays') }
}
