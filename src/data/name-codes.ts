import { GrowableArray } from './growable-array.ts'

/** The distinct names of a list, and the position of each element among them. */
export interface CodedNames {
  readonly values: readonly string[]
  readonly codes: Int32Array
}

/** Numbers names in the order of their first appearance. */
export class NameCodes {
  readonly #known = new Map<string, number>()
  readonly #codes = new GrowableArray('int32')

  get length(): number {
    return this.#codes.length
  }

  add(name: string): void {
    let code = this.#known.get(name)
    if (code === undefined) {
      code = this.#known.size
      // V8 keeps a whole block of the file alive for a slice of it, so the name is copied.
      this.#known.set(Buffer.from(name, 'utf16le').toString('utf16le'), code)
    }
    this.#codes.push(code)
  }

  finish(): CodedNames {
    return { values: [...this.#known.keys()], codes: this.#codes.toArray() }
  }
}
