/**
 * Checks the options that a caller passes. Unknown names and values of the wrong kind give a one-line error.
 * The schemas of `valibot` take an array for an object and Infinity for a number. Every worker would also need its 1.9 MB, which only
 * sites need now.
 */
import { isThenable } from './callbacks.ts'
import { isAddress, shownAddress } from './text/address.ts'
import { ConfigError } from './errors.ts'
import { nearestName } from './nearest-name.ts'

/** A check of a value. `expected` describes valid values for the error message, such as `a number above 0`. */
export interface Kind {
  readonly expected: string
  /** True if the option must be given. */
  readonly isRequired?: boolean
  fits(value: unknown): boolean
}

/** The check of each option, by name. `true` means that other code checks the value. */
export type KnownOptions = Readonly<Record<string, true | Kind>>

const isNumber = (value: unknown): value is number => Number.isFinite(value)

/** The common checks. */
export const kinds = {
  flag: { expected: 'true or false', fits: (value) => typeof value === 'boolean' },
  text: { expected: 'a string', fits: (value) => typeof value === 'string' },
  localPath: { expected: 'a string with a local path', fits: (value) => typeof value === 'string' && !isAddress(value) },
  object: { expected: 'an object', fits: (value) => typeof value === 'object' && value !== null && !Array.isArray(value) },
  array: { expected: 'an array', fits: (value) => Array.isArray(value) || ArrayBuffer.isView(value) },
  number: { expected: 'a number', fits: isNumber },
  positive: { expected: 'a number above 0', fits: (value) => isNumber(value) && value > 0 },
  notNegative: { expected: 'a number of at least 0', fits: (value) => isNumber(value) && value >= 0 },
  share: { expected: 'a number from 0 to 1', fits: (value) => isNumber(value) && value >= 0 && value <= 1 },
  wholeNumber: { expected: 'an integer of at least 0', fits: (value) => Number.isSafeInteger(value) && (value as number) >= 0 },
  callback: { expected: 'a function', fits: (value) => typeof value === 'function' },
  signal: { expected: 'an AbortSignal', fits: (value) => value === null || typeof (value as AbortSignal).aborted === 'boolean' },
  count: { expected: 'a positive integer', fits: (value) => Number.isSafeInteger(value) && (value as number) >= 1 },
} as const satisfies Readonly<Record<string, Kind>>

/** An integer of at least 1. For the compiler this is `number`; in the declaration of an option it also selects the check of the same name in `kinds`. */
export type Count = number
/** An integer of at least 0. */
export type WholeNumber = number
/** A number above 0. */
export type Positive = number
/** A number of at least 0. */
export type NotNegative = number
/** A path on this machine, and no address such as `s3://…`. */
export type LocalPath = string

/** Accepts one of the given strings. */
export function oneOf(...words: readonly string[]): Kind {
  return { expected: `one of ${words.map((word) => JSON.stringify(word)).join(', ')}`, fits: (value) => words.includes(value as string) }
}

/** An integer within limits, which are included. */
export const integerIn = (least: number, most: number): Kind => ({
  expected: `an integer from ${least} to ${most}`,
  fits: (value) => Number.isInteger(value) && (value as number) >= least && (value as number) <= most,
})

/** The same check, for an option that must be given. */
export function required(kind: Kind): Kind {
  return { expected: kind.expected, fits: (value) => kind.fits(value), isRequired: true }
}

/** The facts about an option that `npm run docs` extracts from its declaration. */
export interface OptionRow {
  /** The first sentence of its comment. */
  readonly doc: string
  readonly default?: string | number | boolean
  /** Absent if the code that uses the option checks it. */
  readonly kind?: keyof typeof kinds
  /** Strings that the option accepts in addition to the values of `kind`. */
  readonly words?: readonly string[]
}

/** One row for each option of an interface. */
export type OptionTable = Readonly<Record<string, OptionRow>>

/** Picks the options of `table` from `given`, and fills in the defaults. */
export function withDefaults<T extends object>(
  table: { readonly [K in keyof T]-?: OptionRow & { readonly default: T[K] } },
  given: T,
): Required<T> {
  const rows = Object.entries<OptionRow>(table)
  return Object.fromEntries(rows.map(([name, row]) => [name, given[name as keyof T] ?? row.default])) as Required<T>
}

/** The checks of a table, for {@link requireOptions}. */
export function checksOf<T extends OptionTable>(table: T): { readonly [K in keyof T]: true | Kind } {
  return Object.fromEntries(Object.entries(table).map(([name, row]) => [name, checkOf(row)])) as { [K in keyof T]: true | Kind }
}

function checkOf({ kind, words }: OptionRow): true | Kind {
  if (words === undefined) return kind === undefined ? true : kinds[kind]
  const word = oneOf(...words)
  if (kind === undefined) return word
  const { expected, fits } = kinds[kind]
  return {
    expected: `${expected}, or ${words.map((each) => JSON.stringify(each)).join(' or ')}`,
    fits: (value) => word.fits(value) || fits(value),
  }
}

/**
 * Rejects unknown options, values of the wrong kind, and missing options that are {@link required}. An undefined value counts as missing.
 * @param where - The start of the error message, such as `train`, `sgd` or the name of a layer
 * @throws {ConfigError} with the expected value, or with the name that was probably meant
 */
export function requireOptions(where: string, given: unknown, known: KnownOptions): void {
  refuseBareSignal(where, given)
  const names = Object.keys(known)
  if (!kinds.object.fits(given)) {
    const needed = names.filter((name) => (known[name] as Kind).isRequired)
    const some = needed.length > 0 ? needed : names.slice(0, 8)
    throw new ConfigError(`${where}: the options cannot be read — expected { ${some.join(', ')} }, got ${shown(given)}`)
  }
  for (const [name, value] of Object.entries(given as object)) {
    if (!Object.hasOwn(known, name)) throw unknownOption(where, name, names)
    const kind = known[name]
    if (value !== undefined && typeof kind === 'object' && !kind.fits(value)) throw wrongKind(where, name, kind, value)
  }
  for (const [name, kind] of Object.entries(known)) {
    const isMissing = kind !== true && kind.isRequired === true && (given as Record<string, unknown>)[name] === undefined
    if (isMissing) throw wrongKind(where, name, kind, undefined)
  }
}

/** A signal in the place of the options has no keys, so it would pass for empty options. @throws {ConfigError} */
export function refuseBareSignal(where: string, given: unknown): void {
  if (given instanceof AbortSignal)
    throw new ConfigError(`${where}: the options cannot be read — expected { signal }, got the signal itself`)
}

/** @throws {ConfigError} unless the value is of the kind */
export function requireKind(where: string, name: string, kind: Kind, value: unknown): void {
  if (!kind.fits(value)) throw wrongKind(where, name, kind, value)
}

function wrongKind(where: string, name: string, { expected }: Kind, value: unknown): ConfigError {
  return new ConfigError(`${where}: ${name} cannot be used — expected ${expected}, got ${shown(value)}`, { option: name })
}

/** Maps option names of other libraries to the names that tutti may use for them. `until.epochs` is a field of the option `until`. */
const familiar: Readonly<Record<string, readonly string[]>> = {
  y: ['target'],
  label: ['target'],
  labels: ['target', 'classes'],
  x: ['features'],
  data: ['features'],
  sep: ['delimiter'],
  separator: ['delimiter'],
  nrows: ['rows'],
  limit: ['rows'],
  samples: ['rows'],
  names: ['columns', 'featureNames'],
  columns: ['featureNames'],
  drop: ['ignore'],
  exclude: ['ignore'],
  naValues: ['missingValues'],
  charset: ['encoding'],
  batchSize: ['globalBatchSize'],
  epochs: ['until.epochs'],
  steps: ['until.steps', 'maxSteps'],
  maxSteps: ['until.steps'],
  patience: ['earlyStopping.patience'],
  validationData: ['validation'],
  validationSplit: ['validation'],
  callbacks: ['onEvent'],
  criterion: ['loss'],
  scheduler: ['schedule'],
  numWorkers: ['workers'],
  nJobs: ['workers'],
  testSize: ['test'],
  randomState: ['seed'],
  nClusters: ['k'],
  numEstimators: ['nEstimators'],
  numClusters: ['k'],
  maxIter: ['maxIterations', 'maxSteps'],
  nInit: ['numInit'],
  strategy: ['system'],
  preprocessing: ['prepare'],
}

/** Converts `batch_size` to `batchSize`. */
const camelCase = (name: string): string => name.replaceAll(/_+([a-z0-9])/g, (_, letter: string) => letter.toUpperCase())

/** Finds the option that another library calls `wrong`. */
function familiarName(wrong: string, names: readonly string[]): string | undefined {
  const name = camelCase(wrong)
  if (names.includes(name)) return name
  return Object.hasOwn(familiar, name) ? familiar[name]!.find((ours) => names.includes(ours.split('.')[0]!)) : undefined
}

function unknownOption(where: string, wrong: string, names: readonly string[]): ConfigError {
  if (wrong === 'signal') {
    const calls = 'train(spec, { signal }) or model.fit(rows, { signal })'
    return new ConfigError(
      `${where}: no option signal here — expected it in the last argument of the call that does the long work, such as ${calls}`,
      { option: wrong },
    )
  }
  const nearest = familiarName(wrong, names) ?? names.find((name) => initials(name) === wrong.toLowerCase()) ?? nearestName(wrong, names)
  const fix = nearest === undefined ? 'leave it out' : `did you mean ${nearest}?`
  return new ConfigError(`${where}: no option ${wrong} — expected ${names.join(', ') || 'none'} (${fix})`, { option: wrong })
}

/** Abbreviates `learningRate` to `lr`. */
function initials(name: string): string {
  return name.replaceAll(/(?<=.)[a-z0-9]/g, '').toLowerCase()
}

/** Formats a value for an error message. Strings are quoted, and long values are shortened. */
export function shown(value: unknown): string {
  if (value === undefined) return 'nothing'
  if (typeof value === 'function') return value.name === '' ? 'a function' : `the function ${value.name}`
  if (isThenable(value)) return 'a Promise (put await before it)'
  if (typeof value === 'number' || typeof value === 'bigint' || typeof value === 'symbol') return String(value)
  if (ArrayBuffer.isView(value)) return `a ${value.constructor.name}`
  const text = jsonOf(typeof value === 'string' && isAddress(value) ? shownAddress(value) : value)
  if (text.length <= 80) return text
  return Array.isArray(value) ? `an array of ${value.length}` : typeof value === 'string' ? `${text.slice(0, 60)}…"` : 'another object'
}

/** `JSON.stringify` throws for cyclic objects. */
function jsonOf(value: unknown): string {
  try {
    return JSON.stringify(value) ?? 'another object'
  } catch {
    return 'another object'
  }
}
