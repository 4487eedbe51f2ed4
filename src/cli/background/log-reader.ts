import { createReadStream, existsSync } from 'node:fs'
import { StringDecoder } from 'node:string_decoder'
import type { DriverFolder, LogName } from '../../engine/records/driver-folder.ts'

/** Reads what the latest command in a folder has added to one of its logs. A command in a terminal has none. */
export class LogReader {
  readonly #path: string
  readonly #decoder = new StringDecoder()
  #start: number | undefined
  #rest = ''

  constructor(folder: DriverFolder, name: LogName) {
    this.#path = folder.logOf(name)
    this.#start = folder.read('logs')?.[name]
  }

  /** Passes on the complete lines since the last call, several at a time. */
  async read(onLines: (text: string) => void): Promise<void> {
    if (this.#start === undefined || !existsSync(this.#path)) return
    for await (const bytes of createReadStream(this.#path, { start: this.#start }) as AsyncIterable<Buffer>) {
      this.#start += bytes.length
      const text = this.#rest + this.#decoder.write(bytes)
      const end = text.lastIndexOf('\n')
      this.#rest = text.slice(end + 1)
      if (end >= 0) onLines(text.slice(0, end))
    }
  }
}
