/** Asks NVIDIA's driver and libraries about themselves, and explains why they cannot run a plugin. No call reserves memory on a GPU. */
import { BackendError, messageOf } from '../../../base/errors.ts'
import { keepLoaded } from '../../../base/memory/keep-loaded.ts'
import { koffi, requireKoffi } from '../../../base/memory/koffi.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { toolkitParts } from './cuda-toolkit.ts'
import { cudaMajorOf, installPlugin, librariesBeside } from './find-plugin.ts'

type Library = ReturnType<typeof koffi.load>

/** The oldest driver, compute capability and cuDNN for the plugin of each CUDA. */
const oldest: Readonly<Partial<Record<number, { readonly driver: number; readonly capability: number; readonly cudnn: number }>>> = {
  12: { driver: 525, capability: 5.2, cudnn: 90_800 },
  13: { driver: 580, capability: 7.5, cudnn: 91_200 },
}

const useCuda12 = 'set TUTTI_XLA_PLUGIN to the plugin of the Python package jax[cuda12]'
const mixedDriver = [
  "a libcuda.so.1 that does not match the kernel's driver",
  "restart the machine after an update of the driver, or remove CUDA's compat folder from LD_LIBRARY_PATH",
] as const

/** The meaning and the fix of the usual errors of `cuInit`. */
const startErrors: Readonly<Partial<Record<number, readonly [got: string, fix: string]>>> = {
  34: ["the toolkit's stub of libcuda.so.1", 'remove the folder stubs from LD_LIBRARY_PATH'],
  802: ['GPUs that wait for their switch', 'start the service nvidia-fabricmanager'],
  803: mixedDriver,
  804: mixedDriver,
  999: ['an unknown failure', 'restart the machine, or reload the kernel module nvidia_uvm'],
}
const noDevice = 100

/** `tutti doctor` shows the fix in a separate line. */
const fault = (what: string, expected: string, got: string, fix: string): BackendError =>
  new BackendError(faultText(`gpu: ${what}`, expected, got, fix), { fix })

/** Libraries that have started threads must never be unloaded. */
function load(file: string): Library {
  keepLoaded(file)
  return koffi.load(file)
}

/** Calls a function that writes its result to its first argument. */
function ask(library: Library, name: string, ...args: readonly number[]): number {
  const result = new Int32Array(1)
  library.func(name, 'int', ['void *', ...args.map(() => 'int')])(result, ...args)
  return result[0]
}

function loadDriver(): Library {
  requireKoffi()
  try {
    return load('libcuda.so.1')
  } catch {
    const fix = "install NVIDIA's driver, or start the container with --gpus all; then check it with tutti doctor"
    throw fault('there is no GPU', 'one from NVIDIA', 'no driver', fix)
  }
}

/** Counts only the GPUs of `CUDA_VISIBLE_DEVICES`. @throws {BackendError} BACKEND if there is none */
export function countGpus(): number {
  const driver = loadDriver()
  const status = Number(driver.func('int cuInit(unsigned int flags)')(0))
  if (status !== 0 && status !== noDevice) {
    const [meaning, fix] = startErrors[status] ?? ['a failure', 'check nvidia-smi, or use the device cpu']
    throw fault("NVIDIA's driver does not start", 'a working driver', `${meaning}, error ${status} of CUDA`, fix)
  }
  const count = status === 0 ? ask(driver, 'cuDeviceGetCount') : 0
  if (count > 0) return count
  const visible = process.env['CUDA_VISIBLE_DEVICES']
  if (visible === undefined) throw fault('there is no GPU', 'one from NVIDIA', 'none', 'check nvidia-smi, or use the device cpu')
  throw fault('there is no GPU', 'one from NVIDIA', `none in CUDA_VISIBLE_DEVICES='${visible}'`, 'correct or unset that variable')
}

/** CUDA writes 12.8 as 12080. */
const cudaText = (version: number): string => `${Math.floor(version / 1000)}.${Math.floor(version / 10) % 100}`
/** cuBLAS and cuDNN write 9.12.1 as 91201. */
const libraryText = (version: number): string => `${Math.floor(version / 10_000)}.${Math.floor(version / 100) % 100}.${version % 100}`

const capabilityAttributes = { major: 75, minor: 76 }

/** @throws {BackendError} BACKEND unless the driver and the first GPU can run this major version of CUDA */
export function requireDriver(major: number): void {
  countGpus()
  const [driver, least] = [loadDriver(), oldest[major]]
  const version = ask(driver, 'cuDriverGetVersion')
  if (version < 1000 * major) {
    const expected = `${least ? `version ${least.driver} or newer` : 'a driver'} for CUDA ${major}`
    const fix = version >= 12_000 ? `update the driver, or ${useCuda12}` : 'update the driver'
    throw fault("NVIDIA's driver is too old", expected, `one for CUDA ${cudaText(version)}`, fix)
  }
  const attribute = (number: number): number => ask(driver, 'cuDeviceGetAttribute', number, 0)
  const capability = `${attribute(capabilityAttributes.major)}.${attribute(capabilityAttributes.minor)}`
  if (least && Number(capability) < least.capability) {
    const fix = major > 12 ? useCuda12 : 'use the device cpu'
    throw fault(`the GPU is too old for CUDA ${major}`, `compute capability ${least.capability} or more`, capability, fix)
  }
}

/** The copy that the plugin uses: its own, or else that of the system. */
function libraryFile(plugin: string, name: string): string {
  return librariesBeside(plugin, name)[0] ?? `lib${name}.so.${name.startsWith('cudnn') ? 9 : cudaMajorOf(plugin)}`
}

const loadLibrary = (plugin: string, name: string): Library => load(libraryFile(plugin, name))

const cudnnVersion = (plugin: string): number => Number(loadLibrary(plugin, 'cudnn').func('size_t cudnnGetVersion()')())

/** `libcudnn` itself only forwards calls, so a missing dependency shows in its first part. */
const neededLibraries = { cudart: "CUDA's runtime", cublas: 'cuBLAS', cudnn: 'cuDNN', cudnn_graph: 'cuDNN' }

function requireLibraries(plugin: string, major: number): void {
  for (const [name, title] of Object.entries(neededLibraries)) {
    try {
      loadLibrary(plugin, name)
    } catch (error) {
      const got = messageOf(error).replace('Failed to load shared library', libraryFile(plugin, name))
      const fix = got.includes('libz.so') ? "install the system's package of zlib" : `run ${installPlugin}`
      throw fault(`${title} cannot be loaded`, 'it beside the plugin, or in LD_LIBRARY_PATH', got, fix)
    }
  }
  const [version, least] = [cudnnVersion(plugin), oldest[major]?.cudnn ?? 0]
  if (version < least) throw fault('cuDNN is too old', `${libraryText(least)} or newer`, libraryText(version), `run ${installPlugin}`)
}

function requireToolkit(plugin: string, major: number): void {
  const { hasPtxas, hasLibdevice } = toolkitParts(plugin, major)
  const missing = (part: string): BackendError =>
    fault(`${part} is missing`, "it beside the plugin, or in CUDA's toolkit", 'neither', `run ${installPlugin}, or set CUDA_HOME`)
  // XLA can also assemble its kernels with this library.
  if (!hasPtxas && optional(() => loadLibrary(plugin, 'nvJitLink')) === undefined) throw missing('ptxas')
  if (!hasLibdevice) throw missing('libdevice')
}

/** XLA itself would fail later, and give the reason only in its log. @throws {BackendError} BACKEND if the plugin lacks something */
export function requireNvidia(pluginFile: string): void {
  const major = cudaMajorOf(pluginFile)
  if (major === undefined) return void countGpus()
  requireDriver(major)
  requireLibraries(pluginFile, major)
  requireToolkit(pluginFile, major)
}

function optional<Result>(work: () => Result): Result | undefined {
  try {
    return work()
  } catch {
    return undefined
  }
}

const knownVersions = new Map<string, Record<string, string>>()

/**
 * The versions that a plugin uses: `driver` (the newest CUDA that it supports), `runtime`, `cublas` and `cudnn`. It never throws, and
 * leaves out the parts that cannot be loaded.
 */
export function nvidiaVersions(pluginFile: string): Record<string, number | string> {
  const ofPlugin = {
    runtime: () => cudaText(ask(loadLibrary(pluginFile, 'cudart'), 'cudaRuntimeGetVersion')),
    cublas: () => libraryText(Number(loadLibrary(pluginFile, 'cublasLt').func('size_t cublasLtGetVersion()')())),
    cudnn: () => libraryText(cudnnVersion(pluginFile)),
  }
  const readers = { driver: () => cudaText(ask(loadDriver(), 'cuDriverGetVersion')), ...(cudaMajorOf(pluginFile) && ofPlugin) }
  return knownVersions.getOrInsertComputed(pluginFile, () => {
    const versions: Record<string, string> = {}
    for (const [name, read] of Object.entries(readers)) optional(() => (versions[name] = read()))
    return versions
  })
}
