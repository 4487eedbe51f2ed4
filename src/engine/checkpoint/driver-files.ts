import { randomUUID } from 'node:crypto'
import { errorFromJSON } from '../../base/errors.ts'
import type { SeekingWriter } from '../../base/files/replace-file.ts'
import type { ByteSource } from '../../base/files/safetensors-header.ts'
import { chunkBytes, type FileReply, type FileRequest, identityOf } from './file-server.ts'
import { disk, type FolderFiles } from './folder-files.ts'

/** Sends a request, and returns a function that waits for the reply. On a control thread, that function returns a promise instead. */
export type AskDriver = (request: FileRequest) => () => unknown

/** Maximum number of chunks of one file that wait for their reply. This limits the memory of a transfer. */
const mostOpen = 8

/** The files on the driver's host, as a worker sees them. All methods but `offer` block, so they need a rank thread. */
export class DriverFiles implements FolderFiles {
  readonly #ask: AskDriver
  readonly #appends: (() => unknown)[] = []

  constructor(ask: AskDriver) {
    this.#ask = ask
  }

  list(dir: string): readonly string[] {
    return this.#call({ file: 'list', path: dir })
  }

  remove(path: string): void {
    // A new journal starts with a removal, and must not see the errors of the old one.
    discard(this.#appends)
    this.#call({ file: 'remove', path })
  }

  /** Does not wait for the driver, so a later call reports a failure. */
  append(path: string, all: Uint8Array): void {
    for (const bytes of chunksOf(all)) {
      this.#appends.push(this.#ask({ file: 'append', path, bytes }))
      drain(this.#appends, mostOpen)
    }
  }

  flush(): void {
    drain(this.#appends, 0)
  }

  create(path: string): SeekingWriter {
    const id = randomUUID()
    const open = [this.#ask({ file: 'create', path, id })]
    return writerOf(path, id, (request) => {
      open.push(this.#ask(request))
      if (request.file === 'close') discard(open)
      else drain(open, request.file === 'finish' ? 0 : mostOpen)
    })
  }

  /** Sends a file unless the driver has it. @param write - Writes and finishes the file, and yields after each chunk */
  async offer(path: string, write: (file: SeekingWriter) => Iterable<void>): Promise<void> {
    const id = randomUUID()
    if (!valueIn(await this.#ask({ file: 'offer', path, id })())) return
    const open: (() => unknown)[] = []
    using file = writerOf(path, id, (request) => open.push(this.#ask(request)))
    for (const _ of write(file)) while (open.length > mostOpen) valueIn(await open.shift()!())
    for (const reply of open) valueIn(await reply())
  }

  open(path: string): ByteSource {
    const id = randomUUID()
    const { size, identity } = this.#call<{ size: number; identity: string }>({ file: 'open', path, id })
    const close = (): void => this.#call({ file: 'close', path, id })
    const own = openIfSame(path, identity)
    if (own) {
      close()
      return own
    }
    const copy = (start: number, into: Uint8Array): void => {
      const open: (() => void)[] = []
      for (let at = 0; at < into.length; at += chunkBytes) {
        const reply = this.#ask({ file: 'read', path, id, at: start + at, length: into.length - at })
        open.push(() => into.set(valueIn(reply()), at))
        if (open.length > mostOpen) open.shift()!()
      }
      for (const receive of open) receive()
    }
    return { size, copy, close, checksum: (at, before) => this.#call({ file: 'checksum', path, id, at, before }) }
  }

  #call<Value>(request: FileRequest): Value {
    return valueIn(this.#ask(request)())
  }
}

/** On the driver's host or in a shared folder, reading needs no transfer. */
function openIfSame(path: string, identity: string): ByteSource | undefined {
  try {
    return identityOf(path) === identity ? disk.open(path) : undefined
  } catch {
    return undefined
  }
}

function writerOf(path: string, id: string, send: (request: FileRequest) => void): SeekingWriter {
  return {
    write(part) {
      for (const bytes of chunksOf(part)) send({ file: 'write', path, id, bytes })
    },
    overwrite: (part, at) => send({ file: 'overwrite', path, id, bytes: new Uint8Array(part), at }),
    finish: (isDurable = true) => send({ file: 'finish', path, id, isDurable }),
    [Symbol.dispose]: () => send({ file: 'close', path, id }),
  }
}

/** The chunks are copies, because posting a view would copy its whole buffer. */
function* chunksOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += chunkBytes) yield new Uint8Array(bytes.subarray(at, at + chunkBytes))
}

function drain(open: (() => unknown)[], keep: number): void {
  while (open.length > keep) valueIn(open.shift()!())
}

/** Waits for replies whose errors no longer matter. */
function discard(open: (() => unknown)[]): void {
  try {
    for (const reply of open.splice(0)) reply()
  } catch {
    // The driver is lost, which the next request reports.
  }
}

function valueIn<Value>(reply: unknown): Value {
  const { value, error } = reply as FileReply
  if (error) throw errorFromJSON(error)
  return value as Value
}
