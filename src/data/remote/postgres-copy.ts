/** Builds the statement that copies the result of a query as CSV. */
import type { FieldDef } from 'pg'
import { emptyRowField, queryMark, type SourceType } from '../readers/source-types.ts'

interface Copy {
  /** The lines in front of the server's output. */
  readonly head: string
  readonly statement: string
}

/** A quoted text, a quoted name, a text between dollar signs, a word, the start of a comment, or another character. */
const token = /[eE]'(?:[^'\\]|\\.|'')*'|'[^']*'|"[^"]*"|(\$\w*\$).*?\1|\w[\w$]*|--[^\r\n]*|\/\*|\S/gs

/** Removes the semicolons and comments at the end of a query, so that it can be a subquery. */
export function withoutEnd(query: string): string {
  const tokens = new RegExp(token)
  let end = 0
  for (let found = tokens.exec(query); found; found = tokens.exec(query)) {
    const afterComment = found[0] === '/*' ? commentEnd(query, found.index) : undefined
    if (afterComment !== undefined) tokens.lastIndex = afterComment
    else if (found[0] !== ';' && !found[0].startsWith('--')) end = tokens.lastIndex
  }
  return query.slice(0, end)
}

/** Comments may be nested. Returns undefined if this one does not end. */
function commentEnd(query: string, start: number): number | undefined {
  let depth = 0
  for (const mark of query.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += mark[0] === '/*' ? 1 : -1
    if (depth === 0) return start + mark.index + 2
  }
  return undefined
}

/** An interval stays as it is in the usual style of the server. Others become hours, with 30 days in a month and 365.25 in a year. */
function duration(column: string): string {
  const epoch = `extract(epoch from ${column})`
  const seconds = `round(abs(${epoch})::numeric, 6)`
  return `case when ${column}::text ~ '^(-?infinity|([-+]?[0-9]+ (year|mon|day)s? ?)*([-+]?[0-9]+:[0-9:.]+)?)$' then ${column}::text
    else case when ${epoch} < 0 then '-' else '' end || div(${seconds}, 3600) || ':' || to_char(div(${seconds} % 3600, 60), 'FM00')
      || ':' || rtrim(to_char(${seconds} % 60, 'FM00.999999'), '.') end`
}

/** Before a zone existed, its offset has seconds, which readers do not take. Programs write such early times for "not set". */
const instant = (column: string): string =>
  `case when extract(timezone from ${column})::int % 60 <> 0 then (${column} at time zone 'UTC')::text || '+00' else ${column}::text end`

type Conversion = readonly [type: SourceType, convert?: (column: string) => string]

const asText = (column: string): string => `${column}::text`

/** The ids of built-in types, which are the same on every server. */
const ids = { bool: 16, int8: 20, int2: 21, int4: 23, oid: 26, float4: 700, float8: 701, money: 790, char: 1042, numeric: 1700 } as const
const timeIds = { date: 1082, time: 1083, timestamp: 1114, timestamptz: 1184, interval: 1186, timetz: 1266 } as const

/** All other types are text. Without a cast, booleans would be `t` and `f`, money would have its currency, and `char(n)` its padding. */
const conversions: Readonly<Record<number, Conversion>> = {
  [ids.bool]: ['boolean', asText],
  [ids.char]: ['text', asText],
  [ids.int2]: ['integer'],
  [ids.int4]: ['integer'],
  [ids.int8]: ['integer'],
  [ids.oid]: ['integer'],
  [ids.float4]: ['number'],
  [ids.float8]: ['number'],
  [ids.numeric]: ['number'],
  [ids.money]: ['number', (column) => `${column}::numeric`],
  [timeIds.date]: ['date'],
  [timeIds.timestamp]: ['date'],
  [timeIds.timestamptz]: ['date', instant],
  [timeIds.time]: ['time'],
  [timeIds.timetz]: ['time'],
  [timeIds.interval]: ['time', duration],
}

/** SQL and CSV quote a name in the same way. */
const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`

/** @param rows - The subquery with its name */
export function typedCopy(rows: string, fields: readonly FieldDef[]): Copy {
  const columns = fields.map(({ dataTypeID }, at) => {
    const [type, convert] = conversions[dataTypeID] ?? ['text']
    const alias = `c${at}`
    return { type, alias, value: convert?.(alias) ?? alias }
  })
  const isEmpty = columns.map(({ type, alias }) => (type === 'text' ? `concat(${alias}::text) = ''` : `${alias} is null`)).join(' and ')
  // Unlike a cast, `concat` gives the text that psql prints.
  const first = (value: string): string => `case when ${isEmpty} then '${emptyRowField}' else nullif(concat(${value}), '') end`
  const values = columns.map(({ value, alias }, at) => `${at === 0 ? first(value) : value} as ${alias}`)
  const select = `select ${values.join()} from ${rows} (${columns.map(({ alias }) => alias).join()})`
  // Quotes keep the spaces around a text.
  const texts = columns.filter(({ type }) => type === 'text').map(({ alias }) => alias)
  return {
    head: `${queryMark} ${columns.map(({ type }) => type).join(' ')}\n${fields.map(({ name }) => quoted(name)).join()}\n`,
    statement: `copy (${select}) to stdout (format csv${texts.length > 0 ? `, force_quote (${texts.join()})` : ''})`,
  }
}

/** A copy as plain CSV. A run or a stream that began with it resumes only with the same bytes. */
export function untypedCopy(rows: string, fields: readonly FieldDef[]): Copy {
  const casts: Readonly<Record<number, string>> = { [ids.bool]: '::text', [ids.money]: '::numeric' }
  const aliases = fields.map((_, at) => `c${at}`).join()
  const isEmpty = fields.length === 1 ? `coalesce(c0::text, '') = ''` : `row(${aliases}) is null`
  const values = fields.map(({ name, dataTypeID }, at) => {
    const value = `c${at}${casts[dataTypeID] ?? ''}`
    return `${at === 0 ? `case when ${isEmpty} then 'NULL' else ${value}::text end` : value} as ${quoted(name)}`
  })
  return { head: `${queryMark}\n`, statement: `copy (select ${values.join()} from ${rows} (${aliases})) to stdout (format csv, header)` }
}
