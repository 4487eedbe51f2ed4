/**
 * Parsers for the values of flags. Each throws a {@link ConfigError} with `expected …, got …`. commander calls them through
 * {@link argument}; configuration files and `--set` call them directly.
 */
import { InvalidArgumentError } from 'commander'
import { ConfigError, TuttiError } from '../../base/errors.ts'
import { bytesInText } from '../../base/memory/bytes-in-text.ts'
import { cellsOfFlag } from '../../workflows/flags.ts'

/** Limits of a number; `min` and `max` are included, `above` and `below` are not. */
export interface NumberLimits {
  readonly above?: number
  readonly min?: number
  readonly max?: number
  readonly below?: number
}

/** An integer without separators such as `1,000`. For `10k`, use {@link parseSize}. */
export function parseInteger(text: string, limits: NumberLimits = {}): number {
  const value = /^[+-]?\d+$/.test(text.trim()) ? Number(text) : Number.NaN
  if (value > Number.MAX_SAFE_INTEGER) fail(`an integer of at most ${limits.max ?? Number.MAX_SAFE_INTEGER}`, text)
  if (!Number.isSafeInteger(value) || !within(value, limits)) fail(`an integer${describeLimits(limits)}`, text)
  return value
}

/** An integer of at least 1. */
export function parseCount(text: string): number {
  return parseInteger(text, { min: 1 })
}

/** An integer of at least 0. */
export const parseWhole = (text: string): number => parseInteger(text, { min: 0 })

/** A number of at least 0. */
export const parseNotNegative = (text: string): number => parseNumber(text, { min: 0 })

/** A finite number. */
export function parseNumber(text: string, limits: NumberLimits = {}): number {
  const value = text.trim() === '' ? Number.NaN : Number(text)
  if (!Number.isFinite(value) || !within(value, limits)) fail(`a number${describeLimits(limits)}`, text)
  return value
}

/** `true`, `yes`, `on`, `1` and their opposites. */
export function parseBoolean(text: string): boolean {
  const word = text.trim().toLowerCase()
  if (['true', 'yes', 'on', '1'].includes(word)) return true
  if (['false', 'no', 'off', '0'].includes(word)) return false
  return fail('true or false', text)
}

/** A comma-separated list without empty parts. */
export function parseList(text: string): string[] {
  const parts = text.split(',').map((part) => part.trim())
  if (parts.some((part) => part === '')) fail('names separated by commas, such as a,b', text)
  return parts
}

/** A list whose parts another parser reads. */
export function parseListOf<T>(parse: (part: string) => T): (text: string) => T[] {
  return (text) => parseList(text).map(parse)
}

/** A list of names in CSV notation, so that a quoted name may contain a comma. */
export function parseCells(text: string): string[] {
  const cells = cellsOfFlag(text)
  return cells.length > 0 ? cells : fail('names separated by commas, such as a,b', text)
}

const sizeFactors: Readonly<Record<string, number>> = { '': 1, k: 1e3, m: 1e6, g: 1e9 }

/** A count with an optional thousand, million or billion: `500`, `10k`, `1.5M`. */
export function parseSize(text: string): number {
  const match = /^(\d+(?:\.\d+)?)([kmg]?)$/i.exec(text.trim())
  const value = match === null ? Number.NaN : Math.round(Number(match[1]) * sizeFactors[match[2]!.toLowerCase()]!)
  if (value > Number.MAX_SAFE_INTEGER) fail('a count of at most 9000000G', text)
  if (!Number.isSafeInteger(value) || value < 1) fail('a count such as 500, 10k or 1.5M', text)
  return value
}

/** Bytes with an optional unit, decimal (`512mb`) or binary (`512MiB`). */
export function parseBytes(text: string): number {
  return bytesInText(text) ?? fail('bytes such as 4096, 512mb or 2GiB', text)
}

/** `metric=value`, such as `accuracy=0.98`. */
export function parseUntil(text: string): { metric: string; value: number } {
  const [metric, value] = splitPair(text, 'metric=value, such as accuracy=0.98')
  return { metric: camelCase(metric), value: parseNumber(value) }
}

/**
 * `key=value` of `--set`. The key may be in kebab-case or camelCase. The value is parsed as JSON if possible, and is a string otherwise.
 */
export function parseSetting(text: string): [key: string, value: unknown] {
  const [key, value] = splitPair(text, 'key=value, such as local-steps=8')
  try {
    return [camelCase(key), JSON.parse(value)]
  } catch {
    return [camelCase(key), value]
  }
}

/** `global-batch-size` → `globalBatchSize`; camelCase stays as it is. */
export function camelCase(name: string): string {
  return name.replace(/-([a-z0-9])/g, (_, letter: string) => letter.toUpperCase())
}

/** One of the given strings. */
export function parseOneOf<const T extends string>(words: readonly T[]): (text: string) => T {
  return (text) => words.find((word) => word === text) ?? fail(words.join(' | '), text)
}

/** Makes a parser usable as a commander argument parser: the message becomes part of commander's one line. */
export function argument<T>(parse: (text: string) => T): (text: string) => T {
  return (text) => {
    try {
      return parse(text)
    } catch (error) {
      if (error instanceof TuttiError) throw new InvalidArgumentError(error.message)
      throw error
    }
  }
}

/** The commander argument parser for a number within limits. */
export const numberIn = (limits: NumberLimits) => argument((text) => parseNumber(text, limits))

/** The commander argument parser for an integer within limits. */
export const integerIn = (limits: NumberLimits) => argument((text) => parseInteger(text, limits))

/** A commander argument parser for options that may be given several times. */
export function repeatable<T>(parse: (text: string) => T): (text: string, earlier: T[] | undefined) => T[] {
  const one = argument(parse)
  return (text, earlier) => [...(earlier ?? []), one(text)]
}

function splitPair(text: string, expected: string): [string, string] {
  const at = text.indexOf('=')
  if (at < 1 || at === text.length - 1) fail(expected, text)
  return [text.slice(0, at).trim(), text.slice(at + 1).trim()]
}

function within(value: number, { above, min, max, below }: NumberLimits): boolean {
  const isHighEnough = (above === undefined || value > above) && (min === undefined || value >= min)
  return isHighEnough && (max === undefined || value <= max) && (below === undefined || value < below)
}

function describeLimits({ above, min, max, below }: NumberLimits): string {
  if (min !== undefined && max !== undefined) return ` from ${min} to ${max}`
  const limits = Object.entries({ 'more than': above, 'at least': min, 'at most': max, 'less than': below })
  const said = limits.flatMap(([words, limit]) => (limit === undefined ? [] : [`${words} ${limit}`]))
  return said.length === 0 ? '' : ` of ${said.join(' and ')}`
}

function fail(expected: string, got: string): never {
  throw new ConfigError(`expected ${expected}, got '${got}'`)
}
