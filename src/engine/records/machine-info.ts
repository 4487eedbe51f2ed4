import { arch, cpus, platform, release } from 'node:os'
import { availableCores, machineMemory, readText } from '../../base/memory/machine.ts'
import type { MachineInfo } from './record.ts'

/** The instruction sets that affect native speed, widest first: the flag in /proc/cpuinfo and the common name. */
const instructionSets: readonly (readonly [flag: string, name: string])[] = [
  ['amx_tile', 'AMX'],
  ['avx512_vnni', 'AVX-512 VNNI'],
  ['avx512f', 'AVX-512'],
  ['avx2', 'AVX2'],
  ['fma', 'FMA'],
  ['avx', 'AVX'],
  ['sse4_2', 'SSE4.2'],
  ['sve', 'SVE'],
  ['asimddp', 'NEON dot product'],
  ['asimd', 'NEON'],
]

let processor: Pick<MachineInfo, 'cpu' | 'simd'> | undefined

/** Describes the machine for records, reports and `tutti doctor`. The caller provides the `versions` of packages. */
export function machineInfo(versions: Readonly<Record<string, string>> = {}, { totalBytes } = machineMemory()): MachineInfo {
  // The result is cached, because reading it takes longer than a small fit.
  processor ??= { cpu: cpus()[0]?.model.trim() || 'unknown processor', simd: simdSets() }
  return {
    ...processor,
    cores: availableCores(),
    memoryBytes: totalBytes,
    platform: `${platform()} ${release()} ${arch()}`,
    versions: { node: process.versions.node, ...versions },
  }
}

/**
 * The SIMD instruction sets of the processor, widest first. On Linux they come from `cpuinfo`; elsewhere, from the baseline of the
 * architecture.
 * @param cpuinfo - The content of /proc/cpuinfo; undefined if it does not exist
 */
export function simdSets(cpuinfo: string | undefined = readText('/proc/cpuinfo'), architecture: string = arch()): string[] {
  const line = cpuinfo?.split('\n').find((text) => /^(flags|Features)\s*:/.test(text))
  if (line !== undefined) {
    const flags = new Set(line.slice(line.indexOf(':') + 1).split(/\s+/))
    return instructionSets.filter(([flag]) => flags.has(flag)).map(([, name]) => name)
  }
  return architecture === 'arm64' ? ['NEON'] : architecture === 'x64' ? ['SSE2'] : []
}
