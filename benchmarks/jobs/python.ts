import { spawnSync } from 'node:child_process'

export const python = process.env['TUTTI_PYTHON'] || 'python3'

const found: Record<string, string> = {}

/** The versions of the packages that {@link missingOf} has found. */
export const versions = (): Readonly<Record<string, string>> => found

/** Says how to install the packages, unless Python has them all. */
export function missingOf(packages: readonly string[]): string | undefined {
  const script = 'import importlib.metadata as m, json, sys; print(json.dumps({name: m.version(name) for name in sys.argv[1:]}))'
  const { status, stdout } = spawnSync(python, ['-c', script, ...packages], { encoding: 'utf8' })
  if (status !== 0) return `pip install ${packages.join(' ')}`
  Object.assign(found, JSON.parse(stdout))
  return undefined
}
