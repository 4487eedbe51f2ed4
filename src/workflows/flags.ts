/** The options of a workflow are the flags of its command in camelCase. Its messages name them as flags. */
import { ConfigError, reworded, TuttiError } from '../base/errors.ts'

/** Part of the options of a workflow that refuses those which do not apply to a model. */
export interface Typed {
  /** The options that the user gave, as opposed to those that have their default. */
  readonly typed: readonly string[]
}

/** `globalBatchSize` → `global-batch-size`. */
export function kebabCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

/** Options of the library whose flags have other names. */
export const otherFlags: ReadonlyMap<string, string> = new Map([
  ['until.epochs', '--epochs'],
  ['until.steps', '--steps'],
  ['until.metric', '--until'],
  ['earlyStopping', '--patience'],
  ['mpirunArgs', '--mpirun-arg'],
])

/** The flag of a library option, such as `--global-batch-size` for `globalBatchSize`. */
export function flagOf(option: string): string {
  return otherFlags.get(option) ?? `--${kebabCase(option)}`
}

/** The names in the value of a flag, such as `a,"b,c"`. */
export function cellsOfFlag(text: string): string[] {
  return Array.from(text.matchAll(/"((?:[^"]|"")+)"|[^\s,][^,]*/g), ([all, quoted]) => quoted?.replaceAll('""', '"') ?? all.trim())
}

/** @param what - The kind of model or target @throws {ConfigError} if the user gave an option that is not among `applying` */
export function refuseOthers(who: string, flags: Typed, applying: readonly string[], what: string): void {
  const name = flags.typed.find((each) => !applying.includes(each))
  if (name === undefined) return
  const isNegated = Reflect.get(flags, name) === false
  const flag = isNegated ? `--no-${kebabCase(name)}` : flagOf(name)
  throw new ConfigError(`${who}: ${flag} does not apply to ${what} (leave the flag out)`)
}

/**
 * Code that a command shares with `tutti predict` names that command in its errors, so this renames them.
 * @param others - Further names that the errors may start with
 */
export function asErrorOf(command: string, thrown: unknown, ...others: readonly string[]): unknown {
  const area = new RegExp(`^(${['predict', ...others].join('|')}): `)
  if (thrown instanceof TuttiError) thrown.message = thrown.message.replace(area, `${command}: `)
  return thrown
}

/** Replaces the names of options in an error of the library with their flags. */
export function withFlags(error: unknown): unknown {
  if (!(error instanceof TuttiError)) return error
  const message = error.message
    .replace(/\bmaxTokens\b/, '--max-tokens')
    .replace(/\bimageSize\b/, '--image-size')
    .replace(/^predict: tokens (?=is too large)/, 'predict: --tokens ')
  return message === error.message ? error : reworded(error, message)
}
