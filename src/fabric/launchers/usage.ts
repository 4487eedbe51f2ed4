import { hostname } from 'node:os'
import { readText } from '../../base/memory/machine.ts'
import type { RankUsage } from './messages.ts'

/** The CPU seconds of earlier runs on this thread. */
let before = { thread: 0, process: 0 }

/** Marks the end of a run on this thread, so that its CPU time does not count for the next run. */
export function closeUsage(): void {
  before = { thread: scheduled(0) ?? 0, process: processSeconds() }
}

function processSeconds(): number {
  const { userCPUTime, systemCPUTime } = process.resourceUsage()
  return (userCPUTime + systemCPUTime) / 1e6
}

/**
 * The CPU seconds of the current run, and the peak resident bytes of the process. CPU time is per thread on Linux, and otherwise per
 * process.
 * @param whole - Count the CPU time of the whole process, for a rank that is alone in it.
 */
export function usageNow(whole: boolean): RankUsage {
  const seconds = whole ? undefined : scheduled(0)
  return {
    host: hostname(),
    pid: process.pid,
    cpuSeconds: seconds === undefined ? processSeconds() - before.process : seconds - before.thread,
    peakRssBytes: peakBytes(),
  }
}

/** Seconds that this thread was runnable but had no core, because other programs used all of them. 0 if the system does not report it. */
export function queuedSeconds(): number {
  return scheduled(1) ?? 0
}

/** Seconds that this thread ran on a core (field 0) or waited for one (field 1). */
function scheduled(field: 0 | 1): number | undefined {
  const nanoseconds = Number(readText('/proc/thread-self/schedstat')?.split(' ')[field])
  return Number.isFinite(nanoseconds) ? nanoseconds / 1e9 : undefined
}

/** The peak memory of this process since it loaded its program. Avoids `maxRSS`, which a forked process inherits from its parent. */
export function peakBytes(): number {
  // Only Linux has this file.
  const kibibytes = /^VmHWM:\s+(\d+) kB$/m.exec(readText('/proc/self/status') ?? '')?.[1]
  return Number(kibibytes ?? process.resourceUsage().maxRSS) * 1024
}
