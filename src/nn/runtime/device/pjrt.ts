/**
 * Calls an XLA plugin through the PJRT C interface. Every function takes one struct of 8-byte fields, which begins with its size and a
 * pointer to extensions, and writes its results into that struct.
 * @see OpenXLA, pjrt_c_api.h
 */
import { BackendError, messageOf } from '../../../base/errors.ts'
import { keepLoaded } from '../../../base/memory/keep-loaded.ts'
import { koffi, requireKoffi } from '../../../base/memory/koffi.ts'
import { tellNativeCode } from '../../../base/memory/native-environment.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { upTo } from '../../../base/up-to.ts'
import { deviceFault } from './device-fault.ts'
import { installPlugin, loadNvidiaLibraries, namedPluginFix } from './find-plugin.ts'

/** The position of each function in the table of the plugin. */
const entries = {
  destroyError: 0,
  errorMessage: 1,
  errorCode: 2,
  initialise: 3,
  attributes: 4,
  destroyEvent: 5,
  isEventReady: 6,
  awaitEvent: 8,
  createClient: 10,
  devices: 16,
  compile: 20,
  upload: 22,
  deviceId: 23,
  deviceAttributes: 25,
  deviceKind: 26,
  describeDevice: 29,
  hardwareId: 31,
  memoryStats: 34,
  destroyExecutable: 40,
  serialise: 49,
  unload: 50,
  executableOf: 51,
  execute: 55,
  load: 56,
  destroyBuffer: 58,
  download: 70,
  readyEvent: 72,
  addressOf: 76,
  createTopology: 82,
  compileAhead: 89,
  view: 93,
  plannedMemory: 96,
} as const

/** The functions of the extension for streams, which only the plugins of GPUs have. */
const streamExtension = { type: 3, entries: ['readyStream', 'waitOnStream'] } as const

type Entry = keyof typeof entries | (typeof streamExtension.entries)[number]

/** The table begins with its size, its extensions, and a struct of three words that ends with the version. */
const headWords = 5
/** The oldest minor version of interface 0 that has all these functions. Only a new major version may change a struct. */
const oldestVersion = 81
/** Later versions add fields at the end of a struct, for which 0 is the default. */
const spareWords = 12
const outOfMemory = 8
/** The words for the struct of one call and its lists. */
const scratchWords = 1024

/** A number, or memory whose address is stored. A short list becomes an array of words. */
export type Field = number | bigint | ArrayBufferView | readonly Field[]

export const struct = (...fields: readonly Field[]): Field[] => [
  8 * (2 + fields.length + spareWords),
  0,
  ...fields,
  ...new Array<number>(spareWords).fill(0),
]

/** The address and the length of a text. */
export const text = (value: string): Field[] => [Buffer.from(`${value}\0`), Buffer.byteLength(value)]

export const textAt = (address: bigint, length: bigint): string => Buffer.from(koffi.view(address, Number(length))).toString()
export const wordsAt = (address: bigint, count: number): bigint[] => [...new BigUint64Array(koffi.view(address, 8 * count))]

export type OptionValue = string | number | boolean | readonly number[] | { readonly float: number }

/** The number of words in one named value. They form an array, so they have no spare words. */
const valueWords = 7

/** The address and the number of some named values. */
export function options(values: Readonly<Record<string, OptionValue>>): Field[] {
  const typed = (value: OptionValue): Field[] => {
    if (typeof value === 'string') return [0, ...text(value)]
    if (typeof value !== 'object') return [typeof value === 'number' ? 1 : 4, Number(value), 1]
    return 'float' in value ? [3, new Uint32Array(Float32Array.of(value.float).buffer)[0], 1] : [2, value, value.length]
  }
  const list = Object.entries(values).map(([name, value]) => [8 * valueWords, 0, ...text(name), ...typed(value)])
  return [list.flat(), list.length]
}

/** Reads named values: for each name, the word of its value and its length. */
export function namedValues(list: bigint, count: bigint): Map<string, readonly [bigint, bigint]> {
  const words = count === 0n ? [] : wordsAt(list, valueWords * Number(count))
  const values = upTo(Number(count)).map((at) => words.slice(valueWords * at + 2, valueWords * (at + 1)))
  return new Map(values.map(([name, length, , value, size]) => [textAt(name, length), [value, size]]))
}

export class Plugin {
  readonly file: string
  /** The version of the interface, such as `0.122`. */
  readonly version: string
  /** Whether it is NVIDIA's plugin. Otherwise it computes on the CPU. */
  readonly isCuda: boolean
  /** Whether other code on a device can wait for its arrays, and they for that code. */
  readonly hasStreams: boolean
  readonly #scratch = new BigUint64Array(scratchWords)
  readonly #results = this.#scratch.subarray(2)
  readonly #scratchAddress: bigint
  readonly #functions: Readonly<Record<Entry, (fields: bigint) => bigint | null>>

  /** @throws {BackendError} BACKEND if the file is no plugin, or has an unknown version */
  constructor(file: string) {
    const table = tableOf(file)
    const [major, minor] = new Int32Array(BigUint64Array.from(wordsAt(table, headWords).slice(-1)).buffer)
    this.#scratchAddress = koffi.address(this.#scratch)
    this.file = file
    this.version = `${major}.${minor}`
    if (major !== 0 || minor < oldestVersion) {
      const expected = `version 0.${oldestVersion} or a later 0.x`
      throw new BackendError(faultText(`gpu: ${file} has an unknown interface`, expected, this.version, installPlugin))
    }
    const addresses = wordsAt(table, headWords + Math.max(...Object.values(entries)) + 1).slice(headWords)
    const signature = koffi.proto('void *(void *fields)')
    const ofStreams = streamFunctions(table)
    const all = [...Object.entries(entries).map(([name, at]) => [name, addresses[at]] as const), ...ofStreams]
    this.#functions = Object.fromEntries(all.map(([name, address]) => [name, koffi.decode(address, signature)])) as never
    this.hasStreams = ofStreams.length > 0
    this.call('initialise')
    const [list, count] = this.call('attributes', 0, 0)
    this.isCuda = namedValues(list, count).has('cuda_version')
  }

  /**
   * @returns the fields after the call. The next call overwrites them
   * @throws {MemoryError} if the device is full; {@link BackendError} for all other failures
   */
  call(entry: keyof typeof entries, ...fields: readonly Field[]): BigUint64Array {
    this.#throwIf(this.#attempt(entry, fields))
    return this.#results
  }

  /** Like {@link call}, for the structs of the extension for streams, which have no field for further extensions. */
  callOnStream(entry: (typeof streamExtension.entries)[number], first: bigint, second: bigint): BigUint64Array {
    this.#scratch.set([24n, first, second])
    this.#throwIf(this.#functions[entry](this.#scratchAddress))
    return this.#scratch.subarray(1)
  }

  #throwIf(error: bigint | null): void {
    if (error === null) return
    this.#attempt('errorMessage', [error, 0, 0])
    const message = textAt(this.#results[1], this.#results[2])
    this.#attempt('errorCode', [error, 0])
    const isFull = Number(this.#results[1]) === outOfMemory
    this.#attempt('destroyError', [error])
    throw deviceFault(message, isFull)
  }

  /** Waits for an event, and frees it. */
  wait(event: bigint): void {
    try {
      this.call('awaitEvent', event)
    } finally {
      this.call('destroyEvent', event)
    }
  }

  /** A step makes hundreds of calls, so this allocates no memory for them. `fields` keeps its arrays alive during the call. */
  #attempt(entry: keyof typeof entries, fields: readonly Field[]): bigint | null {
    const length = 2 + fields.length + spareWords
    this.#scratch.fill(0n, 1, length)
    this.#scratch[0] = BigInt(8 * length)
    this.#write(fields, 2, length)
    return this.#functions[entry](this.#scratchAddress)
  }

  /** Writes fields from the word `start` on, and their lists from `free` on. @returns the next free word */
  #write(fields: readonly Field[], start: number, free: number): number {
    let next = free
    for (let at = 0; at < fields.length; at++) {
      const field = fields[at]
      if (typeof field !== 'object') this.#scratch[start + at] = BigInt(field)
      else if (ArrayBuffer.isView(field)) this.#scratch[start + at] = koffi.address(field)
      else {
        this.#scratch[start + at] = this.#scratchAddress + BigInt(8 * next)
        next = this.#write(field, next, next + field.length)
      }
    }
    return next
  }
}

/** Each extension begins with its size, its type and the next extension. Its functions follow. */
function streamFunctions(table: bigint): (readonly [Entry, bigint])[] {
  for (let extension = wordsAt(table, 2)[1]; extension !== 0n; extension = wordsAt(extension, 3)[2]) {
    if (BigInt.asIntN(32, wordsAt(extension, 2)[1]) !== BigInt(streamExtension.type)) continue
    return streamExtension.entries.map((name, at) => [name, wordsAt(extension, 4 + at)[3 + at]])
  }
  return []
}

function tableOf(file: string): bigint {
  requireKoffi()
  tellNativeCode({ TF_CPP_MIN_LOG_LEVEL: '3' })
  try {
    loadNvidiaLibraries(file)
    const library = koffi.load(file)
    // Otherwise the plugin is unloaded when the thread of a worker ends, and the process crashes.
    keepLoaded(file)
    return library.func('void *GetPjrtApi()')() as bigint
  } catch (error) {
    const fix = process.env['TUTTI_XLA_PLUGIN'] ? namedPluginFix : installPlugin
    throw new BackendError(faultText(`gpu: ${file} cannot be loaded`, 'a plugin of XLA', messageOf(error), fix), { fix }, error)
  }
}
