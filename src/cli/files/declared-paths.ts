/** A command declares what each of its paths is for, where it defines the argument or option. The rules for paths read only this. */
import { Argument, type Command, Option } from 'commander'

export interface PathUse {
  /**
   * | Kind | The path names | It may be remote |
   * | --- | --- | --- |
   * | `table` | rows to read | yes |
   * | `source` | rows that the library reads as they arrive | yes, also at a broker |
   * | `model` | a model to use, or its run folder | yes |
   * | `records` | run folders, of which only the records are read | yes |
   * | `run` | the run folder to write | on S3 |
   * | `resumed` | the run folder to continue; as a switch, it means the folder of the kind `run` | on S3 |
   * | `input` | anything else that is read | no |
   * | `output` | the one file with the result, which must destroy no input | no |
   * | `report` | anything else that is written | no |
   * | `unchecked` | something that the command only passes on | |
   */
  readonly kind: 'table' | 'source' | 'model' | 'records' | 'run' | 'resumed' | 'input' | 'output' | 'report' | 'unchecked'
  /** For a table: the command saves its address, and so fetches it itself. */
  readonly keepsAddress?: boolean
  /** For a table: the user may name it as the output too. */
  readonly isReplaceable?: boolean
  /** For an output: the command writes it while it reads, instead of replacing it at the end. */
  readonly writesInPlace?: boolean
  /** For an output: it may name the model of the run folder, because both have the same content. */
  readonly isModelOfRun?: boolean
  /** For an output: a path with a final slash is a folder of parts, which the command checks itself. It may be on S3. */
  readonly mayHaveParts?: boolean
  /** For an output that may also be a folder: the endings of a file. */
  readonly fileEndings?: readonly string[]
}

const uses = new WeakMap<Argument | Option, PathUse>()

export function declarePath<Declared extends Argument | Option>(declared: Declared, use: PathUse | PathUse['kind']): Declared {
  uses.set(declared, typeof use === 'string' ? { kind: use } : use)
  return declared
}

export const pathArgument = (use: PathUse | PathUse['kind'], name: string, help: string): Argument =>
  declarePath(new Argument(name, help), use)

export const pathOption = (use: PathUse | PathUse['kind'], flags: string, help: string): Option => declarePath(new Option(flags, help), use)

/** An argument or option of a parsed command. */
export interface DeclaredPath extends PathUse {
  /** The flag, or the name of the command for an argument. Errors begin with it. */
  readonly where: string
  /** A path, a list of paths, true for a switch, or undefined. */
  readonly get: () => unknown
  readonly set: (value: unknown) => void
}

/** An undeclared argument, such as an id, counts as an `input`. So an address is refused before an error can quote its login. */
export function declaredPaths(command: Command): DeclaredPath[] {
  const args = command.registeredArguments.map(
    (argument, at): DeclaredPath => ({
      ...(uses.get(argument) ?? { kind: 'input' }),
      where: command.name(),
      get: () => command.processedArgs[at],
      set: (value) => void command.processedArgs.splice(at, 1, value),
    }),
  )
  const options = command.options
    .filter((option) => uses.has(option))
    .map(
      (option): DeclaredPath => ({
        ...uses.get(option)!,
        where: option.long!,
        get: () => command.getOptionValue(option.attributeName()),
        set: (value) => void Object.assign(command.opts(), { [option.attributeName()]: value }),
      }),
    )
  return [...args, ...options]
}

export const textsOf = (value: unknown): string[] => [value].flat(2).filter((each) => typeof each === 'string')

/** The paths that the user has given for some arguments and options. */
export const givenPaths = (declared: readonly DeclaredPath[]): string[] => declared.flatMap(({ get }) => textsOf(get()))

export const ofKind = (declared: readonly DeclaredPath[], ...kinds: PathUse['kind'][]): DeclaredPath[] =>
  declared.filter(({ kind }) => kinds.includes(kind))
