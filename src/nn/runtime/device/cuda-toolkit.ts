/** XLA compiles with two parts of NVIDIA's toolkit: the assembler `ptxas`, and `libdevice`, which has the mathematical functions. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { findProgram } from '../../../base/files/find-program.ts'
import { koffi } from '../../../base/memory/koffi.ts'

const ptxas = 'bin/ptxas'
const libdevice = 'nvvm/libdevice/libdevice.10.bc'

/** The toolkit that is installed together with the plugin. It may be missing or incomplete. */
const ownToolkit = (plugin: string, major: number): string => join(dirname(plugin), '../../nvidia', major < 13 ? 'cuda_nvcc' : `cu${major}`)

/** The `process.env` of a thread is a copy, so this reads the value that XLA sees. */
const xlaFlags = (): string => (koffi.load(null).func('const char *getenv(const char *name)')('XLA_FLAGS') as string | null) ?? ''

/**
 * Adds the plugin's own toolkit to `XLA_FLAGS`, unless the user has chosen one. By itself, XLA prefers any toolkit of the system, however
 * old it is. It also compiles with any nvJitLink that it can load, instead of `ptxas`.
 */
export function preferOwnToolkit(
  plugin: string,
  { major, hasNvJitLink }: { readonly major: number; readonly hasNvJitLink: boolean },
): void {
  const [toolkit, given] = [ownToolkit(plugin, major), xlaFlags()]
  // The variable may also name a file of flags.
  const isChosen = given.includes('--xla_gpu_cuda_data_dir') || /^\s*[^\s-]/.test(given)
  if (isChosen || ![ptxas, libdevice].every((part) => existsSync(join(toolkit, part)))) return
  const flags = [`--xla_gpu_cuda_data_dir="${toolkit.replaceAll(/["\\]/g, '\\$&')}"`]
  if (!hasNvJitLink && !given.includes('nvjitlink')) flags.push('--xla_gpu_enable_libnvjitlink=false')
  koffi.load(null).func('int setenv(const char *name, const char *value, int overwrite)')('XLA_FLAGS', [...flags, given].join(' '), 1)
}

/** Which parts XLA will find. */
export function toolkitParts(plugin: string, major: number): { readonly hasPtxas: boolean; readonly hasLibdevice: boolean } {
  const flag = /--xla_gpu_cuda_data_dir=(?:"(.*?)"|'(.*?)'|(\S+))/.exec(xlaFlags())
  const chosen = flag?.[1] ?? flag?.[2] ?? flag?.[3]
  const ofConda = join(dirname(plugin), '../../../../..')
  const folders = [chosen, process.env['CUDA_HOME'], '/usr/local/cuda', '/opt/cuda', ownToolkit(plugin, major), ofConda]
  const has = (part: string): boolean => folders.some((folder) => folder !== undefined && existsSync(join(folder, part)))
  return { hasPtxas: has(ptxas) || findProgram('ptxas') !== undefined, hasLibdevice: has(libdevice) }
}
