/**
 * The weights of a large model are not part of a job or of its results. They are in scratch files of the driver, in which each rank reads
 * and writes its own parts. In a run on one machine, a rank opens these files itself. Otherwise it asks the driver.
 */
import { closeSync, writeSync } from 'node:fs'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { collectGarbage } from '../../base/memory/collect-garbage.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { mappedForRun } from '../../data/disk/disk-arrays.ts'
import { openScratch, readScratch, type ScratchRef } from '../../data/disk/scratch-file.ts'
import type { BytesQuestion } from '../../data/splits/answer-worker.ts'
import { askBlocking } from '../../fabric/launchers/blocking-question.ts'
import { chunkBytes } from '../checkpoint/file-server.ts'
import type { WeightPlace } from '../job/job.ts'

/** Asks the driver to write trained values. */
export interface WeightsQuestion {
  readonly weights: readonly { readonly name: string; readonly at: number; readonly bytes: Uint8Array }[]
}

/** Maximum number of questions that wait for their answer. This limits the memory of a transfer. */
const mostOpen = 8

/** The scratch files of the driver, as one rank sees them. */
export class WeightFiles implements Disposable {
  readonly #descriptors = new Map<string, number | undefined>()
  readonly #open: (() => unknown)[] = []
  /** A part of the columns of a matrix has many short blocks, which are sent together. */
  readonly #unsent: WeightsQuestion['weights'][number][] = []
  #unsentBytes = 0
  #numAsked = 0
  readonly #isLocal: boolean

  constructor(isLocal: boolean) {
    this.#isLocal = isLocal
  }

  /** Fills `into` with the elements of a parameter from `first` on. */
  read({ file, at }: WeightPlace, first: number, into: Float32Array): void {
    const [fd, bytes, position] = [this.#descriptorOf(file), bytesOf(into), at + 4 * first]
    if (fd !== undefined) {
      readScratch({ ...file, fd }, bytes, position)
      return
    }
    for (let done = 0; done < bytes.length; done += chunkBytes) {
      const question = { name: file.name, start: position + done, end: position + Math.min(bytes.length, done + chunkBytes) }
      this.#ask(question, (answer) => bytes.set(answer as Uint8Array, done))
    }
    this.flush()
  }

  /** A whole parameter that the rank only reads. On the driver's host, it shares the memory of the file. */
  view(place: WeightPlace, length: number): F32 {
    const fd = this.#descriptorOf(place.file)
    const mapped = fd === undefined ? undefined : mappedForRun(fd, place.at, length)
    if (mapped) return mapped
    const values = new Float32Array(length)
    this.read(place, 0, values)
    return values
  }

  /** Writes elements of a parameter from `first` on. Call {@link flush} after the last ones. */
  write({ file, at }: WeightPlace, first: number, values: Float32Array): void {
    const [fd, bytes, position] = [this.#descriptorOf(file), bytesOf(values), at + 4 * first]
    for (let done = 0; done < bytes.length;) {
      const chunk = bytes.subarray(done, done + chunkBytes)
      done += fd === undefined ? this.#queue(file, position + done, chunk) : writeSync(fd, chunk, 0, chunk.length, position + done)
    }
  }

  /** Waits until the driver has answered everything. */
  flush(): void {
    this.#send()
    for (const receive of this.#open.splice(0)) receive()
  }

  [Symbol.dispose](): void {
    for (const fd of this.#descriptors.values()) if (fd !== undefined) closeSync(fd)
    this.#descriptors.clear()
  }

  #descriptorOf(file: ScratchRef): number | undefined {
    if (this.#isLocal && !this.#descriptors.has(file.name)) this.#descriptors.set(file.name, openScratch(file, 'r+'))
    return this.#descriptors.get(file.name)
  }

  /** @returns the number of bytes */
  #queue({ name }: ScratchRef, at: number, chunk: Uint8Array): number {
    // Posting a view would copy its whole buffer.
    this.#unsent.push({ name, at, bytes: new Uint8Array(chunk) })
    this.#unsentBytes += chunk.length
    if (this.#unsentBytes >= chunkBytes) this.#send()
    return chunk.length
  }

  #send(): void {
    if (this.#unsent.length > 0) this.#ask({ weights: this.#unsent.splice(0) }, () => {})
    this.#unsentBytes = 0
  }

  #ask(question: BytesQuestion | WeightsQuestion, use: (answer: unknown) => void): void {
    const answer = askBlocking(question)
    this.#open.push(() => use(answer()))
    if (this.#open.length > mostOpen) this.#open.shift()!()
    // Without this, V8 lets dozens of MiB of used chunks pile up.
    if (++this.#numAsked % (2 * mostOpen) === 0) collectGarbage('young')
  }
}
