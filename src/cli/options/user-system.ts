import { isSystemFile } from '../../run/user-code/named-code.ts'
import type { AnySystem } from '../../systems/define.ts'

/** Finds a system by id, or loads it from the user's file. @throws {ConfigError} if there is none */
export async function systemNamed(text: string): Promise<AnySystem> {
  if (isSystemFile(text)) return (await import('../../run/user-code/load-system.ts')).loadSystem(text)
  return (await import('../../systems/index.ts')).findSystem(text)
}
