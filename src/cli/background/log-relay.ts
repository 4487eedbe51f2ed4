import { objectIn } from '../../base/files/object-in.ts'
import type { DriverFolder } from '../../engine/records/driver-folder.ts'
import type { Output } from '../terminal/output.ts'
import { LogReader } from './log-reader.ts'

/** Prints the output of a command in the background as if it ran here. */
export class LogRelay {
  readonly #output: Output
  readonly #notes: LogReader
  readonly #results: LogReader
  /** The lines of the last JSON document. */
  #document: string[] | undefined

  constructor(folder: DriverFolder, output: Output) {
    this.#output = output
    this.#notes = new LogReader(folder, 'stderr')
    this.#results = new LogReader(folder, 'stdout')
  }

  async skipNotes(): Promise<void> {
    await this.#notes.read(() => {})
  }

  async showNotes(): Promise<void> {
    await this.#notes.read((text) => {
      for (const line of text.split('\n')) this.#output[line.startsWith('tutti: ') ? 'fail' : 'note'](line)
    })
  }

  async showAll(): Promise<void> {
    await this.showNotes()
    await this.#results.read((text) => {
      this.#output.print(text)
      for (const line of text.split('\n')) {
        if (line.startsWith('{')) this.#document = []
        this.#document?.push(line)
      }
    })
  }

  /** The result of a command with `--json`, after {@link showAll}. */
  get document(): object | undefined {
    return this.#document && objectIn(this.#document.join('\n'))
  }
}
