import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isModuleFile } from '../../../base/files/module-file.ts'
import { objectIn } from '../../../base/files/object-in.ts'
import { replaceFile } from '../../../base/files/replace-file.ts'
import { readText } from '../../../base/memory/machine.ts'
import { portableSource } from '../../../data/remote/remote-source.ts'
import { rowRulesOf } from '../../../run/launch/same-rows.ts'
import { commandFormat } from '../../../stored/command.ts'
import { headOf, upgraded } from '../../../stored/format.ts'
import { notResumable, settingsFile, settingsText } from '../../files/record-folder.ts'
import type { RunSettings } from '../../options/run-options.ts'
import { isSystemFile, unnamedCode } from '../../../run/user-code/named-code.ts'
import { isTrained } from '../../../workflows/run/fine-tune.ts'

/** Saves the settings in the run folder, which must exist, so that `--resume` needs no other flag. */
export function rememberSettings(dir: string, settings: RunSettings): void {
  replaceFile(join(dir, settingsFile), Buffer.from(textOf(settings)))
}

/** Whether the run in a folder has these settings. */
export function hasSettings(dir: string, settings: RunSettings): boolean {
  return textOf(recallSettings(dir)) === textOf(settings)
}

/** The record has the rules for the rows. */
function textOf({ rowRules: _, ...settings }: RunSettings): string {
  const { system, data, edges, model, environment, hostsFrom } = settings
  return settingsText({
    ...headOf(commandFormat),
    ...settings,
    ...(hostsFrom !== undefined && { hostsFrom: resolve(hostsFrom) }),
    ...(system !== undefined && isSystemFile(system) ? { system: resolve(system) } : {}),
    ...(data === undefined || 'group' in settings ? {} : { data: portableSource(data) }),
    ...(edges !== undefined && { edges: portableSource(edges) }),
    ...(model !== undefined && !model.startsWith('hf:') && (isSystemFile(model) || isTrained(model)) ? { model: resolve(model) } : {}),
    ...(environment !== undefined && isModuleFile(environment) ? { environment: resolve(environment) } : {}),
  })
}

export function recallSettings(dir: string): RunSettings {
  const path = join(dir, settingsFile)
  const stored = existsSync(path) ? objectIn(readFileSync(path, 'utf8')) : undefined
  // An injected fault has already happened, so it is not repeated.
  const { format: _, version: __, fault: ___, ...settings } = upgraded(commandFormat, stored ?? {}, path)
  if (typeof (settings['system'] ?? settings['workload'] ?? settings['data'] ?? settings['environment']) !== 'string')
    throw notResumable(dir, settingsFile, 'a run that `tutti run` started')
  return { ...settings, rowRules: rowRulesOf(dir) }
}

/** The command that resumes a run, with the flags for its own code. */
export function resumeCommand(dir: string): string {
  return ['tutti run --resume', dir, ...unnamedCode(objectIn(readText(join(dir, settingsFile)) ?? '') ?? {})].join(' ')
}
