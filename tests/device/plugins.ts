/** XLA's plugins. Importing this file lets all runs of the process use the CPU plugin as their GPU, and makes stale reads give NaN. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cudaRelease } from '../../src/nn/runtime/device/cuda-release.ts'
import { skipsWithout } from '../skips-without.ts'

const libraries = fileURLToPath(new URL('../../.build/xla/lib', import.meta.url))
const packages = join(libraries, existsSync(libraries) ? readdirSync(libraries)[0]! : '', 'site-packages')

export const cpuPlugin = join(packages, 'xla_plugins/xla_cpu_pjrt/xla_cpu_pjrt.so')
/** The `XDG_CACHE_HOME` in which the set-up has run `tutti install gpu`. */
export const cudaCache = fileURLToPath(new URL('../../.build/cuda', import.meta.url))
export const cudaPlugin = join(cudaCache, 'tutti', cudaRelease.folder, cudaRelease.plugin)

process.env['TUTTI_XLA_PLUGIN'] = cpuPlugin
process.env['TUTTI_XLA_SPOIL'] = '1'
// The programs of the tests run only a few times, so optimising them takes longer than it saves.
process.env['XLA_FLAGS'] = '--xla_backend_optimization_level=0 --xla_llvm_disable_expensive_passes=true'

/** Call it at the top of a file. */
export const lacksPlugins = (): boolean => skipsWithout("XLA's plugins", [cpuPlugin, cudaPlugin].every(existsSync))

export { relativeError } from '../../scripts/check-gpu/compare.ts'
