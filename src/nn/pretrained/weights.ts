/** Reads the tensors of a pretrained model from its safetensors files. Pickles are never read, because they can run code. */
import { closeSync, openSync, readv } from 'node:fs'
import { promisify } from 'node:util'
import { faultText } from '../../base/text/fault-text.ts'
import { DataError } from '../../base/errors.ts'
import { elementCount, formatShape, sameShape } from '../graph/graph.ts'
import { kinds } from '../../base/option-checks.ts'
import { type ByteSource, fileSource, readHeader, type TensorPlace } from '../../base/files/safetensors-header.ts'
import { sixteenBitValues } from '../onnx/small-floats.ts'
import type { ModelFolder } from './hub/model-folder.ts'
import { readSettings } from './settings.ts'
import { DiskArrays } from '../../data/disk/disk-arrays.ts'
import { release } from '../../base/memory/mapped.ts'

const whole = 'use a complete copy of the model'
const recentTensors = 8

/** The tensors of a model, by name. Each one is returned as float32. */
export class Weights implements Disposable {
  readonly #model: string
  /** The open files, and their paths. */
  readonly #sources = new Map<ByteSource, string>()
  readonly #places = new Map<string, TensorPlace & { readonly source: ByteSource }>()
  /** The tensors that were read in the background, and the reads that have begun. */
  readonly #ahead = new Map<TensorPlace, SharedArrayBuffer>()
  readonly #reading: Promise<void>[] = []
  /** Present if the model is large. */
  #disk: DiskArrays | undefined
  /** The arrays on the disk that the caller may have touched. */
  readonly #lent: Float32Array[] = []

  private constructor(model: string) {
    this.#model = model
  }

  /** Opens `model.safetensors`, or all parts of a split model. Undefined if there is neither. @throws {DataError} for a damaged file */
  static async open(folder: ModelFolder): Promise<Weights | undefined> {
    const files = (await folder.file('model.safetensors')) === undefined ? await partsOf(folder) : ['model.safetensors']
    if (files === undefined) return undefined
    const weights = new Weights(folder.origin.name)
    try {
      for (const file of files) weights.#add(file, await folder.file(file))
      weights.#begin()
    } catch (error) {
      weights[Symbol.dispose]()
      throw error
    }
    return weights
  }

  #add(file: string, path: string | undefined): void {
    const fix = `${whole}; after git clone, run git lfs pull`
    const damaged = (what: string): DataError =>
      new DataError(faultText(`${this.#model}: cannot read ${file}`, 'tensors', `a fault: ${what}`, fix))
    if (path === undefined) throw damaged('the file is missing')
    try {
      const source = fileSource(path, damaged)
      this.#sources.set(source, path)
      for (const [name, place] of readHeader(source, damaged).places) this.#places.set(modernName(name), { ...place, source })
    } catch (error) {
      throw error instanceof DataError ? error : damaged((error as { code?: string }).code ?? String(error))
    }
  }

  #begin(): void {
    this.#disk = DiskArrays.forModel([...this.#places.values()].reduce((sum, { shape }) => sum + 4 * elementCount(shape), 0))
    // After a failure, `read` tries again and reports the fault.
    if (!this.#disk) for (const [source, path] of this.#sources) this.#reading.push(this.#readAhead(path, source).catch(() => undefined))
  }

  /** Reads the start of a file in one call, up to a gap or a 16-bit tensor, while the caller builds the tokenizer and the model. */
  async #readAhead(path: string, source: ByteSource): Promise<void> {
    const all = [...this.#places.values()].filter((place) => place.source === source).sort((a, b) => a.at - b.at)
    const end = all.findIndex(({ at, code }, i) => code.endsWith('16') || (i > 0 && at !== all[i - 1]!.at + all[i - 1]!.sizeBytes))
    const places = end < 0 ? all : all.slice(0, end)
    const [parts, start] = [places.map(({ sizeBytes }) => new Uint8Array(new SharedArrayBuffer(sizeBytes))), all[0]?.at ?? 0]
    const file = openSync(path, 'r')
    const { bytesRead } = await promisify(readv)(file, parts, start).finally(() => closeSync(file))
    for (const [i, place] of places.entries()) if (place.at + place.sizeBytes <= start + bytesRead) this.#ahead.set(place, parts[i]!.buffer)
  }

  /** Waits for the reads in the background. Until then, {@link read} reads the file itself. */
  async settle(): Promise<void> {
    await Promise.all(this.#reading)
  }

  /** The names of all tensors. */
  get names(): readonly string[] {
    return [...this.#places.keys()]
  }

  /** The shape of a tensor. Undefined if there is none with this name. */
  shapeOf(name: string): readonly number[] | undefined {
    return this.#places.get(name)?.shape
  }

  /** Returns `prefix` if any name begins with it, and otherwise ''. A model with a head keeps its body under a prefix, such as `bert.`. */
  prefix(prefix: string): string {
    return [...this.#places.keys()].some((name) => name.startsWith(prefix)) ? prefix : ''
  }

  /** @throws {DataError} if the tensor is missing or has another shape */
  require(name: string, shape: readonly number[]): void {
    const found = this.shapeOf(name)
    if (found === undefined || !sameShape(found, shape)) throw this.#misfit(name, formatShape(shape), found ? formatShape(found) : 'none')
  }

  #misfit(name: string, expected: string, got: string): DataError {
    return new DataError(faultText(`${this.#model}: the tensor ${name} does not fit config.json`, expected, got, whole))
  }

  /** @throws {DataError} as {@link require}, or if the tensor does not contain floating-point numbers */
  read(name: string, shape: readonly number[]): Float32Array {
    this.require(name, shape)
    const place = this.#places.get(name)!
    const { code, source, at, sizeBytes } = place
    if (code !== 'F32' && code !== 'F16' && code !== 'BF16') throw this.#misfit(name, 'the type F32, F16 or BF16', code)
    const expected = elementCount(shape) * (code === 'F32' ? 4 : 2)
    if (sizeBytes !== expected) throw this.#misfit(name, `${expected} bytes`, String(sizeBytes))
    const ahead = this.#ahead.get(place)
    this.#ahead.delete(place)
    if (ahead) return new Float32Array(ahead)
    const fill = (start: number, piece: Uint8Array): void => {
      if (code === 'F32') source.copy(at + start, piece)
      else {
        source.copy(at + start / 2, piece.subarray(piece.length / 2))
        widen(piece, sixteenBitValues(code === 'F16' ? 10 : 7))
      }
    }
    const floatBytes = 4 * elementCount(shape)
    // The threads of a run read shared memory in place.
    const values = new Float32Array(this.#disk?.filled(floatBytes, fill) ?? new SharedArrayBuffer(floatBytes))
    if (this.#disk) this.#lent.push(values)
    else fill(0, new Uint8Array(values.buffer))
    return values
  }

  /** Call it with each finished parameter. For a large model, it frees the memory of the parameter and of the tensors that were read for it. */
  keep(values: Float32Array): Float32Array {
    // Neighbouring parameters may come from one tensor, such as a query, a key and a value.
    for (const array of this.#lent.slice(-recentTensors)) release(array)
    return this.#disk?.keep(values) ?? values
  }

  [Symbol.dispose](): void {
    for (const source of this.#sources.keys()) source.close()
    this.#sources.clear()
  }
}

async function partsOf(folder: ModelFolder): Promise<readonly string[] | undefined> {
  const index = await readSettings(folder, 'model.safetensors.index.json')
  if (index === undefined) return undefined
  index.skip(['metadata'])
  const isPart = (file: unknown): boolean => typeof file === 'string' && /^\w[\w.-]*\.safetensors$/.test(file)
  const parts = {
    expected: 'the names of files in the same folder',
    fits: (map: unknown) => kinds.object.fits(map) && Object.values(map as object).every(isPart),
  }
  return [...new Set(Object.values(index.get<Readonly<Record<string, string>>>('weight_map', parts)))]
}

/** The first BERT files have TensorFlow's names for the gain and the bias of a norm. */
function modernName(name: string): string {
  return name.replace(/LayerNorm\.gamma$/, 'LayerNorm.weight').replace(/LayerNorm\.beta$/, 'LayerNorm.bias')
}

/** Turns the 16-bit numbers in the second half of the bytes into float32. Each is read before it is overwritten. */
function widen({ buffer, byteOffset, length }: Uint8Array, table: Float32Array): void {
  const values = new Float32Array(buffer, byteOffset, length / 4)
  const stored = new Uint16Array(buffer, byteOffset + length / 2, length / 4)
  for (let i = 0; i < stored.length; i++) values[i] = table[stored[i]!]!
}
