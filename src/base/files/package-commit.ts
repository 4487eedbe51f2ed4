import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'

/** The Git commit of this package, with a plus if its sources were changed since. Undefined unless it runs from a clone. */
export function packageCommit(): string | undefined {
  const cwd = dirname(createRequire(import.meta.url).resolve('tutti/package.json'))
  if (!existsSync(join(cwd, '.git'))) return undefined
  const git = (...args: string[]): string => spawnSync('git', args, { cwd, encoding: 'utf8' }).stdout?.trim() ?? ''
  const commit = git('rev-parse', '--short=8', 'HEAD')
  return commit === '' ? undefined : `${commit}${git('--no-optional-locks', 'status', '--porcelain', '--', 'src') === '' ? '' : '+'}`
}
