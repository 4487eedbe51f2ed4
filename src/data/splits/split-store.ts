import { DataError, MemoryError } from '../../base/errors.ts'
import { checksumOf } from '../../base/files/checksum.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { storedValues } from '../disk/blocks.ts'
import { freeScratchBytes, ScratchFile } from '../disk/scratch-file.ts'
import { filedReader, fileTensor, type SplitReader } from './filed-rows.ts'
import type { Batch, FiledSplit, KeptSplit, Part, SplitTensors } from './kept-split.ts'
import { tensorReader } from './plain-rows.ts'
import { startTask } from './start-task.ts'

/** A file stops growing when it exceeds the free space by this factor. Computed rows leave more, because they cost less to make again. */
const mostShare = { read: 8, computed: 1 / 2 } as const

/** The files and splits that a thread has of one batch. */
class Shelf {
  own: ScratchFile | undefined
  isFull = false
  /** The files of all workers by name. A file that is out of reach is undefined. */
  readonly files = new Map<string, ScratchFile | undefined>()
  readonly filed = new Map<number, FiledSplit>()
  /** The splits that are in memory, because the disk had no room. */
  readonly held = new Map<number, SplitTensors>()
  readonly textLists: (readonly string[])[] = []
  read: ReturnType<typeof startTask> | undefined
}

/** The kept splits that one thread can read: its own, and those of other workers on its host. */
export class SplitStore {
  readonly #shelves = new Map<string, Shelf>()
  readonly #readAgain: KeptSplit[] = []

  /** Writes a split to this thread's file. Undefined if the disk has too little room. */
  keep(batch: Batch, index: number, { features, target, texts }: SplitTensors): FiledSplit | undefined {
    const shelf = this.#shelf(batch)
    const before = shelf.own?.sizeBytes ?? 0
    if (shelf.isFull || before > mostShare[batch.lineage ? 'read' : 'computed'] * freeScratchBytes()) return undefined
    try {
      shelf.own ??= ScratchFile.create()
      const file = shelf.own
      shelf.files.set(file.ref.name, file)
      shelf.filed.set(index, {
        file: file.ref,
        features: fileTensor(file, features),
        target: target && fileTensor(file, target),
        texts: texts && fileTensor(file, texts),
      })
    } catch (error) {
      if (!(error instanceof MemoryError)) throw error
      shelf.own?.truncate(before)
      shelf.isFull = true
    }
    return shelf.filed.get(index)
  }

  /** Keeps a split in memory. */
  hold(batch: Batch, index: number, tensors: SplitTensors): void {
    this.#shelf(batch).held.set(index, tensors)
  }

  /** The open file of a split, if it is on this host. */
  locate({ batch, index, place }: KeptSplit): { readonly file: ScratchFile; readonly filed: FiledSplit } | undefined {
    const shelf = this.#shelf(batch)
    const filed = shelf.filed.get(index) ?? place.filed
    if (filed && !shelf.files.has(filed.file.name)) shelf.files.set(filed.file.name, ScratchFile.open(filed.file))
    const file = filed && shelf.files.get(filed.file.name)
    return file && { file, filed }
  }

  /** Undefined if the split is out of reach. */
  reader(split: KeptSplit, part: Part): SplitReader | undefined {
    const [found, held] = [this.locate(split), this.#shelf(split.batch).held.get(split.index)]
    return found ? filedReader(found.file, found.filed[part]!) : held && tensorReader(held[part]!)
  }

  /** Makes a split from its lineage, and keeps it. @throws {DataError} if its source has changed */
  async readAgain(split: KeptSplit, part: Part): Promise<SplitReader> {
    const [{ batch, index }, { task, input, name }] = [split, split.batch.lineage!]
    const shelf = this.#shelf(batch)
    shelf.read ??= startTask(task, input)
    const tensors = (await (await shelf.read)(split.item)) as SplitTensors
    if (tensors.features.shape[0] !== split.rows || checksumOfSplit(tensors) !== split.checksum) {
      const fix = 'start again when nothing writes to it'
      throw new DataError(faultText(`data: ${name} has changed`, 'the same rows during the whole job', 'other rows', fix))
    }
    if (!this.keep(batch, index, tensors)) this.hold(batch, index, tensors)
    this.#readAgain.push(split)
    return this.reader(split, part)!
  }

  /** Returns the splits that were read again since the last call, and releases those of them that are in memory. */
  takeReadAgain(): readonly KeptSplit[] {
    for (const { batch, index } of this.#readAgain) this.#shelves.get(batch.id)?.held.delete(index)
    return this.#readAgain.splice(0)
  }

  /** The long lists of categories that this thread has fetched for a batch. The caller adds to them. */
  textLists(batch: string): (readonly string[])[] {
    return this.#shelf({ id: batch }).textLists
  }

  free(batch: string): void {
    for (const file of this.#shelves.get(batch)?.files.values() ?? []) file?.closeInBackground()
    this.#shelves.delete(batch)
  }

  freeAll(): void {
    for (const batch of this.#shelves.keys()) this.free(batch)
  }

  #shelf({ id }: Batch): Shelf {
    if (!this.#shelves.has(id)) this.#shelves.set(id, new Shelf())
    return this.#shelves.get(id)!
  }
}

export function checksumOfSplit({ features, target, texts }: SplitTensors): number {
  let checksum = 0
  for (const tensor of [features, target, texts].filter((each) => each !== undefined))
    for (const values of storedValues(tensor)) checksum = checksumOf([bytesOf(values)], checksum)
  return checksum
}
