import { isModuleFile } from '../../base/files/module-file.ts'
import type { AnySystem } from '../../systems/define.ts'

/** Whether `--system` is a file name instead of an id. */
export function isSystemFile(text: string): boolean {
  return isModuleFile(text) || text.startsWith('.') || text.startsWith('/')
}

/** Finds a system by id, or loads it from the user's file. @throws {ConfigError} if there is none */
export async function systemNamed(text: string): Promise<AnySystem> {
  if (isSystemFile(text)) return (await import('../../run/user-code/load-system.ts')).loadSystem(text)
  return (await import('../../systems/index.ts')).findSystem(text)
}
