/** A hash table of distinct texts. */
@unmanaged
export class TextTable {
  texts: u32
  textBytes: u32
  maxTextBytes: u32
  /** For each text: address, length in bytes, hash. */
  entries: u32
  numEntries: u32
  maxEntries: u32
  table: u32
  /** The size of the hash table − 1. */
  mask: u32
}

/** The input and state of one pass, mirrored by CellParser in base/kernels/cells.ts. All fields are addresses, counts or bytes. */
@unmanaged
export class Pass extends TextTable {
  at: u32
  end: u32
  /** 1 if the input ends at `end`. */
  isLast: u32
  delimiter: u32
  newline: u32
  quote: u32
  point: u32
  powers: u32
  /** For each column: 0 parses numbers, 1 reads text, 2 skips the column. */
  kinds: u32
  numKinds: u32
  cells: u32
  numCells: u32
  /** No new record starts after this many cells. */
  enoughCells: u32
  maxCells: u32
  /** For each record: its last cell + 1, and the line in which it starts. */
  records: u32
  numRecords: u32
  maxRecords: u32
  line: u32
  /** Empty records are skipped until this many more records have been read; −1 skips them always. */
  fullRecords: u32
}

/** A cell that is not a number. Its low word is the id of its text. */
export const nanBits: u64 = 0x7ff8000000000000

/** The ids of a TextPool start here. Each of them belongs to one column. */
export const firstPooled: u32 = 1 << 29
