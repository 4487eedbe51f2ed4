import { existsSync } from 'node:fs'
import { availableCores, machineMemory } from '../../base/memory/machine.ts'
import { givenEnvironment } from '../../base/memory/native-environment.ts'
import { present } from '../../base/present.ts'
import { sumOf } from '../../base/sums.ts'
import { callingThread } from '../../data/splits/calling-thread.ts'
import type { TaskWorkers } from '../../data/splits/task.ts'
import { fabricNames, type Launch, type LaunchOptions, usesMpi } from '../../fabric/launch.ts'
import { numberOfHosts } from '../../fabric/mpi/host-list.ts'
import { namedSlots } from '../../fabric/mpi/named-hosts.ts'
import { worldSettings } from '../../fabric/mpi/world-settings.ts'
import { startedByMpi } from '../../fabric/mpi/resident.ts'
import { letIdleThreadsSleep } from '../../nn/runtime/onednn/library.ts'
import { sendNoTelemetry } from '../../nn/runtime/ort-library.ts'
import type { SpreadOptions } from '../options/spec.ts'
import { Call, type CallLimits } from '../tasks/call.ts'
import type { Settings } from '../tasks/messages.ts'
import { awaitedResults, blockingResults } from '../tasks/run-call.ts'
import { Scheduler } from '../tasks/scheduler.ts'
import { givenWorkers, memoryOf, type Spread, spreadOf, warnOfUnusedAccess } from './spread.ts'
import { accessOf } from '../../fabric/hosts/host-access.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import { hasOnlyHosts, fabricOf } from '../../fabric/host-choice.ts'
import { slurmSlots } from '../../fabric/mpi/slurm-slots.ts'

/** The memory that allows one more thread. A thread with its split takes about half of it, and training needs the rest. */
const bytesPerThread = 2 ** 28
const mostThreads = 128

interface Shared {
  readonly scheduler: Scheduler
  readonly users: Set<symbol>
}

const bySettings = new Map<string, Shared>()
/** The limits of the fits that currently use some workers. */
const openLimits = new WeakMap<TaskWorkers, Set<Partial<CallLimits>>>()

/**
 * Starts task workers in the background. Callers with equal options share them. Without a number of workers, each core or slot gets one.
 * @throws {ConfigError} if an option is invalid
 */
export function startWorkers(options: SpreadOptions = {}): TaskWorkers {
  const { settings, isLocal } = settingsOf(options)
  warnOfUnusedAccess(options)
  const isAlone = settings.fabric === 'virtual' || (settings.fabric === 'threads' && settings.workers! <= 1)
  // Threads cannot start from the sources or from a bundle.
  if (isAlone || !existsSync(new URL('../tasks/supervisor-thread.js', import.meta.url))) return callingThread
  // Change the environment first, because that is not safe while a starting thread reads it.
  sendNoTelemetry()
  letIdleThreadsSleep()
  const key = JSON.stringify([settings, process.cwd(), givenEnvironment()])
  const shared = bySettings.get(key) ?? { scheduler: new Scheduler(settings), users: new Set() }
  bySettings.set(key, shared)
  shared.scheduler.start()
  return workersOn(shared, isLocal, usesMpi(fabricOf(settings)), options.timeoutMs)
}

/** Limits the calls on some workers until the result is disposed. The widest limit applies, because an inner fit has only a share. */
export function limitWorkers(workers: TaskWorkers, limits: Partial<CallLimits>): Disposable {
  const [open, own] = [openLimits.get(workers), { ...limits }]
  open?.add(own)
  return { [Symbol.dispose]: () => void open?.delete(own) }
}

/** The way to start a run on the idle processes of task workers, if some fit it. The variables of a user's file must not stay in them. */
export function launcherOnWorkers(options: LaunchOptions<unknown>): Launch | undefined {
  if (!usesMpi(options.fabric) || !options.keepThreads) return undefined
  return launcherFor(worldSettings(options))
}

const launcherFor = (world: string): Launch | undefined =>
  [...bySettings.values()].flatMap(({ scheduler }) => scheduler.launcherFor(world) ?? [])[0]

/** Whether a run with this spread and with restarts would find its processes among those that keep splits. */
export function hasTaskProcesses({ fabric, workers, threadsPerProcess, hosts, access }: Spread): boolean {
  if (fabric !== 'mpi' && fabric !== 'hybrid') return false
  const place = { fabric, workers, threadsPerProcess, ...access, ...(hosts.length > 0 && { hosts }) }
  const module = new URL('./rank-module.js', import.meta.url)
  return taskWorkerBytes() > 0 && launcherFor(worldSettings({ ...place, module, job: undefined, survives: true })) !== undefined
}

const withRows = (): Scheduler[] => [...bySettings.values()].flatMap(({ scheduler }) => (scheduler.holdsRows ? scheduler : []))

/** The memory of the processes that keep splits, on all hosts together. They stay during a run. */
export const taskWorkerBytes = (): number => sumOf(withRows().map(({ memoryBytes }) => memoryBytes))

/** Whether the job has lost task workers, so that some of its hosts may be down. */
export const hasLostTaskWorkers = ({ hosts }: SpreadOptions): boolean => withRows().some((scheduler) => scheduler.hadLossOn(hosts))

function settingsOf(options: SpreadOptions): { readonly settings: Settings; readonly isLocal: boolean } {
  const { threadsPerProcess, hostsFrom, minWorkers, restarts, timeoutMs } = options
  const hosts = options.hosts?.length ? options.hosts : undefined
  const given = givenWorkers(options)
  if (hasOnlyHosts(options) && !startedByMpi()) {
    const { workers: _, ...open } = pickWorkerOptions(options)
    return { settings: { ...open, ...present({ workers: given }) }, isLocal: false }
  }
  // The number of slots may not be divisible into equal processes.
  const fabric = options.fabric === 'hybrid' && (given ?? threadsPerProcess) === undefined ? 'mpi' : fabricOf(options)
  const placed = { fabric, ...accessOf(options), ...present({ threadsPerProcess, hosts, timeoutMs }) }
  const workers = given ?? numberOfSlots(placed)
  // With `hostsFrom`, the slots are not known yet.
  const { isLocal } = spreadOf(
    { ...(hostsFrom ? { fabric } : placed), workers: hostsFrom ? 1 : workers },
    { id: 'workers', fabrics: fabricNames },
  )
  // The processes that the user's mpirun has started run one job at a time, and training needs them.
  if (usesMpi(fabric) && !startedByMpi()) {
    const elastic = present({ workers: hostsFrom ? given : workers, hostsFrom, minWorkers, restarts })
    return { settings: { ...placed, ...elastic }, isLocal: isLocal && hostsFrom === undefined }
  }
  const fitting = Math.floor((memoryOf(options) ?? machineMemory().totalBytes) / bytesPerThread)
  const threads = Math.min(workers, fitting, usesMpi(fabric) ? availableCores() : mostThreads)
  return { settings: { fabric: fabric === 'virtual' ? fabric : 'threads', workers: threads, ...present({ restarts }) }, isLocal: true }
}

function numberOfSlots({ fabric, hosts, mpirunArgs = [], threadsPerProcess = 1 }: SpreadOptions): number {
  const cores = Math.min(mostThreads, availableCores())
  const allocated = sumOf(slurmSlots()) || numberOfHosts(hosts)
  const named = usesMpi(fabric) ? namedSlots(hosts, mpirunArgs, hosts ? cores * hosts.length : allocated) : []
  const numProcesses = (slots: number): number => Math.max(1, Math.floor(slots / threadsPerProcess))
  return threadsPerProcess * (named.reduce((sum, { slots }) => sum + numProcesses(Number(slots)), 0) || numProcesses(cores))
}

function workersOn({ scheduler, users }: Shared, isLocal: boolean, hasProcesses: boolean, timeoutMs = Infinity): TaskWorkers {
  const [user, before] = [Symbol(), { ...scheduler.usage }]
  users.add(user)
  const open = new Set<Partial<CallLimits>>()
  const widest = (name: keyof CallLimits, usual: number): number =>
    open.size === 0 ? usual : Math.max(1, ...Array.from(open, (each) => each[name] ?? usual))
  // A silent process may be on a lost host. The launcher finds that out, and the job then continues.
  const limits = (): CallLimits => ({
    workers: widest('workers', Infinity),
    timeoutMs: hasProcesses ? Infinity : widest('timeoutMs', timeoutMs),
  })
  const workers: TaskWorkers = {
    isLocal,
    get count() {
      return scheduler.count
    },
    run: (task, input, items, { signal, places } = {}) =>
      awaitedResults(scheduler, new Call(task, input, Array.isArray(items), places, limits()), items, signal) as AsyncIterable<never>,
    runBlocking: (task, input, items, { signal, places } = {}) =>
      blockingResults(scheduler, new Call(task, input, Array.isArray(items), places, limits()), items, signal) as Iterable<never>,
    hold: (batch) => scheduler.hold(batch),
    free: (batch) => scheduler.free(batch),
    usage: () => ({
      receivedBytes: scheduler.usage.receivedBytes - before.receivedBytes,
      cpuSeconds: scheduler.usage.cpuSeconds - before.cpuSeconds,
    }),
    async [Symbol.asyncDispose]() {
      // Threads without rows stay for a few seconds, because the next call may need them.
      if (users.delete(user) && users.size === 0 && (hasProcesses || scheduler.holdsRows)) await scheduler.stop()
    },
  }
  openLimits.set(workers, open)
  return workers
}
