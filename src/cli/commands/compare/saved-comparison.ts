/** The settings in the folder of a comparison, with which `--resume` continues or extends it. */
import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isModuleFile } from '../../../base/files/module-file.ts'
import { objectIn } from '../../../base/files/object-in.ts'
import { replaceFile } from '../../../base/files/replace-file.ts'
import type { Format } from '../../../experiments/publish/formats.ts'
import { portableSource } from '../../../data/remote/remote-source.ts'
import { comparisonFormat } from '../../../stored/comparison.ts'
import { headOf, upgraded } from '../../../stored/format.ts'
import { notResumable, settingsText } from '../../files/record-folder.ts'
import { type CompareSettings, parseSystem } from '../../options/compare-options.ts'
import { settingsOver } from '../../options/run-options.ts'
import { isSystemFile } from '../../../run/user-code/named-code.ts'

const file = 'comparison.json'

/** Paths become absolute, so that the comparison can be resumed from any folder. */
function withAbsolutePaths(settings: CompareSettings): CompareSettings {
  const absolute = (name: string): string => (isSystemFile(name) ? resolve(name) : name)
  const { systems, data, model, environment } = settings
  return {
    ...settings,
    ...(systems && { systems: systems.map((text) => text.replace(parseSystem(text).name, absolute)) }),
    ...(data !== undefined && { data: portableSource(data) }),
    ...(model !== undefined && { model: absolute(model) }),
    ...(environment !== undefined && isModuleFile(environment) && { environment: resolve(environment) }),
  }
}

/** The command lines that have built a comparison, and the formats that it has been written in. */
export interface History {
  readonly commands: readonly string[]
  readonly formats: readonly Format[]
}

function savedIn(dir: string): Readonly<Record<string, unknown>> | undefined {
  const path = join(dir, file)
  const found = existsSync(path) ? objectIn(readFileSync(path, 'utf8')) : undefined
  if (!found) return undefined
  const { form: _, version: __, ...saved } = upgraded(comparisonFormat, found, path)
  return saved
}

/** Adds a call to the history of a folder, so that the report shows all commands, and no exported file is outdated. */
export function extendedHistory(dir: string, call: History): History {
  const { commands, formats } = (savedIn(dir)?.['history'] ?? {}) as Partial<History>
  const joined = <T>(saved: unknown, added: readonly T[]): T[] => [...new Set([...(Array.isArray(saved) ? (saved as T[]) : []), ...added])]
  return { commands: joined(commands, call.commands), formats: joined(formats, call.formats) }
}

/** @param defaults - The lists that the settings leave to the library, so that a later call can extend them */
export function rememberComparison(dir: string, settings: CompareSettings, defaults: CompareSettings, history: History): void {
  const { minutes: _, retryFailed: __, ...lasting } = withAbsolutePaths({ ...defaults, ...settings })
  replaceFile(join(dir, file), Buffer.from(settingsText({ ...headOf(comparisonFormat), ...lasting, history })))
}

/** The saved settings with the given ones. A given list extends the saved list, and any other setting replaces the saved one. */
export function extendedComparison(dir: string, given: CompareSettings): CompareSettings {
  const saved = savedIn(dir) as CompareSettings | undefined
  const names = ['systems', 'workloads', 'fabrics', 'workers', 'rows'] as const
  if (saved === undefined || names.some((name) => !Array.isArray(saved[name] ?? []))) throw notResumable(dir, file, '`tutti compare`')
  const added = withAbsolutePaths(given)
  const lists = names.flatMap((name) => {
    const all = new Set([...(saved[name] ?? []), ...(added[name] ?? [])])
    return all.size === 0 ? [] : [[name, [...all]] as const]
  })
  return { ...settingsOver(saved, added), ...Object.fromEntries(lists) }
}
