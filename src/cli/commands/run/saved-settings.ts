import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isModuleFile } from '../../../base/files/module-file.ts'
import { objectIn } from '../../../base/files/object-in.ts'
import { replaceFile } from '../../../base/files/replace-file.ts'
import { portableSource } from '../../../data/remote/remote-source.ts'
import { plainModel } from '../../../experiments/workloads/own-defaults.ts'
import { notResumable, settingsFile, settingsText } from '../../files/record-folder.ts'
import type { RunSettings } from '../../options/run-options.ts'
import { isSystemFile } from '../../options/user-system.ts'
import { isTrained } from './fine-tune.ts'

/** Saves the settings in the run folder, which must exist, so that `--resume` needs no other flag. */
export function rememberSettings(dir: string, settings: RunSettings): void {
  replaceFile(join(dir, settingsFile), Buffer.from(textOf(settings)))
}

/** Whether the run in a folder has these settings. */
export function hasSettings(dir: string, settings: RunSettings): boolean {
  const anyVersion = { isUntyped: false }
  return textOf({ ...recallSettings(dir), ...anyVersion }) === textOf({ ...settings, ...anyVersion })
}

function textOf(settings: RunSettings): string {
  const { system, data, edges, model, environment, hostsFrom } = settings
  return settingsText({
    ...(data !== undefined && { isLegacy: false, isUntyped: false }),
    ...settings,
    ...(hostsFrom !== undefined && { hostsFrom: resolve(hostsFrom) }),
    ...(system !== undefined && isSystemFile(system) ? { system: resolve(system) } : {}),
    ...(data === undefined || 'group' in settings ? {} : { data: portableSource(data) }),
    ...(edges !== undefined && { edges: portableSource(edges) }),
    ...(model !== undefined && !model.startsWith('hf:') && (isSystemFile(model) || isTrained(model)) ? { model: resolve(model) } : {}),
    ...(environment !== undefined && isModuleFile(environment) ? { environment: resolve(environment) } : {}),
  })
}

/** The settings that the folders of older versions lack. */
const olderDefaults = { model: plainModel, isLegacy: true, isUntyped: true }

export function recallSettings(dir: string): RunSettings {
  const path = join(dir, settingsFile)
  const remembered: RunSettings | undefined = existsSync(path) ? objectIn(readFileSync(path, 'utf8')) : undefined
  if (typeof (remembered?.system ?? remembered?.workload ?? remembered?.data ?? remembered?.environment) !== 'string')
    throw notResumable(dir, settingsFile, 'a run that `tutti run` started')
  // An injected fault has already happened, so it is not repeated.
  const { fault: _, ...settings } = remembered as RunSettings
  return settings.data === undefined ? settings : { ...olderDefaults, ...settings }
}
