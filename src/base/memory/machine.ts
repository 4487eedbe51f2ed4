import { readFileSync } from 'node:fs'
import { availableParallelism, freemem, platform, totalmem } from 'node:os'
import { join } from 'node:path'
import { formatBytes } from '../text/format.ts'
import { MemoryError } from '../errors.ts'

/** The memory of this machine that this process may use, in bytes. */
export interface MachineMemory {
  /** The installed memory, or the container's limit if that is lower. */
  readonly totalBytes: number
  /** Available without swapping. Caches that the operating system can release count as free. */
  readonly freeBytes: number
}

/** Reads a file below `/proc` or `/sys`. Tests replace it with a table. */
export type ReadText = (path: string) => string | undefined

/**
 * Returns free and total memory within the limits of all ancestor control groups (version 1 and 2).
 * In a container, `os.freemem()` reports the whole machine, but the process is killed long before it uses that much.
 */
export function machineMemory(read: ReadText = readText): MachineMemory {
  let totalBytes = totalmem()
  let freeBytes = systemFreeBytes()
  for (const group of memoryGroups(read)) {
    totalBytes = Math.min(totalBytes, group.limitBytes)
    freeBytes = Math.min(freeBytes, Math.max(0, group.limitBytes - group.usedBytes))
  }
  return { totalBytes, freeBytes }
}

/** Each run asks for the memory twice, so the absence of a limit is remembered for a second. */
let unlimitedUntil = 0
let knownQuota: number | undefined

/** The number of cores that this process may keep busy. It also respects the CPU quotas of the groups around a container. */
export function availableCores(): number {
  knownQuota ??= coreQuota()
  return Math.min(availableParallelism(), knownQuota)
}

/**
 * The lowest CPU quota of all ancestor control groups (version 1 and 2), in cores, or infinity. It is rounded down to at least 1, because
 * all workers wait for one that is throttled.
 */
export function coreQuota(read: ReadText = readText): number {
  const quotas = controlGroups(read, 'cpu').map(({ folder, isUnified }) => {
    const [quota, period] = isUnified
      ? (read(join(folder, 'cpu.max')) ?? '').split(' ')
      : ['cpu.cfs_quota_us', 'cpu.cfs_period_us'].map((name) => read(join(folder, name)))
    return Number(quota) / Number(period)
  })
  // A group without a quota has `max` or -1.
  return Math.max(1, Math.floor(Math.min(...quotas.filter((cores) => cores > 0))))
}

/** Callbacks that release memory which is only kept for reuse. */
const keepers = new Set<() => void>()

/** Registers a callback that releases memory kept for reuse. It is called when memory runs short. */
export function giveBackOnDemand(giveBack: () => void): void {
  keepers.add(giveBack)
}

/** Releases the memory that this thread keeps for reuse, so that other threads and processes can have it. */
export function giveBackMemory(): void {
  for (const giveBack of keepers) giveBack()
}

/** Like {@link machineMemory}, but first releases memory kept for reuse if less than `needBytes` is free. */
export function memoryFor(needBytes: number, measure: () => MachineMemory = machineMemory): MachineMemory {
  const memory = measure()
  if (needBytes <= memory.freeBytes || keepers.size === 0) return memory
  giveBackMemory()
  return measure()
}

/** Smaller requests are not checked, because a check takes a few hundred microseconds. */
const smallBytes = 2 ** 25

/**
 * Checks that enough memory is free, before anything is allocated.
 *
 * @param needBytes - The total for all workers on this machine.
 * @param what - The subject of the error message, such as `3 workers with lenet-5`.
 * @param given - The available memory, if the caller has measured it already.
 * @param advice - Tells the user how to need less memory.
 * @throws {MemoryError} if less is free.
 */
export function requireMemory(
  needBytes: number,
  what: string,
  given?: MachineMemory,
  advice = 'use fewer workers, a smaller batch or fewer rows',
): void {
  if (given === undefined && needBytes <= smallBytes) return
  const memory = given ?? memoryFor(needBytes)
  if (needBytes <= memory.freeBytes) return
  throw new MemoryError(
    `memory: not enough memory for ${what} — expected at most ${formatBytes(memory.freeBytes)} (free of ${formatBytes(memory.totalBytes)}), ` +
      `got ${formatBytes(needBytes)} (${advice})`,
    {
      what,
      askedBytes: needBytes,
      usedBytes: memory.totalBytes - memory.freeBytes,
      freeBytes: memory.freeBytes,
      totalBytes: memory.totalBytes,
    },
  )
}

/**
 * {@link requireMemory} for rows that are about to be read or generated.
 * @param what - Such as `linear, 20,000,000 rows × 50`.
 * @param slack - If `needBytes` is only an estimate, it may exceed the free memory by this factor (default: 1).
 * @throws {MemoryError} if less is free.
 */
export function requireRowMemory(needBytes: number, what: string, slack = 1): void {
  if (needBytes <= smallBytes) return
  const memory = memoryFor(needBytes / slack)
  if (needBytes > slack * memory.freeBytes) requireMemory(needBytes, what, memory, 'set the option rows to use fewer rows')
}

/** Formats a count as the command line accepts it, rounded down to two or three digits: `5.2M`, `740k`, `12`. */
export function shortCount(count: number): string {
  const [size, unit] = count >= 1e6 ? [1e6, 'M'] : count >= 1e3 ? [1e3, 'k'] : [1, '']
  return `${count < 10 * size && size > 1 ? Math.floor((10 * count) / size) / 10 : Math.floor(count / size)}${unit}`
}

interface MemoryGroup {
  readonly limitBytes: number
  readonly usedBytes: number
}

function systemFreeBytes(): number {
  // On macOS, `freemem()` leaves out inactive memory, which is available at once. So assume that at least half of the memory is free.
  return platform() === 'darwin' ? Math.max(freemem(), totalmem() / 2) : freemem()
}

function memoryGroups(read: ReadText): MemoryGroup[] {
  if (read === readText && performance.now() < unlimitedUntil) return []
  const groups = controlGroups(read, 'memory').flatMap(({ folder, isUnified }) => group(read, folder, isUnified ? unified : legacy))
  if (read === readText && groups.length === 0) unlimitedUntil = performance.now() + 1000
  return groups
}

/** The folders of the control groups of this process and of their ancestors. Version 2 is unified: one folder has all controllers. */
function controlGroups(read: ReadText, controller: string): { folder: string; isUnified: boolean }[] {
  return (read('/proc/self/cgroup') ?? '').split('\n').flatMap((line) => {
    const [, controllers = '', path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? []
    const isUnified = controllers === ''
    if (path === undefined || !(isUnified || controllers.split(',').includes(controller))) return []
    return ancestors(path).map((group) => ({ folder: join('/sys/fs/cgroup', isUnified ? '' : controller, group), isUnified }))
  })
}

/** `/a/b` → `/a/b`, `/a`, `/`. Inside a container the process's own path is often not mounted, and only `/` is found. */
function ancestors(path: string): string[] {
  const parts = path.split('/').filter(Boolean)
  return Array.from({ length: parts.length + 1 }, (_, dropped) => `/${parts.slice(0, parts.length - dropped).join('/')}`)
}

const unified = { limit: 'memory.max', usage: 'memory.current', cache: /^inactive_file (\d+)$/m }
const legacy = { limit: 'memory.limit_in_bytes', usage: 'memory.usage_in_bytes', cache: /^total_inactive_file (\d+)$/m }

function group(read: ReadText, folder: string, names: typeof unified): MemoryGroup[] {
  const limitBytes = Number(read(join(folder, names.limit)))
  // A group without a limit has `max` or nearly 2⁶³. Its usage is slow to read.
  if (!(limitBytes < 2 ** 62)) return []
  const usageBytes = Number(read(join(folder, names.usage)))
  if (!Number.isFinite(usageBytes)) return []
  const cache = names.cache.exec(read(join(folder, 'memory.stat')) ?? '')
  return [{ limitBytes, usedBytes: Math.max(0, usageBytes - Number(cache?.[1] ?? 0)) }]
}

/** Returns the text of a file, or undefined if it cannot be read. */
export function readText(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return undefined
  }
}
