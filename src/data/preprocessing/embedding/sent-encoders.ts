/** Gives workers on other hosts the files of the driver's text encoders, so that they need neither the hub nor the folder. */
import { cutRange } from '../../disk/lazy-tensor.ts'
import { ScratchFile } from '../../disk/scratch-file.ts'
import { bytesFromDriver, type DiskRef, fileRef, isOnThisHost } from '../../files/file-refs.ts'
import type { Origin } from '../../origin.ts'

/** The files from which an encoder was read. */
export interface EncoderFiles<File = string> {
  /** `hf:NAME@COMMIT`, or the absolute path of a folder on the driver. */
  readonly source: string
  readonly origin: Origin
  /** By their names within the model. */
  readonly files: ReadonlyMap<string, File>
}

/** By the names under which workers open them. */
export type SentEncoders = ReadonlyMap<string, EncoderFiles<DiskRef>>

/** The name of an encoder, and a function that loads it on the driver. */
export type NeededEncoder = readonly [name: string, load: () => EncoderFiles]

const messageBytes = 2 ** 23

const needed = new Set<readonly NeededEncoder[]>()

/** Until the result is disposed, runs on other hosts get these encoders. */
export function needEncoders(encoders: readonly NeededEncoder[]): Disposable {
  needed.add(encoders)
  return { [Symbol.dispose]: () => void needed.delete(encoders) }
}

/** Runs on the driver (default: for those of {@link needEncoders}). */
export function offerEncoders(encoders = [...needed].flat()): SentEncoders {
  const sent = new Map<string, EncoderFiles<DiskRef>>()
  for (const [name, load] of new Map(encoders)) {
    const { files, ...facts } = load()
    // ONNX finds external weights by their folder, which the copies do not have.
    if ([...files.keys()].some((file) => /\.onnx.data/.test(file))) continue
    sent.set(name, { ...facts, files: new Map(Array.from(files, ([file, path]) => [file, fileRef(path) as DiskRef])) })
  }
  return sent
}

/** `copies` keeps the scratch files open. */
const received = new Map<string, { readonly encoder: EncoderFiles; readonly copies: readonly ScratchFile[] }>()

export const receivedEncoder = (name: string): EncoderFiles | undefined => received.get(name)?.encoder

/** Fetches the files that this host lacks into scratch files, which disappear with the worker. Only Linux can open those by a path. */
export async function receiveEncoders(sent: SentEncoders): Promise<void> {
  if (process.platform !== 'linux') return
  received.clear()
  for (const [name, offered] of sent) {
    const files = new Map<string, string>()
    const copies: ScratchFile[] = []
    for (const [file, ref] of offered.files) {
      const copy = isOnThisHost(ref) ? undefined : await copyOf(ref)
      if (copy) copies.push(copy)
      files.set(file, copy ? `/proc/self/fd/${copy.ref.fd}` : ref.path)
    }
    for (const key of [name, offered.source]) received.set(key, { encoder: { ...offered, files }, copies })
  }
}

async function copyOf(ref: DiskRef): Promise<ScratchFile> {
  const copy = ScratchFile.create()
  for (const { start, end } of cutRange({ start: 0, end: ref.sizeBytes }, messageBytes)) copy.write(await bytesFromDriver(ref, start, end))
  return copy
}
