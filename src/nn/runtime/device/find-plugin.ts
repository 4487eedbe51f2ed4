/** Finds XLA's plugin and NVIDIA's libraries, which `tutti install gpu` or pip installs. Python itself is never started. */
import { existsSync, readdirSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, delimiter, dirname, join, resolve } from 'node:path'
import { BackendError } from '../../../base/errors.ts'
import { cacheFolder } from '../../../base/files/search-path.ts'
import { keepLoaded } from '../../../base/memory/keep-loaded.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { cudaRelease } from './cuda-release.ts'
import { preferOwnToolkit } from './cuda-toolkit.ts'

export const installPlugin = 'tutti install gpu'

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

export const namedPluginFix = `correct TUTTI_XLA_PLUGIN, or unset it and run ${installPlugin}`

/** @throws {BackendError} BACKEND if there is no plugin */
export function findPlugin(environment = process.env): string {
  const fix = `run ${installPlugin}, and check it with tutti doctor; or use the device cpu`
  if (process.platform !== 'linux')
    throw new BackendError(faultText('gpu: there is no plugin for this system', 'Linux', process.platform, 'use the device cpu'))
  const named = environment['TUTTI_XLA_PLUGIN']
  if (named && existsSync(named)) return resolve(named)
  if (named)
    throw new BackendError(faultText('gpu: TUTTI_XLA_PLUGIN names no file', 'a plugin of XLA', named, namedPluginFix), {
      fix: namedPluginFix,
    })
  const found = ownPlugin(environment) ?? pluginOfPip(environment)
  if (found !== undefined) return found
  const expected = "it in tutti's cache or in the active Python environment"
  throw new BackendError(faultText("gpu: XLA's plugin is not installed", expected, 'neither', fix))
}

/** A worker gets the `XDG_CACHE_HOME` of its driver. If its host lacks that folder, the installation is in the default cache. */
function ownPlugin(environment: NodeJS.ProcessEnv): string | undefined {
  const caches = [cacheFolder(environment), cacheFolder({})]
  return caches.map((cache) => resolve(cache, cudaRelease.folder, cudaRelease.plugin)).find(existsSync)
}

function pluginOfPip(environment: NodeJS.ProcessEnv): string | undefined {
  return pythonPrefixes(environment)
    .flatMap((prefix) => matching(join(prefix, 'lib'), /^python3/))
    .flatMap((python) => matching(python, /^(site|dist)-packages$/))
    .flatMap((packages) => matching(join(packages, 'jax_plugins'), /^xla_cuda\d+$/))
    .flatMap((folder) => matching(folder, /^xla_cuda_plugin\.so$/))[0]
}

/** The major version of CUDA that a plugin needs. Undefined for the CPU plugin, and for a plugin that was moved out of its folder. */
export function cudaMajorOf(plugin: string): number | undefined {
  const [, major] = /^xla_cuda(\d+)$/.exec(basename(dirname(plugin))) ?? []
  return major === undefined ? undefined : Number(major)
}

/** The libraries that were installed together with the plugin. @param name - A pattern for their names, without `lib` and `.so` */
export function librariesBeside(plugin: string, name: string): string[] {
  const ofPip = matching(join(dirname(plugin), '../../nvidia'), /./).map((folder) => join(folder, 'lib'))
  const ofConda = join(dirname(plugin), '../../../..')
  // An environment may also have the libraries of another CUDA, for PyTorch.
  const version = /^(cudnn|nccl)/.test(name) ? '\\d+' : `${cudaMajorOf(plugin)}(\\.\\d+)?`
  const pattern = new RegExp(`^lib${name}\\.so\\.${version}$`)
  const files = ofPip.flatMap((folder) => matching(folder, pattern))
  return files.length === 0 && existsSync(join(ofConda, '../conda-meta')) ? matching(ofConda, pattern) : files
}

/** Each library comes after those that it needs. */
const loadingOrder = ['cudart', 'nvrtc-builtins', 'nvrtc', 'cublasLt', 'cublas', 'cudnn', 'cudnn_graph', 'cudnn_ops', 'cudnn_\\w+']

/**
 * Makes the plugin use the libraries and programs that were installed with it. Call it before the plugin is loaded. By itself, cuDNN would
 * not find NVRTC, and would take its own parts from another cuDNN in `LD_LIBRARY_PATH`.
 */
export function loadNvidiaLibraries(plugin: string): void {
  const major = cudaMajorOf(plugin)
  if (major === undefined) return
  for (const name of loadingOrder) for (const file of librariesBeside(plugin, name)) keepLoaded(file)
  preferOwnToolkit(plugin, { major, hasNvJitLink: librariesBeside(plugin, 'nvJitLink').length > 0 })
}
