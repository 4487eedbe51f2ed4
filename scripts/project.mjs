// Paths and helpers for all scripts.
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Root of the repository. */
export const root = join(dirname(fileURLToPath(import.meta.url)), '..')

/** Absolute path of something in the repository. */
export const at = (...parts) => join(root, ...parts)

/** Arguments for `node` that start a package's command: no shell and no .bin link is needed, so it works on Windows too. */
export function commandOf(packageName, binName = packageName.split('/').at(-1)) {
  const home = at('node_modules', packageName)
  const { bin } = JSON.parse(readFileSync(join(home, 'package.json'), 'utf8'))
  return join(home, typeof bin === 'string' ? bin : bin[binName])
}

/** Runs a program. Resolves with its exit code, or 1 if it could not start or was killed. */
export function run(command, args, options = {}) {
  return new Promise((resolve) => {
    const child = spawn(command, args, { cwd: root, stdio: 'inherit', ...options })
    child.on('close', (status) => resolve(status ?? 1))
    child.on('error', (error) => {
      process.stderr.write(`${command}: ${error.message}\n`)
      resolve(1)
    })
  })
}

/** Runs npm without install scripts. The flags undo those that a calling npm passes on, as in `npm pack --dry-run`. */
export function runNpm(args, options) {
  const shell = process.platform === 'win32'
  const flags = ['--ignore-scripts', '--dry-run=false', '--global=false', '--json=false', '--loglevel=error']
  return run(shell ? 'npm.cmd' : 'npm', [...args, ...flags], { shell, stdio: ['ignore', 2, 2], ...options })
}

/** The content of a JSON file. */
export const readJson = (file) => JSON.parse(readFileSync(file, 'utf8'))

/** Writes a generated file of the repository. With `--check`, it writes nothing, and fails if the file is out of date. */
export function writeOrCheck(path, wanted) {
  if (existsSync(at(path)) && readFileSync(at(path), 'utf8') === wanted) return
  if (!process.argv.includes('--check')) return writeFileSync(at(path), wanted)
  process.stderr.write(`${path} is out of date (run npm run docs)\n`)
  process.exitCode = 1
}

/** All files below a folder, sorted, without node_modules. */
export function filesBelow(folder) {
  if (!existsSync(folder)) return []
  const found = []
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.name === 'node_modules') continue
    const path = join(folder, entry.name)
    if (entry.isDirectory()) found.push(...filesBelow(path))
    else found.push(path)
  }
  return found.sort()
}

/** One hash for a set of files: names, sizes and times of change. */
export function fingerprint(files) {
  const hash = createHash('sha256')
  for (const file of files) {
    const { mtimeMs, size } = statSync(file)
    hash.update(`${relative(root, file)}\0${size}\0${mtimeMs}\n`)
  }
  return hash.digest('hex')
}

const stampOf = (name) => at('.build', `${name}.stamp`)

/** True when `name` was built from exactly these files. */
export function isFresh(name, print) {
  return existsSync(stampOf(name)) && readFileSync(stampOf(name), 'utf8') === print
}

/** Records the fingerprint of the files from which `name` was built. */
export function writeStamp(name, print) {
  mkdirSync(at('.build'), { recursive: true })
  writeFileSync(stampOf(name), print)
}
