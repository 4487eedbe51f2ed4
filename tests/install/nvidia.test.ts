/** The checks of NVIDIA's driver and libraries. Each case needs its own process, because a process keeps its libraries. */
import { execFileSync, spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { runCommand } from '../cli/start-command.ts'
import { slow, slowExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { standInDriver, standInLibrary } from './stand-in-nvidia.ts'

const root = tempFolder('nvidia')
const [drivers, library] = [join(root, 'driver'), join(root, 'library.so')]
const sourceOf = (name: string): string => JSON.stringify(new URL(`../../src/nn/runtime/device/${name}`, import.meta.url).href)
const ofSystem = process.platform === 'linux' ? (spawnSync('/sbin/ldconfig', ['-p'], { encoding: 'utf8' }).stdout ?? '') : ''

/** Lays out the files of pip, except those that match `without`. @returns the plugin */
function pluginWith(major: number, without = /^$/): string {
  const packages = mkdtempSync(join(root, 'with space-'))
  const toolkit = major === 12 ? 'cuda_nvcc' : 'cu13'
  const files = [
    ...['cudart', 'cublas', 'cublasLt'].map((name) => `cu${major}/lib/lib${name}.so.${major}`),
    ...['cudnn', 'cudnn_graph', 'cudnn_engines_precompiled'].map((name) => `cudnn/lib/lib${name}.so.9`),
    `${toolkit}/bin/ptxas`,
    `${toolkit}/nvvm/libdevice/libdevice.10.bc`,
  ]
  for (const file of files.filter((name) => !without.test(name)).map((name) => join(packages, 'nvidia', name))) {
    mkdirSync(dirname(file), { recursive: true })
    copyFileSync(library, file)
  }
  return join(packages, `jax_plugins/xla_cuda${major}/xla_cuda_plugin.so`)
}

function check(plugin: string, variables: Record<string, string> = {}) {
  const script = `import { readFileSync } from 'node:fs'
import { loadNvidiaLibraries } from ${sourceOf('find-plugin.ts')}
import { nvidiaVersions, requireNvidia } from ${sourceOf('nvidia.ts')}
const plugin = process.argv[1]
loadNvidiaLibraries(plugin)
let error = ''
try { requireNvidia(plugin) } catch ({ message }) { error = message }
const loaded = readFileSync('/proc/self/maps', 'utf8')
console.log(JSON.stringify({ error, versions: nvidiaVersions(plugin), flags: process.env.XLA_FLAGS ?? '', loaded }))`
  const env = { LD_LIBRARY_PATH: drivers, ...variables }
  const printed = execFileSync(process.execPath, ['--input-type=module', '-e', script, plugin], { env, encoding: 'utf8' })
  return JSON.parse(printed) as { error: string; versions: object; flags: string; loaded: string }
}

describe.runIf(process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0)("NVIDIA's software", () => {
  beforeAll(() => {
    standInDriver(drivers)
    standInLibrary(library)
  })

  it("reports its versions, and comes from the plugin's own folders", () => {
    const { error, versions, flags, loaded } = check(pluginWith(13), { XLA_FLAGS: '--other' })
    expect(error).toBe('')
    expect(versions).toEqual({ driver: '13.0', runtime: '13.5', cublas: '13.11.0', cudnn: '9.30.0' })
    expect(flags).toMatch(/^--xla_gpu_cuda_data_dir=".*with space.*nvidia\/cu13" --xla_gpu_enable_libnvjitlink=false --other$/)
    expect(loaded).toContain('nvidia/cudnn/lib/libcudnn_engines_precompiled.so.9')
  })

  it.each([
    [{ DRIVER: '12080' }, /driver is too old — expected version 580 or newer for CUDA 13, got one for CUDA 12\.8 .*jax\[cuda12\]/],
    [{ CAPABILITY: '70' }, /GPU is too old for CUDA 13 .* 7\.5 or more, got 7\.0 .*jax\[cuda12\]/],
    [{ STATUS: '100', CUDA_VISIBLE_DEVICES: '' }, /there is no GPU.*CUDA_VISIBLE_DEVICES=''/],
    [{ STATUS: '803' }, /does not match the kernel's driver, error 803 .*restart/],
    [{ STATUS: '802' }, /nvidia-fabricmanager/],
    [{ CUDNN: '90100' }, /cuDNN is too old — expected 9\.12\.0 or newer, got 9\.1\.0 \(run tutti install gpu\)/],
  ])('is explained with %j', slowExcept(0), (variables, message) => {
    expect(check(pluginWith(13), variables).error).toMatch(message)
  })

  it('may be older for the plugin of CUDA 12', slow, () => {
    expect(check(pluginWith(12), { DRIVER: '12020', CAPABILITY: '70' }).error).toBe('')
    expect(check(pluginWith(12), { DRIVER: '11080' }).error).toMatch(/version 525 or newer for CUDA 12.*\(update the driver\)/)
  })

  it.skipIf(ofSystem.includes('libcuda.so.1'))('may have no driver', slow, () => {
    const { error, versions } = check(pluginWith(13), { LD_LIBRARY_PATH: '' })
    expect(error).toMatch(/got no driver \(install NVIDIA's driver/)
    expect(versions).not.toHaveProperty('driver')
  })

  it.for(['cuDNN', 'cuBLAS'])('may lack %s', slow, (title, { skip }) => {
    const name = `lib${title.toLowerCase()}`
    skip(ofSystem.includes(name), 'the system has it')
    expect(check(pluginWith(13, new RegExp(name))).error).toMatch(new RegExp(`${title} cannot be loaded.*${name}.*tutti install gpu`))
  })

  it.for(['ptxas', 'libdevice'])('may lack %s', slow, (part, { skip }) => {
    skip(['/usr/local/cuda', '/opt/cuda'].some(existsSync) || ofSystem.includes('nvJitLink'), 'the system has a toolkit')
    expect(check(pluginWith(13, new RegExp(part))).error).toMatch(new RegExp(`${part} is missing.*tutti install gpu, or set CUDA_HOME`))
  })

  it("may use the system's toolkit, or the one that the user names", slow, () => {
    const toolkit = join(pluginWith(13), '../../../nvidia/cu13')
    expect(check(pluginWith(13, /ptxas|libdevice/), { CUDA_HOME: toolkit })).toMatchObject({ error: '', flags: '' })
    const flags = `--xla_gpu_cuda_data_dir="${toolkit}"`
    expect(check(pluginWith(13), { XLA_FLAGS: flags })).toMatchObject({ error: '', flags })
  })

  it('tutti doctor names an old driver before the plugin is installed', slow, async () => {
    const variables = { LD_LIBRARY_PATH: drivers, DRIVER: '12040', HOME: root, VIRTUAL_ENV: root, XDG_CACHE_HOME: '', TUTTI_XLA_PLUGIN: '' }
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
    onTestFinished(() => void vi.unstubAllEnvs())
    const { checks } = JSON.parse((await runCommand(['doctor', '--json'])).stdout) as { checks: Record<string, string>[] }
    const { detail, mend } = checks.find(({ name }) => name === 'GPU')!
    expect(detail).toMatch(/no plugin.*driver is too old.*580.*CUDA 12\.4/)
    expect(mend).toMatch(/^update the driver.*tutti install gpu/)
  })
})
