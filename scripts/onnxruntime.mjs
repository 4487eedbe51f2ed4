// Unpacks Microsoft's onnxruntime-node into node_modules. It is not listed in package.json, because package managers would run its
// install script, which downloads CUDA files from outside the npm registry.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { at, readJson, run, runNpm } from './project.mjs'

// To update, change onnxruntime-common in package.json, this hash (`npm view onnxruntime-node@VERSION dist.integrity`), and the files in
// onnxruntime-licences/, which Microsoft ships in the Python package of the same version.
const version = readJson(at('package.json')).dependencies['onnxruntime-common']
const integrity = 'sha512-twhs1C2C/BFkz1yc5OY0KIU2GUq6DURO7hD4bx5Q2Qy3nAMJwRXW8xU3NVczE29VA9lolLOYepoD8fjTGOfIqw=='

/** The folder of the package, with the libraries of all platforms. */
export const onnxruntimeHome = at('node_modules/onnxruntime-node')

/** `npm rebuild` also runs the scripts of packages that package.json does not list, so this removes the script and its dependencies. */
function removeInstallScript(folder) {
  const manifest = join(folder, 'package.json')
  const { name, version, license, main, scripts } = readJson(manifest)
  if (scripts === undefined) return
  // The manifest is replaced, not overwritten, because it may be a hard link into a package store.
  for (const path of [manifest, join(folder, 'script')]) rmSync(path, { recursive: true, force: true })
  writeFileSync(manifest, `${JSON.stringify({ name, version, license, main, type: 'commonjs' }, null, 2)}\n`)
}

/** Fetches the package from npm's cache or the registry if it is missing. @returns whether it is installed */
export function installOnnxruntime() {
  const manifest = join(onnxruntimeHome, 'package.json')
  if (existsSync(manifest) && readJson(manifest).version === version) {
    removeInstallScript(onnxruntimeHome)
    return true
  }
  process.stderr.write(`unpacking onnxruntime-node ${version} …\n`)
  mkdirSync(at('node_modules'), { recursive: true })
  const folder = mkdtempSync(at('node_modules/.onnxruntime-'))
  try {
    const problem = unpack(folder)
    if (problem !== undefined) process.stderr.write(`set-up: onnxruntime-node ${version} ${problem}\n`)
    return problem === undefined
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** @returns what failed, or undefined */
function unpack(cwd) {
  const options = { cwd, stdio: ['ignore', 'ignore', 2] }
  if (runNpm(['pack', `onnxruntime-node@${version}`, '--prefer-offline', '--pack-destination=.'], options) !== 0)
    return 'could not be fetched (check the connection to the npm registry)'
  const tarball = `onnxruntime-node-${version}.tgz`
  const hash = createHash('sha512').update(readFileSync(join(cwd, tarball)))
  const found = `sha512-${hash.digest('base64')}`
  if (found !== integrity) return `has the wrong hash — expected ${integrity}, got ${found} (check npm config get registry)`
  if (run('tar', ['-xzf', tarball], options) !== 0) return 'could not be unpacked (install tar, or free 400 MB of disk space)'
  const unpacked = join(cwd, 'package')
  removeInstallScript(unpacked)
  rmSync(onnxruntimeHome, { recursive: true, force: true })
  renameSync(unpacked, onnxruntimeHome)
  return undefined
}
