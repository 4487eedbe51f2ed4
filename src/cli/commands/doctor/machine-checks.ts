import { machineInfo } from '../../../engine/records/machine-info.ts'
import { machineMemory } from '../../../base/memory/machine.ts'
import { counted, formatBytes } from '../../../base/text/format.ts'
import { type Check, ok, problem } from './check.ts'

/** Processor, memory and Node. */
export function machineChecks(): Check[] {
  const { cpu, cores, simd, platform } = machineInfo()
  const { totalBytes, freeBytes } = machineMemory()
  return [
    ok('processor', `${cpu}, ${counted(cores, 'core')} (${platform})`),
    ok('SIMD', simd.join(', ') || 'unknown'),
    memoryCheck(totalBytes, freeBytes),
    nodeCheck(process.versions.node),
  ]
}

const comfortableBytes = 2 ** 30

function memoryCheck(totalBytes: number, freeBytes: number): Check {
  const detail = `${formatBytes(freeBytes)} free of ${formatBytes(totalBytes)}`
  if (freeBytes >= comfortableBytes) return ok('memory', detail)
  return problem('memory', detail, 'end other programs, or use fewer workers: the examples need about 1 GiB')
}

/** Node 20.19 is the oldest that we support. */
export function nodeCheck(version: string): Check {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  if (major > 20 || (major === 20 && minor >= 19)) return ok('Node', version)
  return problem('Node', version, 'install Node 20.19 or newer from https://nodejs.org')
}
