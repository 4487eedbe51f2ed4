/**
 * The wildcards of paths, on a disk and on S3. Node's `fs.glob` finds nothing for `Sales [2024]/*.csv`, and `path.matchesGlob` does not
 * match `data (1).csv` with `*(1).csv`. Neither can expand braces into the prefixes that a listing of S3 needs.
 */
import { createRequire } from 'node:module'
import { sep } from 'node:path'

export const wildcard = /[*?]|\[.+\]|\{.*(,|\.\.).*\}/

/** Few paths are patterns, so the package is loaded on demand. */
const minimatch = () => createRequire(import.meta.url)('minimatch') as typeof import('minimatch')

/** Expands `{a,b}.csv` to `a.csv` and `b.csv`. */
export function alternatives(pattern: string): string[] {
  return pattern.includes('{') ? minimatch().braceExpand(pattern.replaceAll(sep, '/')) : [pattern]
}

/** Tests the name of one file or folder. A name such as `a[1]` also fits itself. */
export function nameTest(pattern: string): (name: string) => boolean {
  if (!wildcard.test(pattern)) return (name) => name === pattern
  const { Minimatch } = minimatch()
  const matcher = new Minimatch(pattern, { dot: true, nobrace: true, nocomment: true, noext: true, nonegate: true })
  return (name) => name === pattern || matcher.match(name)
}

/** Tests whether the key of an object fits a pattern without alternatives, or is below a folder that fits. */
export function keyTest(pattern: string): (key: string) => boolean {
  const parts = pattern === '' ? [] : pattern.split('/')
  const tests = parts.map(nameTest)
  function fits(depth: number, names: readonly string[]): boolean {
    if (depth === parts.length) return true
    if (parts[depth] === '**') return names.some((_, at) => fits(depth + 1, names.slice(at)))
    return names.length > 0 && tests[depth](names[0]) && fits(depth + 1, names.slice(1))
  }
  return (key) => fits(0, key.split('/'))
}
