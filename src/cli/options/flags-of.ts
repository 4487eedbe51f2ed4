import type { OptionRow } from '../../base/option-checks.ts'
import type { PathUse } from '../files/declared-paths.ts'
import { parseBoolean, parseCount, parseNotNegative, parseNumber, parseOneOf, parseWhole } from '../terminal/parse.ts'

/** Describes a flag. Its help, default and parser come from the declaration of the library option, unless they are given here. */
export interface FlagSpec {
  /** The name of the library option, if it differs from that of the flag. */
  readonly of?: string
  /** The placeholder for the value in the help. */
  readonly value?: string
  /** The accepted values, for the help. Needed if they do not follow from the type of the option. */
  readonly takes?: string
  /** The default, if it differs from the library's. */
  readonly default?: string
  /** The complete help, for a flag that has no library option or means something else. */
  readonly doc?: string
  parse?(text: string): unknown
  readonly repeatable?: true
  readonly negated?: true
  readonly path?: PathUse
}

/** The completed flags. Each has the type of its library option, unless it has its own parser. */
type Flags<T, R> = {
  readonly [K in keyof R]: Omit<R[K], 'parse' | 'of'> & {
    readonly doc: string
    /** The name of the library option, if there is one. */
    readonly of: R[K] extends { readonly of: infer N } ? N : K extends keyof T ? K : undefined
    parse(text: string): R[K] extends { parse(text: string): infer V } ? V : K extends keyof T ? NonNullable<T[K]> : never
  }
}

/** The fields that a flag must give: `parse` unless its option is a string, number or boolean, and `doc` if it has no option. */
type Needed<T, K> = K extends keyof T
  ? NonNullable<T[K]> extends string | number | boolean
    ? unknown
    : { parse(text: string): unknown }
  : { parse(text: string): unknown } & ({ readonly of: keyof T } | { readonly doc: string })

/** The type of the parsed value of a flag. */
type ValueOf<O> = O extends { readonly repeatable: true; parse(text: string): infer V }
  ? readonly V[]
  : O extends { parse(text: string): infer V }
    ? V
    : never

/** The parsed values of a table of flags. */
export type ValuesOf<T> = { readonly [K in keyof T]?: ValueOf<T[K]> }

/** Picks the settings that are library options, and renames them to the names of those options. */
export function inLibrary<R extends Readonly<Record<string, { readonly of: string | undefined }>>>(
  rows: R,
  settings: Readonly<Record<string, unknown>>,
): { readonly [K in keyof R as R[K]['of'] extends string ? R[K]['of'] : never]?: ValueOf<R[K]> } {
  const given = Object.entries(rows).filter(([name, { of }]) => of !== undefined && settings[name] !== undefined)
  return Object.fromEntries(given.map(([name, { of }]) => [of, settings[name]])) as ReturnType<typeof inLibrary<R>>
}

const ofKind = {
  flag: { parse: parseBoolean },
  text: { value: 'text', parse: String },
  number: { value: 'x', parse: (text: string) => parseNumber(text) },
  positive: { value: 'x', parse: (text: string) => parseNumber(text, { above: 0 }) },
  notNegative: { value: 'x', parse: parseNotNegative },
  wholeNumber: { value: 'n', parse: parseWhole },
  count: { value: 'n', parse: parseCount },
} as const

/** Returns a function that completes flags from the declarations of their options. @param table - The table of `T` from `option-table.ts` */
export function flagsOf<T>(table: Readonly<Record<keyof T, OptionRow>>) {
  return <const R extends { readonly [K in keyof R]: FlagSpec & Needed<T, K> }>(typed: R): Flags<T, R> =>
    Object.fromEntries(
      Object.entries<FlagSpec>(typed).map(([name, own]) => {
        const { of = name } = own
        const row = (table as Readonly<Record<string, OptionRow>>)[of]
        return [name, { ...(row && readerOf(row)), ...own, of: row && of, doc: own.doc ?? helpOf(row!, own) }]
      }),
    ) as Flags<T, R>
}

function readerOf({ kind, words }: OptionRow): { readonly value?: string; parse?(text: string): unknown } {
  const other = ofKind[kind as keyof typeof ofKind] as { readonly value?: string; parse(text: string): unknown } | undefined
  if (words === undefined) return other ?? {}
  const value = [...(other?.value === undefined ? [] : [other.value]), ...words].join('|')
  const parse = (text: string): unknown => {
    if (other === undefined || words.includes(text)) return parseOneOf(words)(text)
    try {
      return other.parse(text)
    } catch (error) {
      if (error instanceof Error) error.message = error.message.replace(', got ', `, or ${words.join(' | ')}, got `)
      throw error
    }
  }
  return { value, parse }
}

/** The help of a flag: the first sentence of its option, the accepted values and the default. */
function helpOf(row: OptionRow, { takes, repeatable, default: own }: FlagSpec): string {
  const shownDefault = own ?? row.default
  const text = row.doc.replace(/^[A-Z](?=[a-z ])/, (letter) => letter.toLowerCase()).replaceAll('`', '')
  const byDefault = shownDefault === undefined || shownDefault === false ? '' : ` (default: ${shownDefault})`
  return `${text}${takes === undefined ? '' : `${takes.startsWith('such as') ? ',' : ':'} ${takes}`}${repeatable ? '; may be repeated' : ''}${byDefault}`
}
