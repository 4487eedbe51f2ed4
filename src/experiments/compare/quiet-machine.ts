/** Finds out whether other programs disturb the runs of a comparison or a benchmark. */
import { cpus } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import { median } from '../../base/statistics.ts'
import type { RunSummary } from '../../engine/records/record.ts'
import { mostSlowdown } from './verdict/warnings.ts'

/**
 * Measures how many cores other programs leave idle. Call it while no run is active. The load average would not do, because it includes
 * the earlier runs. If the platform reports no times, all cores count as idle.
 * @param sampleMs - The operating system counts in ticks of 10 ms, so the default measures a core to about a tenth
 */
async function measureIdleCores(sampleMs = 100): Promise<number> {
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

/** The highest load at which a benchmark counts as undisturbed. */
export const quietLoad = 0.3

/**
 * Waits until the machine is quiet for a second, or until the time is over.
 * @returns the last load: the share of the cores that other programs used
 */
export async function waitForQuiet(timeoutSeconds: number, onWait: (load: number) => void): Promise<number> {
  const measureLoad = async (): Promise<number> => 1 - (await measureIdleCores(timeoutSeconds > 0 ? 1000 : undefined)) / availableCores()
  let load = await measureLoad()
  for (let waited = 0; load > quietLoad && waited < timeoutSeconds; waited++) {
    if (waited === 0) onWait(load)
    load = await measureLoad()
  }
  return load
}

const [mostWaits, waitMs] = [3, 2000]

/** The state of the machine between two runs. */
export type MachineState = Pick<RunSummary, 'idleCores' | 'slowdown'>

/** Samples the machine between runs. */
export class MachineWatch {
  readonly #isStrict: boolean
  #usualMs: number | undefined
  #last: MachineState | undefined

  /** @param isStrict - Also times a fixed computation, and waits a few seconds if the machine is busy or slow */
  constructor(isStrict: boolean) {
    this.#isStrict = isStrict
  }

  /** Calls `run`, and returns its result with the worse of the samples before and after it. */
  async around<T>(run: () => Promise<T>, signal: AbortSignal | undefined): Promise<[T, MachineState]> {
    let before = this.#last ?? (await this.#sample())
    for (let waits = 0; this.#isStrict && waits < mostWaits && !isQuiet(before) && !signal?.aborted; waits++) {
      await setTimeout(waitMs)
      before = await this.#sample()
    }
    throwIfAborted(signal)
    const result = await run()
    const after = await this.#sample()
    this.#last = after
    const slowdown = before.slowdown && Math.max(before.slowdown, after.slowdown!)
    return [result, present({ idleCores: Math.min(before.idleCores!, after.idleCores!), slowdown })]
  }

  async #sample(): Promise<MachineState> {
    const idleCores = await measureIdleCores()
    if (!this.#isStrict) return { idleCores }
    // The first products also warm up the code.
    this.#usualMs ??= lastingProductMs()
    const slowdown = productMs() / this.#usualMs
    // A shared core is often slow for a few milliseconds, which does not disturb a run.
    return { idleCores, slowdown: slowdown > mostSlowdown ? lastingProductMs() / this.#usualMs : slowdown }
  }
}

function isQuiet({ idleCores = 0, slowdown = 1 }: MachineState): boolean {
  return idleCores >= availableCores() - 0.5 && slowdown <= mostSlowdown
}

/** The median time of a small matrix product, in ms. */
function productMs(): number {
  const n = 96
  const [factor, product] = [new Float64Array(n * n).fill(0.5), new Float64Array(n * n)]
  const once = (): number => {
    const started = performance.now()
    for (let i = 0; i < n; i++)
      for (let k = 0; k < n; k++) for (let j = 0; j < n; j++) product[i * n + j]! += factor[i * n + k]! * factor[k * n + j]!
    return performance.now() - started
  }
  return median(Array.from({ length: 15 }, once))
}

/** The same over about half a second. */
const lastingProductMs = (): number => median(Array.from({ length: 9 }, productMs))
