import { ConfigError } from '../base/errors.ts'
import { type Kind, type KnownOptions, requireOptions } from '../base/option-checks.ts'
import { respelled, type Spellings } from '../base/spellings.ts'

/** The options that a constructor accepts: `null` is scikit-learn's `None`, and `randomState` is an alias of `seed`. */
export type Given<Options extends object> = {
  readonly [Name in keyof Options]: Options[Name] | NoInfer<Spellings<Options[Name]>> | null
} & ('seed' extends keyof Options ? { readonly randomState?: number | null } : unknown)

/** How an estimator validates and interprets the options of its constructor. */
export interface Reading {
  /** The validation rule of each option (default: any value is valid). */
  readonly known?: KnownOptions
  /** Alternative option names, such as `{ nClusters: 'k' }`. `randomState` is always an alias of `seed`. */
  readonly aliases?: Readonly<Record<string, string>>
  /**
   * The meaning of `null` (scikit-learn's `None`) for particular options. For all others, it means `Infinity` or `none` if the option
   * accepts that, and otherwise the default.
   */
  readonly ifNull?: Readonly<Record<string, unknown>>
}

/** Checks the options of a constructor, and adds the defaults. `chosen` has no defaults. @throws {ConfigError} for an invalid option */
export function readOptions<Options extends object>(
  who: string,
  defaults: Options,
  given: object,
  { known = {}, aliases = {}, ifNull = {} }: Reading,
): { readonly options: Options; readonly chosen: object; readonly aliases: Readonly<Record<string, string>> } {
  const all = { ...aliases, ...('seed' in defaults && { randomState: 'seed' }) } as Readonly<Record<string, string>>
  const kindOf = (name: string) => known[name] ?? true
  const kindsOf = [...Object.keys(defaults).map((name) => [name, name]), ...Object.entries(all)].map(([name, own]) => [name, kindOf(own)])
  const meaningOfNull = (name: string): unknown => {
    if (name in ifNull) return ifNull[name]
    if (name === 'seed') return undefined
    const none = typeof (defaults as Readonly<Record<string, unknown>>)[name] === 'number' ? Number.POSITIVE_INFINITY : 'none'
    const kind = kindOf(name)
    return kind === true || kind.fits(none) ? none : undefined
  }
  const plain = Object.entries(given).map(([name, value]): [string, unknown] => [
    name,
    value === null ? meaningOfNull(all[name] ?? name) : respelled(value, kindOf(all[name] ?? name)),
  ])
  requireOptions(who, Object.fromEntries(plain), Object.fromEntries(kindsOf) as KnownOptions)
  const set = plain.flatMap(([name, value]) => (value === undefined ? [] : [[all[name] ?? name, value] as const]))
  const twice = set.find(([name], at) => set.findIndex(([other]) => other === name) < at)
  if (twice) throw new ConfigError(`${who}: ${twice[0]} is set twice, under different names — expected only one of them`)
  const chosen = Object.fromEntries(set)
  return { options: { ...defaults, ...chosen }, chosen, aliases: all }
}

/** Splits a table with the default and the check of each option. An option without a check accepts any value. */
export function optionTable<Options extends object>(
  table: { readonly [Name in keyof Options]-?: readonly [byDefault: Required<Options>[Name], check?: Kind] },
): { readonly defaults: Required<Options>; readonly known: KnownOptions } {
  const rows = Object.entries(table) as [string, readonly [unknown, Kind?]][]
  return {
    defaults: Object.fromEntries(rows.map(([name, [byDefault]]) => [name, byDefault])) as Required<Options>,
    known: Object.fromEntries(rows.map(([name, [, check]]) => [name, check ?? true])),
  }
}
