import { join } from 'node:path'
import { concatenate } from '../../base/memory/concatenate.ts'
import { sumOf } from '../../base/sums.ts'
import { notesName } from '../checkpoint/checkpoint.ts'
import { filesOf, type FolderFiles, readWhole, writeWhole } from '../checkpoint/folder-files.ts'

/** An entry of the journal, with the training time since the checkpoint. */
export interface Note {
  readonly bytes: Uint8Array
  readonly seconds: number
}

const headBytes = 12

/**
 * The journal of a checkpoint: `step-<n>.notes` belongs to the checkpoint of step n. Each note consists of its length, its time and its
 * bytes, so a truncated last note is detected and skipped.
 */
export class NoteFile {
  readonly #dir: string
  readonly #unread: Note[]
  #path: string
  /** A note could not be written. Replaying the notes after it would lead to a wrong state. */
  hasGap = false
  bytes = 0

  /** @param resume - The folder of the checkpoint that the run resumes from; new notes go to `dir` */
  constructor(dir: string, resume: string | undefined, step: number) {
    this.#dir = dir
    this.#path = pathOf(dir, step)
    const file = (resume === undefined ? undefined : readWhole(resume, notesName(step))) ?? Buffer.alloc(0)
    this.#unread = notesIn(file)
    this.bytes = sumOf(this.#unread.map(({ bytes }) => headBytes + bytes.length))
    if (this.bytes > 0) writeWhole(dir, notesName(step), file.subarray(0, this.bytes))
    else filesOf(this.#dir).remove(this.#path)
  }

  /** Whether {@link next} has more notes to return. */
  get hasUnread(): boolean {
    return this.#unread.length > 0
  }

  next(): Note | undefined {
    return this.#unread.shift()
  }

  /** @throws {StorageError} for the first note that cannot be written; the notes after it are left out until the next checkpoint */
  append({ bytes, seconds }: Note): void {
    if (this.hasGap) return
    const head = new DataView(new ArrayBuffer(headBytes))
    head.setUint32(0, bytes.length, true)
    head.setFloat64(4, seconds, true)
    const whole = concatenate(Uint8Array, [new Uint8Array(head.buffer), bytes])
    this.#write((files) => files.append(this.#path, whole))
    this.bytes += whole.length
  }

  /** Waits until the driver has all notes. @throws {StorageError} like {@link append} */
  flush(): void {
    if (!this.hasGap) this.#write((files) => files.flush?.())
  }

  #write(write: (files: FolderFiles) => void): void {
    try {
      write(filesOf(this.#dir))
    } catch (error) {
      this.hasGap = true
      throw error
    }
  }

  /** Starts the journal of `step`. The old one stays until the checkpoint of `step` is published. */
  begin(step: number): void {
    if (this.hasUnread) return
    this.hasGap = false
    this.#path = pathOf(this.#dir, step)
    filesOf(this.#dir).remove(this.#path)
    this.bytes = 0
  }

  /** The checkpoint of `step` was not published, so nothing would read its journal. */
  abandon(step: number): void {
    if (this.#path === pathOf(this.#dir, step)) this.hasGap = true
  }
}

function pathOf(dir: string, step: number): string {
  return join(dir, notesName(step))
}

/** The complete notes of a file. */
function notesIn(file: Buffer): Note[] {
  const notes: Note[] = []
  for (let at = 0; at + headBytes <= file.length;) {
    const end = at + headBytes + file.readUInt32LE(at)
    if (end > file.length) break
    // `Buffer.slice` does not copy, so this creates a plain array.
    notes.push({ seconds: file.readDoubleLE(at + 4), bytes: new Uint8Array(file.subarray(at + headBytes, end)) })
    at = end
  }
  return notes
}
