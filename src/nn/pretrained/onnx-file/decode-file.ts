/**
 * Decodes an ONNX file without holding it in memory. The bytes of each stored tensor are read straight into a separate buffer, which
 * then becomes the array of a parameter. For a large model, these buffers are on the disk.
 */
import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { DataError } from '../../../base/errors.ts'
import { requireIntactOnnx } from '../../../base/files/onnx-checksum.ts'
import { onnx } from '../../../base/files/onnx-proto.ts'
import { type ByteRange, splitFields } from '../../../base/files/protobuf-fields.ts'
import { keepNotes } from '../../onnx/notes.ts'
import type { ReadExternal } from '../../onnx/options.ts'
import { type ModelProto, notOnnx } from '../../onnx/proto.ts'
import { DiskArrays } from '../../../data/disk/disk-arrays.ts'

/** The numbers of the protobuf fields that lead to the weights: `ModelProto.graph`, `GraphProto.initializer` and `TensorProto.raw_data`. */
const [graphField, initializerField, rawDataField] = [7, 5, 9]

/** A file that is read in ranges. */
export class RangeFile implements Disposable {
  readonly size: number
  readonly #file: number

  constructor(path: string) {
    this.#file = openSync(path, 'r')
    this.size = fstatSync(this.#file).size
  }

  /** Reads a range into a new buffer. @throws {RangeError} if the file ends before */
  read([start, end]: ByteRange, disk?: DiskArrays): Uint8Array {
    if (disk) return new Uint8Array(disk.filled(end - start, (at, piece) => this.copy(start + at, piece)))
    const bytes = new Uint8Array(end - start)
    this.copy(start, bytes)
    return bytes
  }

  /** Like {@link read}, into an existing buffer. */
  copy(start: number, bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const count = readSync(this.#file, bytes, at, Math.min(bytes.length - at, 2 ** 30), start + at)
      if (count === 0) throw new RangeError('the file ends early')
      at += count
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.#file)
  }
}

/**
 * @param part - `'head'` skips the graph and the checksum
 * @throws {DataError} DATA if the file is not an ONNX file; the error of the operating system if it cannot be read
 */
export function decodeFile(path: string, part: 'head' | 'all' = 'all'): ModelProto {
  using file = new RangeFile(path)
  const model = decodeMessage(file, part)
  if (part === 'head') return model
  using external = model.producerName === 'tutti' ? openExternal(path, model) : undefined
  requireIntactOnnx(file, external)
  return model
}

/** tutti writes at most one external data file, beside the model. If it is missing, the import reports that later. */
function openExternal(path: string, { graph }: ModelProto): RangeFile | undefined {
  const location = graph?.initializer?.flatMap(({ externalData }) => externalData ?? []).find(({ key }) => key === 'location')?.value
  const beside = location && join(dirname(path), basename(location))
  return beside && existsSync(beside) ? new RangeFile(beside) : undefined
}

function decodeMessage(file: RangeFile, part: 'head' | 'all'): ModelProto {
  try {
    const { chosen, rest } = split(file, [0, file.size], graphField)
    const model = onnx.ModelProto.decode(rest)
    const graph = chosen.at(-1)
    if (graph !== undefined && part === 'all') model.graph = decodeGraph(file, graph)
    return model
  } catch (cause) {
    throw cause instanceof Error && 'syscall' in cause ? cause : notOnnx(file.size, cause)
  }
}

function decodeGraph(file: RangeFile, range: ByteRange): InstanceType<typeof onnx.GraphProto> {
  const { chosen: tensors, rest } = split(file, range, initializerField)
  const graph = onnx.GraphProto.decode(rest)
  keepNotes(graph, rest)
  const disk = DiskArrays.forModel(file.size)
  graph.initializer = tensors.map((own) => {
    const { chosen, rest: description } = split(file, own, rawDataField)
    const tensor = onnx.TensorProto.decode(description)
    const raw = chosen.at(-1)
    if (raw !== undefined) tensor.rawData = file.read(raw, disk)
    return tensor
  })
  return graph
}

/** The heads of fields are read in blocks of this size, because most fields are short. */
const blockBytes = 4096

/** Splits a message into the ranges of one field's contents, and the bytes of all other fields. */
function split(file: RangeFile, [start, end]: ByteRange, field: number): { readonly chosen: ByteRange[]; readonly rest: Uint8Array } {
  let blockStart = start
  let block: Uint8Array = new Uint8Array(0)
  const byteAt = (at: number): number => {
    if (at >= blockStart + block.length) [blockStart, block] = [at, file.read([at, Math.min(at + blockBytes, end)])]
    return block[at - blockStart]!
  }
  const [chosen, others] = splitFields(byteAt, [start, end], field)
  return { chosen, rest: Buffer.concat(others.map((range) => file.read(range))) }
}

/**
 * Returns a reader for byte ranges of files in or below the folder of a model. Large models store their weights in such files.
 * @throws {DataError} if a file is outside the folder, missing or too short
 */
export function readBeside(model: string): ReadExternal {
  const folder = dirname(model)
  let disk: DiskArrays | undefined
  let readBytes = 0
  return (location, offset, length) => {
    const path = join(folder, location)
    const inside = relative(folder, path)
    if (inside === '' || inside.startsWith('..')) {
      throw new DataError(`model: weights outside of the folder are not read — expected a file in ${folder}, got ${location}`, { path })
    }
    try {
      using file = new RangeFile(path)
      const end = length === undefined ? file.size : offset + length
      // Some exporters write one file for each tensor.
      readBytes += end - offset
      disk ??= DiskArrays.forModel(Math.max(file.size, readBytes))
      if (end <= file.size && offset >= 0) return file.read([offset, end], disk)
      throw new DataError(`model: ${path} is too short — expected ${end} bytes, got ${file.size}`, { path })
    } catch (cause) {
      if (cause instanceof DataError) throw cause
      throw new DataError(`model: cannot read ${path} — expected the weights of the model`, { path }, cause)
    }
  }
}
