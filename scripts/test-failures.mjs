// Remembers the failed checks and test files for `npm test -- --failed`. A failure stays until the same tests pass.
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { at, readJson } from './project.mjs'

const file = at('.build/failed.json')

/**
 * Each failure has a `kind`, a `name`, and the `set` of its run (`quick`, `slow`, `release` or `all`). The kind is `check`, `file`, or
 * `filter` if a run failed outside its files.
 */
export function readFailures() {
  const failures = existsSync(file) ? readJson(file) : []
  return failures.filter(({ kind, name }) => kind !== 'file' || existsSync(at(name)))
}

/** Writes the outcome at once, so that it survives an interrupted run. */
export function rememberOutcome({ kind, name, set = 'all' }, hasPassed) {
  const isRepeated = (old) => old.kind === kind && old.name === name && (set === 'all' || old.set === set)
  const failures = readFailures().filter((old) => !isRepeated(old))
  if (!hasPassed) failures.push({ kind, name, set })
  mkdirSync(at('.build'), { recursive: true })
  writeFileSync(`${file}.${process.pid}`, JSON.stringify(failures))
  renameSync(`${file}.${process.pid}`, file)
}
