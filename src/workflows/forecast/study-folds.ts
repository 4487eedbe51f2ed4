/** Spreads the work on single series over the workers. The results do not depend on their number. */
import { availableCores } from '../../base/memory/machine.ts'
import { sumOf } from '../../base/sums.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { callingThread } from '../../data/splits/calling-thread.ts'
import type { TaskWorkers } from '../../data/splits/task.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { fastestWorkers } from '../../run/launch/auto-workers.ts'
import { workersOf } from '../../run/launch/spread.ts'
import { startWorkers } from '../../run/launch/start-workers.ts'
import type { ContestOptions } from './choose.ts'
import { outlooks } from '../../estimators/forecast/outlook.ts'
import { type Frame, type Past, pastUntil, type Series } from '../../estimators/forecast/past.ts'
import { type Study, studySeries, type Task } from '../../estimators/forecast/study.ts'
import type { Fold } from '../../estimators/forecast/windows.ts'
import { fabricOf, choosesOnHosts } from '../../fabric/host-choice.ts'

/** Computes the outlooks of all windows. @returns for each fold, the adjusted series up to its cutoff */
export async function studyFolds(all: readonly Series[], folds: readonly Fold[], frame: Frame, options: ContestOptions): Promise<Past[][]> {
  const parts = folds.flatMap(({ cutoff, windows }) => {
    const bySeries = Map.groupBy(windows, ({ series }) => series)
    return all.map((series) => ({ series, cutoff, windows: bySeries.get(series) ?? [] }))
  })
  const tasks = parts.map(({ series, cutoff, windows }) => ({ series, cutoff, origins: windows.map(({ origin }) => origin) }))
  const studies = await studyAll(tasks, frame, options)
  const pasts = parts.map(({ series, cutoff, windows }, part) => {
    for (const [at, window] of windows.entries()) outlooks.set(window, studies[part].outlooks[at])
    return { ...pastUntil(series, cutoff), values: studies[part].values }
  })
  return folds.map((_, fold) => pasts.slice(fold * all.length, (fold + 1) * all.length))
}

/** An item has at most this many series, so that an interrupt is noticed soon. */
const mostSeries = 32

async function studyAll(tasks: readonly Task[], frame: Frame, options: ContestOptions): Promise<Study[]> {
  // The workers stay for the next folds, and end by themselves.
  const workers = workersFor(tasks, options)
  const size = Math.min(mostSeries, Math.ceil(tasks.length / workers.count / 16))
  const items = Array.from(cutRange({ start: 0, end: tasks.length }, size), ({ start, end }) => tasks.slice(start, end))
  const studies: Study[] = []
  for await (const some of workers.run(studySeries, frame, items.values(), { signal: options.signal })) studies.push(...some)
  return studies
}

function workersFor(tasks: readonly Task[], options: ContestOptions): TaskWorkers {
  if (choosesOnHosts(options)) return tasks.length > 1 ? startWorkers(options) : callingThread
  const seconds = sumOf(tasks.map(({ series, origins }) => (origins.length + 1) * (1e-4 + 4e-6 * Math.min(series.values.length, 1000))))
  // Each worker compiles the code again, and gets a copy of the series.
  const size = { seconds, syncSeconds: 0.4, parts: tasks.length }
  const workers = options.workers === 'auto' ? fastestWorkers(options, size) : workersOf(options)
  if (Math.min(workers, tasks.length) <= 1) return callingThread
  if (usesMpi(fabricOf(options))) return startWorkers({ ...options, workers })
  const { threadsPerProcess: _, ...others } = options
  return startWorkers({ ...others, workers: Math.min(workers, availableCores(), tasks.length) })
}
