// Unpacks Microsoft's onnxruntime-node into node_modules. It is not listed in package.json, because package managers would run its
// install script, which downloads CUDA files from outside the npm registry.
import { createHash } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { at, readJson, run, runNpm } from './project.mjs'

// To update, change onnxruntime-common in package.json, this hash (`npm view onnxruntime-node@VERSION dist.integrity`), and the files in
// onnxruntime-licences/, which Microsoft ships in the Python package of the same version.
const version = readJson(at('package.json')).dependencies['onnxruntime-common']
const integrity = 'sha512-ijnSghbDHVWaQ2nDPmVccPlCHI8kH1Mx1aJ4a/qzRP16bBcVs4E3EqZQKZCkhWnbqN1tuQWxagimFtDpbPYYQw=='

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

/** Installs the package if it is missing. @returns whether it is installed */
export async function installOnnxruntime() {
  const manifest = join(onnxruntimeHome, 'package.json')
  if (!existsSync(manifest) || readJson(manifest).version !== version) return reinstallOnnxruntime(Promise.resolve(true))
  removeInstallScript(onnxruntimeHome)
  return true
}

/**
 * Fetches the package from npm's cache or the registry. It is unpacked outside node_modules, so that `npm ci` can run meanwhile.
 * @param hasNodeModules - Resolves with true when node_modules is ready for the package
 * @returns whether it is installed
 */
export async function reinstallOnnxruntime(hasNodeModules) {
  process.stderr.write(`unpacking onnxruntime-node ${version} …\n`)
  mkdirSync(at('.build'), { recursive: true })
  const folder = mkdtempSync(at('.build/onnxruntime-'))
  try {
    const problem = await unpack(folder)
    if (problem !== undefined) process.stderr.write(`set-up: onnxruntime-node ${version} ${problem}\n`)
    if (problem !== undefined || !(await hasNodeModules)) return false
    removeInstallScript(join(folder, 'package'))
    replaceFolder(join(folder, 'package'), onnxruntimeHome)
    return true
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** @returns what failed, or undefined */
async function unpack(cwd) {
  const options = { cwd, stdio: ['ignore', 'ignore', 2] }
  if ((await runNpm(['pack', `onnxruntime-node@${version}`, '--prefer-offline', '--pack-destination=.'], options)) !== 0)
    return 'could not be fetched (check the connection to the npm registry)'
  const tarball = `onnxruntime-node-${version}.tgz`
  const hash = createHash('sha512').update(readFileSync(join(cwd, tarball)))
  const found = `sha512-${hash.digest('base64')}`
  if (found !== integrity) return `has the wrong hash — expected ${integrity}, got ${found} (check npm config get registry)`
  if ((await run('tar', ['-xzf', tarball], options)) !== 0) return 'could not be unpacked (install tar, or free 400 MB of disk space)'
  return undefined
}

/** The last step is a rename, so that an interruption leaves no incomplete package. */
function replaceFolder(from, to) {
  rmSync(to, { recursive: true, force: true })
  mkdirSync(dirname(to), { recursive: true })
  try {
    renameSync(from, to)
  } catch (error) {
    // In a container, node_modules may be on another file system.
    if (error.code !== 'EXDEV') throw error
    cpSync(from, `${to}.part`, { recursive: true })
    renameSync(`${to}.part`, to)
  }
}
