/** Parses JSON from files, which may be damaged or very large. */
import { mostLevels } from './limits.ts'

/** V8 ends the process if a list is longer, or if the lists and objects fill its heap. */
const [mostValues, mostContainers] = [130_000_000, 30_000_000]

const [quote, backslash, comma, openList, closeList, openObject, closeObject] = Buffer.from('"\\,[]{}')

/** `JSON.parse` with limits. @throws {SyntaxError} for invalid JSON; {RangeError} above a limit */
export function parseJson(text: string, reviver?: Reviver): unknown {
  if (text.length > mostValues || (text.length > mostLevels && hasManyBrackets(text))) requireLimits(text)
  return JSON.parse(text, reviver)
}

type Reviver = (key: string, value: unknown, context?: { readonly source?: string }) => unknown

/** Makes raw JSON of each number that JavaScript would write differently, such as 1.0 or a long id. */
export const keepDigits: Reviver = (_, value, { source } = {}) =>
  typeof value === 'number' && String(value) !== source ? JSON.rawJSON(source!) : value

/** This test is much faster than {@link requireLimits}, and most rows fail it. */
function hasManyBrackets(text: string): boolean {
  let count = 0
  for (const bracket of '[{')
    for (let at = text.indexOf(bracket); at >= 0; at = text.indexOf(bracket, at + 1)) if (++count > mostLevels) return true
  return false
}

function requireLimits(text: string): void {
  let [level, values, containers] = [0, 0, 0]
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === quote) {
      for (at++; at < text.length && text.charCodeAt(at) !== quote; at++) if (text.charCodeAt(at) === backslash) at++
    } else if (code === comma) {
      if (++values > mostValues) throw tooMany(mostValues, 'values')
    } else if (code === openList || code === openObject) {
      if (++level > mostLevels) throw tooMany(mostLevels, 'levels of lists and objects')
      if (++containers > mostContainers) throw tooMany(mostContainers, 'lists and objects')
    } else if (code === closeList || code === closeObject) level--
  }
}

const tooMany = (most: number, what: string): RangeError => new RangeError(`more than ${most.toLocaleString('en')} ${what}`)

/** The patterns below match whole strings first, so that they never change their content. */
const string = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"?`
const longIntegers = new RegExp(String.raw`${string}|(?<![\w.+-])(-?[1-9]\d{15,299})(?![\w.])`, 'g')
const pythonWords = new RegExp(String.raw`${string}|\b(NaN|Infinity)\b`, 'g')
const mayHaveLongInteger = /[:,[\s-]\d{16}/
const longIntegerAfterKey = /"\s*:\s*(-?[1-9]\d{15,299})(?![\w.])/g
/** Starts a string that stands for an integer. Unicode reserves these characters for internal use. */
const integerMark = '\uFDD0\uFDEF'

/**
 * Like {@link parseJson}, for rows of data. It also accepts `NaN` and `Infinity`, which Python writes.
 * A reviver with `context.source` would be shorter, but with long ids, JSON Lines would take twice as long, and COCO three times.
 * @param exact - Converts the digits of an integer that float64 would round, such as an id
 * @param mayRound - The keys whose integers need not be exact
 */
export function parseRows(text: string, exact: (digits: string) => unknown = BigInt, mayRound?: ReadonlySet<string>): unknown {
  const isFlat = text[0] === '{' && !text.includes('{', 1) && !text.includes('[') && !text.includes('\\')
  if (isFlat) return parseFlat(text, exact, mayRound)
  const rows = parseNested(text, exact)
  return hasTools.test(text) && /"(role|from)"/.test(text) ? withToolsOf(rows, parsePython(text, keepDigits)) : rows
}

function parseNested(text: string, exact: (digits: string) => unknown): unknown {
  if (!mayHaveLongInteger.test(text)) return parsePython(text)
  const marked = text.replace(longIntegers, (all, digits?: string) =>
    digits === undefined || Number.isSafeInteger(Number(digits)) ? all : `"${integerMark}${digits}"`,
  )
  return withIntegers(parsePython(marked), exact)
}

/** The fast path for an object without nested values and escapes. It corrects the rounded values afterwards. */
function parseFlat(text: string, exact: (digits: string) => unknown, mayRound?: ReadonlySet<string>): unknown {
  const row = parsePython(text) as Record<string, unknown>
  let isExact = true
  for (const key in row) if (typeof row[key] === 'number' && Math.abs(row[key]) >= 2 ** 53 && !mayRound?.has(key)) isExact = false
  if (isExact) return row
  longIntegerAfterKey.lastIndex = 0
  for (let match = longIntegerAfterKey.exec(text); match; match = longIntegerAfterKey.exec(text)) {
    const key = text.slice(text.lastIndexOf('"', match.index - 1) + 1, match.index)
    const digits = match[1]!
    const rounded = row[key]
    if (!Number.isSafeInteger(rounded) && rounded === Number(digits)) row[key] = exact(digits)
  }
  return row
}

const toolKeys = ['tools', 'tool_calls', 'function_call']
const hasTools = new RegExp(`"(${toolKeys.join('|')})"`)

/** A model must learn the calls of tools as they were written. So their numbers come from `written`. */
function withToolsOf(value: unknown, written: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  const [parts, others] = [value, written] as Record<string, unknown>[]
  for (const [key, part] of Object.entries(value))
    parts![key] = toolKeys.includes(key) && typeof part === 'object' ? others![key] : withToolsOf(part, others![key])
  return value
}

function parsePython(text: string, reviver?: Reviver): unknown {
  try {
    return parseJson(text, reviver)
  } catch (error) {
    if (!(error instanceof SyntaxError) || !/NaN|Infinity/.test(text)) throw error
    return JSON.parse(
      text.replace(pythonWords, (all, word?: string) => (word === undefined ? all : word === 'NaN' ? 'null' : '1e999')),
      reviver,
    )
  }
}

/** Replaces the marked strings in place, which is several times faster than a reviver. */
function withIntegers(value: unknown, exact: (digits: string) => unknown): unknown {
  if (typeof value === 'string') return value.startsWith(integerMark) ? exact(value.slice(integerMark.length)) : value
  if (typeof value !== 'object' || value === null) return value
  const parts = value as Record<string, unknown>
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) parts[key] = withIntegers(parts[key], exact)
  return value
}
