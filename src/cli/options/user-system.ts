import type { AnySystem } from '../../systems/define.ts'

/** Whether `--system` names a file of the user's rather than an id. */
export function isSystemFile(text: string): boolean {
  return /\.[mc]?[jt]s$/.test(text) || text.startsWith('.') || text.startsWith('/')
}

/** The system that an id or a file of the user's names. @throws {ConfigError} when there is none */
export async function systemNamed(text: string): Promise<AnySystem> {
  if (isSystemFile(text)) return (await import('../../user-code/load-system.ts')).loadSystem(text)
  return (await import('../../systems/index.ts')).findSystem(text)
}
