import { arch, availableParallelism, cpus, platform, release } from 'node:os'
import { machineMemory, readText } from '../memory/machine.ts'
import type { MachineInfo } from './record.ts'

/** Instruction sets that decide how fast the native parts run, widest first, as /proc/cpuinfo calls them → as people do. */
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

/** What a record, a report and `tutti doctor` say about the machine. `versions` are the caller's to complete. */
export function machineInfo(versions: Readonly<Record<string, string>> = {}, { totalBytes } = machineMemory()): MachineInfo {
  // A processor stays what it is, and to ask takes longer than a small fit learns.
  processor ??= { cpu: cpus()[0]?.model.trim() || 'unknown processor', simd: simdSets() }
  return {
    ...processor,
    cores: availableParallelism(),
    memoryBytes: totalBytes,
    platform: `${platform()} ${release()} ${arch()}`,
    versions: { node: process.versions.node, ...versions },
  }
}

/**
 * SIMD instruction sets of the processor, widest first. Read from `cpuinfo` on Linux; elsewhere what every processor of the architecture
 * has.
 * @param cpuinfo - text of /proc/cpuinfo, undefined where there is none
 */
export function simdSets(cpuinfo: string | undefined = readText('/proc/cpuinfo'), architecture: string = arch()): string[] {
  const line = cpuinfo?.split('\n').find((text) => /^(flags|Features)\s*:/.test(text))
  if (line !== undefined) {
    const flags = new Set(line.slice(line.indexOf(':') + 1).split(/\s+/))
    return instructionSets.filter(([flag]) => flags.has(flag)).map(([, name]) => name)
  }
  return architecture === 'arm64' ? ['NEON'] : architecture === 'x64' ? ['SSE2'] : []
}
