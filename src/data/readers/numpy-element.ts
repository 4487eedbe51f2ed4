import type { DateOrder } from '../dates/date-text.ts'
import { daysIn, type TimeUnit } from '../dates/day-count.ts'

/** An element type of a NumPy array. */
export interface NumpyElement {
  readonly sizeBytes: number
  readonly read: (view: DataView, at: number) => number | string
  /** Set for 64-bit integers, which `read` may round. */
  readonly readExact?: (view: DataView, at: number) => bigint
  readonly isByte?: boolean
  /** Set for integers and booleans. */
  readonly isWhole?: boolean
  /** Whether a `Float32Array` or `Float64Array` can use the bytes as they are. */
  readonly isNativeFloat?: boolean
  readonly isText?: boolean
  /** Set for dates and durations, which are read as days. */
  readonly order?: DateOrder
}

type Read = (view: DataView, at: number, isLittle: boolean) => number

/** The function that reads each numeric type, keyed by kind and size in bytes. */
const numbers: Readonly<Record<string, Read>> = {
  b1: (view, at) => view.getUint8(at),
  u1: (view, at) => view.getUint8(at),
  i1: (view, at) => view.getInt8(at),
  u2: (view, at, isLittle) => view.getUint16(at, isLittle),
  i2: (view, at, isLittle) => view.getInt16(at, isLittle),
  u4: (view, at, isLittle) => view.getUint32(at, isLittle),
  i4: (view, at, isLittle) => view.getInt32(at, isLittle),
  u8: (view, at, isLittle) =>
    view.getUint32(at + (isLittle ? 4 : 0), isLittle) * 2 ** 32 + view.getUint32(at + (isLittle ? 0 : 4), isLittle),
  i8: (view, at, isLittle) =>
    view.getInt32(at + (isLittle ? 4 : 0), isLittle) * 2 ** 32 + view.getUint32(at + (isLittle ? 0 : 4), isLittle),
  f2: (view, at, isLittle) => view.getFloat16(at, isLittle),
  f4: (view, at, isLittle) => view.getFloat32(at, isLittle),
  f8: (view, at, isLittle) => view.getFloat64(at, isLittle),
}

/** Units of `datetime64` and `timedelta64`, as a number of seconds or smaller units. */
const timeUnits: Readonly<Record<string, readonly [count: number, unit: TimeUnit]>> = {
  W: [604_800, 's'],
  D: [86_400, 's'],
  h: [3600, 's'],
  m: [60, 's'],
  s: [1, 's'],
  ms: [1, 'ms'],
  us: [1, 'us'],
  ns: [1, 'ns'],
}
/** `NaT`. */
const noTime = -(2n ** 63n)

/** Parses a type such as `<f8`, `|S3` or `<M8[ns]`. Returns undefined for types that only Python can read. */
export function numpyElement(descr: string): NumpyElement | undefined {
  const [, order, kind, digits, many = '1', time] = /^([<>|=])([a-zA-Z])(\d{1,9})(?:\[(\d{0,9})([a-zA-Z]+)\])?$/.exec(descr) ?? []
  if (order === undefined) return undefined
  const isLittle = order !== '>'
  const size = Number(digits)
  if (kind === 'U') return { sizeBytes: 4 * size, isText: true, read: (view, at) => unicode(view, at, size, isLittle) }
  if (kind === 'S') return { sizeBytes: size, isText: true, read: (view, at) => plainText(view, at, size) }
  if (kind === 'M' || kind === 'm') return timeElement(kind, isLittle, Number(many || 1), time)
  const read = numbers[`${kind}${digits}`]
  if (read && size === 8 && kind !== 'f') {
    const readExact = (view: DataView, at: number): bigint =>
      kind === 'u' ? view.getBigUint64(at, isLittle) : view.getBigInt64(at, isLittle)
    return { sizeBytes: size, isWhole: true, readExact, read: (view, at) => read(view, at, isLittle) }
  }
  const isNativeFloat = kind === 'f' && size >= 4 && isLittle
  return (
    read && {
      sizeBytes: size,
      isWhole: kind !== 'f',
      isNativeFloat,
      isByte: kind === 'u' && size === 1,
      read: (view, at) => read(view, at, isLittle),
    }
  )
}

function timeElement(kind: 'M' | 'm', isLittle: boolean, many: number, time: string | undefined): NumpyElement | undefined {
  const order = kind === 'M' ? 'year' : 'time'
  const element = (daysOf: (count: bigint) => number): NumpyElement => ({
    sizeBytes: 8,
    order,
    read(view, at) {
      const count = view.getBigInt64(at, isLittle)
      return count === noTime ? Number.NaN : daysOf(count * BigInt(many))
    },
  })
  // Months have no fixed length.
  if (kind === 'M' && (time === 'Y' || time === 'M'))
    return element((count) => Date.UTC(1970, Number(count) * (time === 'Y' ? 12 : 1)) / 86_400_000)
  const [factor, unit] = timeUnits[time ?? ''] ?? []
  return factor === undefined ? undefined : element((count) => daysIn(count * BigInt(factor), unit))
}

function unicode(view: DataView, at: number, letters: number, isLittle: boolean): string {
  let text = ''
  for (let i = 0; i < letters; i++) {
    const code = view.getUint32(at + 4 * i, isLittle)
    if (code !== 0) text += code > 0x10_ff_ff ? '\uFFFD' : String.fromCodePoint(code)
  }
  return text
}

/** Decodes a byte string without its trailing zeros. */
function plainText(view: DataView, at: number, size: number): string {
  return Buffer.from(view.buffer, view.byteOffset + at, size)
    .toString()
    .replace(/(?<!\0)\0+$/, '')
}
