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
    ok('Node', process.versions.node),
  ]
}

const comfortableBytes = 2 ** 30

function memoryCheck(totalBytes: number, freeBytes: number): Check {
  const detail = `${formatBytes(freeBytes)} free of ${formatBytes(totalBytes)}`
  if (freeBytes >= comfortableBytes) return ok('memory', detail)
  return problem('memory', detail, 'end other programs, or use fewer workers: the examples need about 1 GiB')
}
