/** The calendar parts of dates, in UTC. Each formula is written once, and computes either numbers or the nodes of a graph. */

/** The operations of the formulas. */
export interface Arithmetic<T> {
  /** a + factor · b */
  add(a: T, b: T | number, factor?: number): T
  times(a: T, factor: number): T
  /** a / divisor, rounded down. */
  quotient(a: T, divisor: number): T
  abs(a: T): T
  sin(a: T): T
}

/** A part of a date. All parts except the year count from 0, and the week starts on Monday. */
export type DatePart = 'year' | 'month' | 'day' | 'dayOfYear' | 'weekday' | 'hour' | 'minute' | 'hourOfWeek' | `${Cycle}${'Sin' | 'Cos'}`

/** The length of each cycle, in days. */
const cycles = { day: 1, month: 365.2425 / 12, year: 365.2425 } as const
type Cycle = keyof typeof cycles

/** @param isRounded - Whether `days` is rounded to float32, which moves a time by up to three minutes */
export function partOfDate<T>(math: Arithmetic<T>, days: T, part: DatePart, isRounded: boolean): T {
  const { add, times, quotient } = math
  const remainder = (a: T, divisor: number): T => add(a, quotient(a, divisor), -divisor)
  if (part.endsWith('Sin') || part.endsWith('Cos')) {
    const length = cycles[part.slice(0, -3) as Cycle]
    return math.sin(add(times(remainder(days, length), (2 * Math.PI) / length), part.endsWith('Cos') ? Math.PI / 2 : 0))
  }
  // The largest rounding error is added, so that 08:00 never counts as 07:59.
  const minutes = times(add(days, math.abs(days), isRounded ? 2 ** -24 : 2 ** -48), 1440)
  if (part === 'minute') return times(remainder(quotient(minutes, 5), 12), 5)
  if (part === 'hour') return remainder(quotient(minutes, 60), 24)
  // 1970-01-01 was a Thursday.
  if (part === 'hourOfWeek') return remainder(add(quotient(minutes, 60), 3 * 24), 7 * 24)
  if (part === 'weekday') return remainder(add(quotient(minutes, 1440), 3), 7)
  // The rest counts quarters of days from 1 March of the year 0, so that a leap day is the last day of its year.
  const quarters = add(times(quotient(minutes, 1440), 4), 4 * 719_468 + 3)
  const inCentury = add(times(quotient(remainder(quarters, 146_097), 4), 4), 3)
  const sinceMarch = quotient(remainder(inCentury, 1461), 4)
  if (part === 'dayOfYear') return remainder(add(sinceMarch, 60), 366)
  // Five months in a row have 153 days.
  const fifths = add(times(sinceMarch, 5), 2)
  if (part === 'day') return quotient(remainder(fifths, 153), 5)
  const months = add(quotient(fifths, 153), 2)
  if (part === 'month') return remainder(months, 12)
  return add(add(quotient(inCentury, 1461), quotient(quarters, 146_097), 100), quotient(months, 12))
}

const onNumbers: Arithmetic<number> = {
  add: (a, b, factor = 1) => a + factor * b,
  times: (a, factor) => a * factor,
  quotient: (a, divisor) => Math.floor(a / divisor),
  abs: Math.abs,
  sin: Math.sin,
}

/** A part of a date that is given in days since 1970-01-01. A missing date gives NaN. */
export function datePart(days: number, part: DatePart, isRounded = false): number {
  return partOfDate(onNumbers, isRounded ? Math.fround(days) : days, part, isRounded)
}

/** The formulas run on this many dates at once. Their intermediate results reuse the arrays of `chunks`. */
const chunkLength = 256
const chunks: Float64Array[] = []
let usedChunks = 0

function nextChunk(): Float64Array {
  chunks[usedChunks] ??= new Float64Array(chunkLength)
  return chunks[usedChunks++]!
}

const onChunks: Arithmetic<Float64Array> = {
  add(a, b, factor = 1) {
    const into = nextChunk()
    if (typeof b === 'number') for (let i = 0; i < chunkLength; i++) into[i] = a[i] + factor * b
    else for (let i = 0; i < chunkLength; i++) into[i] = a[i] + factor * b[i]
    return into
  },
  times(a, factor) {
    const into = nextChunk()
    for (let i = 0; i < chunkLength; i++) into[i] = a[i] * factor
    return into
  },
  quotient(a, divisor) {
    const into = nextChunk()
    for (let i = 0; i < chunkLength; i++) into[i] = Math.floor(a[i] / divisor)
    return into
  },
  abs(a) {
    const into = nextChunk()
    for (let i = 0; i < chunkLength; i++) into[i] = Math.abs(a[i])
    return into
  },
  sin(a) {
    const into = nextChunk()
    for (let i = 0; i < chunkLength; i++) into[i] = Math.sin(a[i])
    return into
  },
}

/** {@link datePart} for a column. */
export function datePartOfAll(days: Float64Array, part: DatePart, isRounded = false): Float64Array {
  if (days.length < chunkLength) return days.map((each) => datePart(each, part, isRounded))
  const parts = new Float64Array(isRounded ? new Float32Array(days) : days)
  for (let first = 0; first < parts.length; first += chunkLength) {
    usedChunks = 0
    const [own, chunk] = [parts.subarray(first, first + chunkLength), nextChunk()]
    chunk.set(own)
    own.set(partOfDate(onChunks, chunk, part, isRounded).subarray(0, own.length))
  }
  return parts
}

/** The pairs of date columns whose difference is a feature: at most 15, and neighbours first. Times of day only pair with each other. */
export function datePairs(columns: readonly { readonly date?: string }[]): [number, number][] {
  const dates = columns.flatMap(({ date }, at) => (date ? [at] : [])).slice(0, 30)
  const pairs = dates.flatMap((_, gap) => dates.slice(gap + 1).map((later, i): [number, number] => [dates[i]!, later]))
  return pairs.filter(([a, b]) => (columns[a]!.date === 'time') === (columns[b]!.date === 'time')).slice(0, 15)
}
