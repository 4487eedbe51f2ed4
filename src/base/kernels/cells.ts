/** Parses delimited text into cells. This is the typed wrapper of assembly/cells.ts, with its own segment. */
import { mostRowBytes } from '../files/limits.ts'
import { Segment } from '../memory/segment.ts'
import { CellBlock } from './cell-block.ts'
import { kernelsIn, ReservedMemory } from './kernel-memory.ts'
import { KernelThread } from './kernel-thread.ts'
import { ParserInput } from './parser-input.ts'
import { textFields } from './text-pool.ts'

/** The syntax of delimited text. All characters are ASCII. */
export interface CellSyntax {
  /** `' '` means any run of spaces and tabs. */
  readonly delimiter: string
  /** LF, or CR alone. */
  readonly newline: string
  /** The character that may enclose a text (default: `"`). */
  readonly quote?: string
  /** The decimal separator. */
  readonly point: string
}

/** How to read a column: as numbers if possible, always as text, or not at all. */
export const cellKinds = { number: 0, text: 1, unwanted: 2 } as const

/** Why a pass ended: all complete records are read, the block is full, a quoted text does not end, there is no room, or a record is too long. */
export type PassEnd = 'needs-bytes' | 'full' | 'open-quote' | 'no-room' | 'long-record'
const passEnds: readonly PassEnd[] = ['needs-bytes', 'full', 'open-quote', 'no-room']

/** Fields of `Pass` in assembly/cell-pass.ts, in their order. */
const fieldNames = [
  ...textFields,
  ...(['at', 'end', 'isLast', 'delimiter', 'newline', 'quote', 'point', 'powers', 'kinds', 'numKinds'] as const),
  ...(['cells', 'numCells', 'enoughCells', 'maxCells', 'records', 'numRecords', 'maxRecords', 'line', 'fullRecords'] as const),
]
const field = Object.fromEntries(fieldNames.map((name, i) => [name, i])) as Record<(typeof fieldNames)[number], number>

/** Cells per block: few enough for the processor's cache, or, with a second thread, enough to be worth a handover. */
const [blockCells, sharedCells] = [2 ** 15, 2 ** 19]
const blockRecords = 2 ** 16

/** The output buffers of one pass. */
interface Frame {
  readonly block: CellBlock
  /** For each record: its last cell + 1, and the line in which it starts. */
  readonly records: Uint32Array
}

/**
 * Splits bytes into cells. A number is stored as itself. Any other cell is a NaN whose low word is the id of its text, or 0 if it is empty.
 * Each distinct text is stored once.
 */
export class CellParser implements Disposable {
  readonly #pass: Uint32Array
  /** The output of the last pass. Meanwhile, the next pass may fill `#spare`. */
  #frame: Frame
  #spare: Frame
  #numRecords = 0
  #line = 1
  readonly #thread: KernelThread | undefined
  #reserved: ReservedMemory | undefined
  /** Whether the second thread is filling `#spare`. */
  #isAhead = false
  readonly #input: ParserInput
  #newline = 0
  readonly #entries: Uint32Array
  readonly #table: Uint32Array
  readonly #memory: Buffer
  readonly #kinds: Uint8Array
  readonly #run: () => PassEnd
  /** Where the last pass began. */
  #start = 0
  #wantedBytes = 0

  /** Starts the second thread for a parser. The caller closes it. */
  static startThread(): KernelThread {
    return new KernelThread(undefined, 'readCells')
  }

  /**
   * @param contentBytes - Maximum size of the input. This only reserves address space.
   * @param kinds - {@link cellKinds} for each column. Further columns are text.
   * @param fullRecords - Empty records are skipped until this many records have been read (default: always).
   * @param thread - Parses the next block while the caller reads the current one. With a thread, the parser must be closed.
   * @param isBrief - Whether the parser reads only the head or one split of a file.
   */
  constructor(
    contentBytes: number,
    syntax: CellSyntax,
    kinds: Uint8Array,
    fullRecords = 2 ** 32 - 1,
    thread?: KernelThread,
    isBrief = kinds.length === 0,
  ) {
    const content = Math.ceil(Math.min(contentBytes, 2 ** 30)) + 2 ** 10
    // Apart from the first 2¹⁶, distinct texts take at least four bytes each, including the delimiter.
    const numTexts = 2 ** Math.ceil(Math.log2(Math.min(content, 2 ** 16) + Math.min(content / 4, 2 ** 25)))
    const constants = powersOfTen()
    const sizes = {
      pass: fieldNames.length * 4,
      powers: constants.byteLength,
      kinds: kinds.length + 1,
      input: content + Math.min(content, 2 ** 20),
      stages: thread ? ParserInput.stagesBytes : 0,
      texts: Math.min(2 * content + Math.min(8 * content, 2 ** 19), 1.25 * 2 ** 30),
      entries: 12 * numTexts,
      table: 8 * numTexts,
    }
    // Leave room for one more record, which may have more columns than `kinds`.
    const numCells = Math.min(content, sharedCells) + Math.min(content, kinds.length > 0 ? 8 * kinds.length + 2 ** 12 : 2 ** 24)
    const numRecords = Math.min(content, blockRecords)
    const frameBytes = CellBlock.sizeBytes(numCells, kinds.length, numRecords, numTexts) + 8 * numRecords + 64
    const sizeBytes = Object.values(sizes).reduce((sum, bytes) => sum + bytes + 64, (thread ? 2 : 1) * frameBytes)
    // A large segment would start a garbage collection, which would take much of the time of a brief parser.
    this.#reserved = thread || (isBrief && sizeBytes > 2 ** 23) ? new ReservedMemory(sizeBytes) : undefined
    const segment = this.#reserved ?? Segment.create(sizeBytes, 'text')
    const frame = (): Frame => {
      const records = segment.allocate('uint8', 8 * numRecords, 'records')
      return {
        block: new CellBlock(segment, numCells, kinds.length, numRecords, 1, numTexts),
        records: new Uint32Array(records.buffer, records.byteOffset, 2 * numRecords),
      }
    }
    this.#frame = frame()
    this.#spare = thread ? frame() : this.#frame
    const at = Object.fromEntries(
      Object.entries(sizes).map(([name, bytes]) => [name, segment.allocate('uint8', bytes, name).byteOffset]),
    ) as typeof sizes
    const { buffer } = segment
    this.#input = new ParserInput(new Uint8Array(buffer, at.input, sizes.input), new Uint8Array(buffer, at.stages, sizes.stages))
    this.#entries = new Uint32Array(buffer, at.entries, sizes.entries / 4)
    this.#memory = Buffer.from(buffer)
    new Uint8Array(buffer, at.powers, constants.byteLength).set(new Uint8Array(constants.buffer))
    this.#kinds = new Uint8Array(buffer, at.kinds, kinds.length)
    this.#kinds.set(kinds)
    new Uint8Array(buffer, at.kinds + kinds.length, 1)[0] = cellKinds.text
    this.#pass = new Uint32Array(buffer, at.pass, fieldNames.length)
    const start: Partial<Record<keyof typeof field, number>> = {
      powers: at.powers,
      kinds: at.kinds,
      numKinds: kinds.length,
      maxCells: numCells,
      maxRecords: numRecords,
      fullRecords,
      texts: at.texts,
      maxTextBytes: sizes.texts,
      entries: at.entries,
      maxEntries: numTexts,
      table: at.table,
      mask: 511,
    }
    this.#table = new Uint32Array(buffer, at.table, sizes.table / 4)
    for (const [name, value] of Object.entries(start)) this.#pass[field[name as keyof typeof field]] = value
    const { readCells } = kernelsIn(segment)
    this.#run = () => passEnds[readCells(at.pass)]
    this.#thread = thread
    thread?.attach(segment.memory)
    this.restart(syntax)
  }

  /** Resets the parser for a new text, which may have a different syntax. */
  restart({ delimiter, newline, quote = '"', point }: CellSyntax, line = 1): void {
    const pass = this.#pass
    this.#newline = newline.charCodeAt(0)
    this.forgetTexts()
    pass[field.at] = pass[field.end] = 0
    pass[field.delimiter] = delimiter.charCodeAt(0)
    pass[field.newline] = this.#newline
    pass[field.quote] = quote.charCodeAt(0)
    pass[field.point] = point.charCodeAt(0)
    pass[field.line] = this.#line = line
    this.#wantedBytes = 0
  }

  /** Frees the texts, and numbers the next ones from 1 again. The second thread must not be parsing. */
  forgetTexts(): void {
    const pass = this.#pass
    this.#table.fill(0, 0, pass[field.mask] + 1)
    pass[field.numEntries] = pass[field.textBytes] = 0
  }

  /** Cells of the current block, record after record. */
  get block(): CellBlock {
    return this.#frame.block
  }

  /** For each record of the block: its last cell + 1, and the line in which it starts. */
  get records(): Uint32Array {
    return this.#frame.records
  }

  /** The number of records in the block. */
  get numRecords(): number {
    return this.#numRecords
  }

  /** The line in which the first record after the block starts. */
  get line(): number {
    return this.#line
  }

  /** Waits for the second thread, and releases the memory that it shares. The blocks and texts are invalid afterwards. */
  close(): void {
    if (this.#isAhead) this.#thread!.end()
    this.#isAhead = false
    this.#reserved?.release()
    this.#reserved = undefined
  }

  [Symbol.dispose](): void {
    this.close()
  }

  /** The bytes of a text, without a copy. The ids of texts start at 1. */
  text(number: number): Uint8Array {
    return new Uint8Array(this.#entries.buffer, this.#entries[number * 3], this.#entries[number * 3 + 1])
  }

  /** Changes how a column is read from now on. A block that is being filled may contain both kinds. */
  setKind(column: number, kind: number): void {
    this.#kinds[column] = kind
  }

  /** A text decoded as Latin-1, which is correct if it is ASCII. */
  letters(number: number): string {
    const at = this.#entries[number * 3]
    return this.#memory.toString('latin1', at, at + this.#entries[number * 3 + 1])
  }

  /** Whether the second thread is parsing. Then {@link stage} saves time. */
  get isAhead(): boolean {
    return this.#isAhead
  }

  /** Copies the bytes of the next `push` now, so that the second thread need not wait for that. */
  stage(bytes: Uint8Array): void {
    this.#input.stage(bytes)
  }

  /**
   * Adds input after `next` has returned 'needs-bytes'. Returns false if it does not fit.
   * @param isLast - Whether this is the end of the input
   */
  push(bytes: Uint8Array, isLast: boolean): boolean {
    const pass = this.#pass
    const joined = this.#input.join({ at: pass[field.at], end: pass[field.end] }, bytes, this.#newline)
    if (!joined) return false
    pass[field.at] = joined.at
    pass[field.end] = joined.end
    pass[field.isLast] = isLast ? 1 : 0
    this.#goAhead()
    return true
  }

  /** Fills the next block. */
  next(): PassEnd {
    const pass = this.#pass
    this.#numRecords = 0
    if (!this.#isAhead && this.#isTooShort) return 'needs-bytes'
    let end: PassEnd
    if (this.#isAhead) {
      end = passEnds[this.#thread!.end()]
      ;[this.#frame, this.#spare] = [this.#spare, this.#frame]
      this.#isAhead = false
    } else {
      this.#begin(this.#frame, blockCells)
      end = this.#run()
    }
    this.#numRecords = pass[field.numRecords]
    this.#line = pass[field.line]
    const unread = pass[field.end] - pass[field.at]
    if (end === 'needs-bytes' && unread > mostRowBytes) return 'long-record'
    this.#wantedBytes = end === 'needs-bytes' && pass[field.at] === this.#start ? Math.min(2 * unread, mostRowBytes + 1) : 0
    if (end === 'full') this.#goAhead()
    return end
  }

  /** An incomplete record is parsed again only when the input has doubled, which keeps the total time linear in its length. */
  get #isTooShort(): boolean {
    const pass = this.#pass
    return pass[field.isLast] === 0 && pass[field.end] - pass[field.at] < this.#wantedBytes
  }

  #begin({ block, records }: Frame, enoughCells: number): void {
    const pass = this.#pass
    pass[field.cells] = block.cells.byteOffset
    pass[field.records] = records.byteOffset
    pass[field.enoughCells] = enoughCells
    pass[field.numCells] = 0
    pass[field.numRecords] = 0
    this.#start = pass[field.at]
  }

  #goAhead(): void {
    if (this.#isTooShort || !this.#thread?.isIdle) return
    this.#begin(this.#spare, sharedCells)
    this.#thread.begin([this.#pass.byteOffset])
    this.#isAhead = true
  }
}

let constants: Float64Array | undefined

/** The tables for assembly/decimal.ts: 10⁰ to 10²², then the top 128 bits of 5^q for q from −64 to 64, upper half first. */
function powersOfTen(): Float64Array {
  if (constants) return constants
  constants = new Float64Array(23 + 2 * 129)
  for (let i = 0; i <= 22; i++) constants[i] = Number(`1e${i}`)
  const halves = new BigUint64Array(constants.buffer, 23 * 8)
  const bits = (n: bigint): number => n.toString(2).length
  for (let q = -64; q <= 64; q++) {
    const power = 5n ** BigInt(Math.abs(q))
    // A reciprocal is rounded up.
    const exact = q < 0 ? (1n << BigInt(bits(power) + 127)) / power + 1n : power
    const shift = BigInt(128 - bits(exact))
    const top = shift < 0n ? exact >> -shift : exact << shift
    halves[2 * (q + 64)] = top >> 64n
    halves[2 * (q + 64) + 1] = top & 0xffff_ffff_ffff_ffffn
  }
  return constants
}
