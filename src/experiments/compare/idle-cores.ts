import { cpus } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import { availableCores } from '../../base/memory/machine.ts'

/** The operating system counts in ticks of 10 ms, so this measures a core to about a tenth. */
const sampleMs = 100

/**
 * Measures how many cores other programs leave idle. Call it while no run is active. The load average would not do, because it includes
 * the earlier runs of the comparison. If the platform reports no times, all cores count as idle.
 */
export async function measureIdleCores(): Promise<number> {
  const [before, ownBefore] = [coreTimes(), process.cpuUsage()]
  await setTimeout(sampleMs)
  const [after, own] = [coreTimes(), process.cpuUsage(ownBefore)]
  const idleMs = after.idleMs - before.idleMs + (own.user + own.system) / 1000
  const allMs = after.allMs - before.allMs
  return allMs > 0 ? Math.min(availableCores(), (after.cores * idleMs) / allMs) : availableCores()
}

function coreTimes(): { readonly cores: number; readonly idleMs: number; readonly allMs: number } {
  const times = cpus().map((core) => core.times)
  return {
    cores: times.length,
    idleMs: times.reduce((sum, { idle }) => sum + idle, 0),
    allMs: times.reduce((sum, { user, nice, sys, irq, idle }) => sum + user + nice + sys + irq + idle, 0),
  }
}
