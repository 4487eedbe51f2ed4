/** Finds XLA's plugin and NVIDIA's libraries, which pip installs. Python itself is never started. */
import { existsSync, readdirSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { BackendError } from '../../../base/errors.ts'
import { keepLoaded } from '../../../base/memory/keep-loaded.ts'
import { faultText } from '../../../base/text/fault-text.ts'

export const installPlugin = 'pip install "jax[cuda13]<=0.12.2"'

/** The entries of a folder whose names match, with the newest version first. */
function matching(folder: string, pattern: RegExp): string[] {
  try {
    const names = readdirSync(folder).filter((name) => pattern.test(name))
    return names.sort((a, b) => b.localeCompare(a, 'en', { numeric: true })).map((name) => join(folder, name))
  } catch {
    return []
  }
}

/** The active Python environment, or else the places where pip installs without one. */
function pythonPrefixes({ VIRTUAL_ENV, CONDA_PREFIX, PATH = '' }: NodeJS.ProcessEnv): string[] {
  const active = VIRTUAL_ENV || CONDA_PREFIX
  if (active) return [active]
  const onPath = PATH.split(delimiter).find((folder) => existsSync(join(folder, 'python3')))
  return [...(onPath ? [dirname(onPath)] : []), join(homedir(), '.local'), '/usr/local']
}

/** @throws {BackendError} BACKEND if there is no plugin */
export function findPlugin(environment = process.env): string {
  const fix = `${installPlugin}, and check it with tutti doctor; or use the device cpu`
  if (process.platform !== 'linux')
    throw new BackendError(faultText('gpu: there is no plugin for this system', 'Linux', process.platform, 'use the device cpu'))
  const named = environment['TUTTI_XLA_PLUGIN']
  if (named && existsSync(named)) return resolve(named)
  if (named) throw new BackendError(faultText('gpu: TUTTI_XLA_PLUGIN names no file', 'a plugin of XLA', named, `correct it, or ${fix}`))
  const [found] = pythonPrefixes(environment)
    .flatMap((prefix) => matching(join(prefix, 'lib'), /^python3/))
    .flatMap((python) => matching(python, /^(site|dist)-packages$/))
    .flatMap((packages) => matching(join(packages, 'jax_plugins'), /^xla_cuda\d+$/))
    .flatMap((folder) => matching(folder, /^xla_cuda_plugin\.so$/))
  if (found !== undefined) return found
  throw new BackendError(
    faultText("gpu: XLA's plugin is not installed", 'it in the active Python environment, or TUTTI_XLA_PLUGIN', 'neither', fix),
  )
}

/** Loads the libraries that pip has installed beside the plugin. They need each other, and cuDNN would not find NVRTC by itself. */
export function loadNvidiaLibraries(plugin: string): void {
  const folders = matching(join(dirname(plugin), '../../nvidia'), /./).map((folder) => join(folder, 'lib'))
  for (const name of ['cudart', 'nvrtc', 'cublasLt', 'cublas', 'cudnn'])
    for (const file of folders.flatMap((folder) => matching(folder, new RegExp(`^lib${name}\\.so\\.\\d+$`)))) keepLoaded(file)
}
