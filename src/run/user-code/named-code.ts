/** A folder may come from someone else, so it never decides which code runs. The user must name that code again. */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { isModuleFile } from '../../base/files/module-file.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { importsModule } from '../../systems/reinforcement/parts/gym/gym-id.ts'

type Settings = Readonly<Record<string, unknown>>

/** Whether a system is named by its file instead of an id. */
export const isSystemFile = (text: string): boolean => isModuleFile(text) || text.startsWith('.') || text.startsWith('/')

/** The code that a value names, in a form that two spellings share. Undefined if it names none. */
type CodeOf = (value: string) => string | undefined

const fileIf =
  (isCode: (value: string) => boolean): CodeOf =>
  (value) =>
    isCode(value) ? resolve(value) : undefined
const pythonModule: CodeOf = (value) => (importsModule(value) ? value : undefined)
const isProgram = (path: string): boolean => ((statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & 0o111) !== 0

/** For each setting that can name code: its flag, and that code. An argument of mpirun can start any program. */
const codeSettings: Readonly<Record<string, readonly [flag: string, codeOf: CodeOf]>> = {
  system: ['--system', fileIf(isSystemFile)],
  systems: ['--systems', fileIf((value) => isSystemFile(value) || isModuleFile(value.split(':')[0]!))],
  model: ['--model', fileIf(isModuleFile)],
  environment: ['--environment', (value) => pythonModule(value) ?? fileIf(isModuleFile)(value)],
  workload: ['--workload', pythonModule],
  workloads: ['--workloads', pythonModule],
  hostsFrom: ['--hosts-from', fileIf(isProgram)],
  mpirunArg: ['--mpirun-arg', String],
  mpirunArgs: ['--mpirun-arg', String],
}

/**
 * The flags for the code that only a folder names.
 * @param settings - Those of the folder, with the user's over them
 * @param given - The user's own settings
 */
export function unnamedCode(settings: object, ...given: readonly object[]): string[] {
  return Object.entries(codeSettings).flatMap(([name, [flag, codeOf]]) => {
    const valuesIn = (each: object): string[] => [(each as Settings)[name] ?? []].flat().map(String)
    const named = given.flatMap(valuesIn).map(codeOf)
    const unnamed = valuesIn(settings).filter((value) => codeOf(value) !== undefined && !named.includes(codeOf(value)))
    return unnamed.map((value) => `${flag}${value.startsWith('-') ? '=' : ' '}${shellWord(value)}`)
  })
}

/** @throws {ConfigError} if there is {@link unnamedCode} */
export function requireNamedCode(who: string, settings: object, ...given: readonly object[]): void {
  const flags = unnamedCode(settings, ...given)
  if (flags.length > 0) throw new ConfigError(shownText(`${who}: the folder names code to run (if you trust it, add ${flags.join(' ')})`))
}
