import { spawnSync } from 'node:child_process'

/** One line of `tutti doctor`. */
export interface Check {
  readonly name: string
  /** `ok`: installed and working. `missing`: optional and not installed. `problem`: required and not working, which gives exit code 1. */
  readonly status: 'ok' | 'missing' | 'problem'
  readonly detail: string
  /** How to fix it. Always present unless the status is `ok`. */
  readonly mend?: string
}

export const ok = (name: string, detail: string): Check => ({ name, status: 'ok', detail })
export const missing = (name: string, detail: string, mend: string): Check => ({ name, status: 'missing', detail, mend })
export const problem = (name: string, detail: string, mend: string): Check => ({ name, status: 'problem', detail, mend })

/** The standard output of a program. Undefined if it cannot be run, fails, or takes longer than ten seconds. */
export function outputOf(command: string, args: readonly string[]): string | undefined {
  const result = spawnSync(command, args, { encoding: 'utf8', timeout: 10_000, stdio: ['ignore', 'pipe', 'pipe'] })
  return result.status === 0 ? result.stdout.trim() : undefined
}

/** The command that installs a package on this operating system. */
export function installHint(debian: string, brew?: string): string {
  if (process.platform === 'darwin') return brew === undefined ? 'not available on macOS' : `brew install ${brew}`
  if (process.platform === 'win32') return 'not available on Windows'
  return `${process.getuid?.() === 0 ? '' : 'sudo '}apt-get install ${debian}`
}
