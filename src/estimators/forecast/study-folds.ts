/** Spreads the work on single series over the threads of this machine. The results do not depend on their number. */
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { groupBy } from '../../base/group-by.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import { sumOf } from '../../base/sums.ts'
import { fastestWorkers } from '../../run/launch/auto-workers.ts'
import { runOnThreads } from '../../run/launch/run-on-threads.ts'
import { workersOf } from '../../run/launch/spread.ts'
import type { ContestOptions } from './choose.ts'
import { outlooks } from './outlook.ts'
import { type Frame, type Past, pastUntil, type Series } from './past.ts'
import { type Study, study, type Task } from './study.ts'
import type { Fold } from './windows.ts'

/** Computes the outlooks of all windows. @returns for each fold, the adjusted series up to its cutoff */
export async function studyFolds(all: readonly Series[], folds: readonly Fold[], frame: Frame, options: ContestOptions): Promise<Past[][]> {
  const parts = folds.flatMap(({ cutoff, windows }) => {
    const bySeries = new Map(groupBy(windows, ({ series }) => series).map((own) => [own[0].series, own]))
    return all.map((series) => ({ series, cutoff, windows: bySeries.get(series) ?? [] }))
  })
  const tasks = parts.map(({ series, cutoff, windows }) => ({ series, cutoff, origins: windows.map(({ origin }) => origin) }))
  const workers = threadsFor(tasks, options)
  const studies = await (workers > 1 ? onThreads(tasks, frame, workers, options) : here(tasks, frame, options))
  const pasts = parts.map(({ series, cutoff, windows }, part) => {
    for (const [at, window] of windows.entries()) outlooks.set(window, studies[part].outlooks[at])
    return { ...pastUntil(series, cutoff), values: studies[part].values }
  })
  return folds.map((_, fold) => pasts.slice(fold * all.length, (fold + 1) * all.length))
}

function threadsFor(tasks: readonly Task[], options: ContestOptions): number {
  if (options.workers !== 'auto') return Math.min(workersOf(options), availableCores(), tasks.length)
  const seconds = sumOf(tasks.map(({ series, origins }) => (origins.length + 1) * (1e-4 + 4e-6 * Math.min(series.values.length, 1000))))
  // Each thread compiles the code again, and gets a copy of the series.
  return fastestWorkers(present({ memory: options.memory }), { seconds, syncSeconds: 0.4, parts: tasks.length })
}

async function here(tasks: readonly Task[], frame: Frame, { signal }: ContestOptions): Promise<Study[]> {
  const studies: Study[] = []
  for (const task of tasks) {
    // Signals arrive only between turns of the event loop.
    if (signal) await setImmediate()
    throwIfAborted(signal)
    studies.push(study(task, frame))
  }
  return studies
}

async function onThreads(tasks: readonly Task[], frame: Frame, workers: number, { signal }: ContestOptions): Promise<Study[]> {
  const results = await runOnThreads<Study[]>(new URL('./study-module.js', import.meta.url), { tasks, frame }, workers, signal)
  return tasks.map((_, at) => results[at % workers][Math.floor(at / workers)])
}
