import { availableCores } from '../../base/memory/machine.ts'
import type { FabricName } from '../launch.ts'
import { readdirSync, readFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { koffi } from '../../base/memory/koffi.ts'

/** With this priority, a thread gets about half of a core that ten busy threads of the same session want. */
const raisedPriority = -10

/** Number of polls between two offers of the core to other programs. */
export const pollsPerOffer = 256
/** If the thread gets its core back later than this, in ms, another program has used it. */
const usedMs = 0.05
/** A longer delay, in ms, means that several programs ran. The thread then shares the core with programs of its own Linux session. */
const longMs = 5
/** After this many long delays, the thread stops offering its core. */
const mostDelays = 5

let offer: (() => number) | undefined

/** Offers the core of this thread to other programs. @returns after how many ms the thread got it back */
function offerCore(): number {
  offer ??=
    process.platform === 'win32' ? koffi.load('kernel32.dll').func('int SwitchToThread()') : koffi.load(null).func('int sched_yield()')
  const started = performance.now()
  offer()
  return performance.now() - started
}

/**
 * Decides how long a thread polls before it sleeps.
 *
 * On a busy machine, a thread that keeps polling uses up its share of the core, and then has to wait when there is work to do. So it offers the core to
 * others now and then. It usually gets the core back when the threads that it waits for have had theirs. But Linux puts a thread that offers its core
 * behind all others of its session. If there are many, short sleeps and a higher priority are better.
 */
export class Polling {
  readonly #spins: number
  #delays = 0

  /** @param spins - Maximum number of polls */
  constructor(spins: number) {
    this.#spins = spins
  }

  /** @param polls - Number of polls so far */
  goesOn(polls: number): boolean {
    if (polls >= this.#spins) return false
    if (polls % pollsPerOffer !== pollsPerOffer - 1) return true
    if (this.#delays >= mostDelays) return false
    const ms = offerCore()
    this.noteDelay(ms)
    return ms < usedMs
  }

  /** Notes that the thread got its core `ms` later than it wanted to. */
  noteDelay(ms: number): void {
    if (ms > longMs && ++this.#delays === mostDelays) raisePriority()
  }
}

/**
 * Raises the priority of all threads of this process except for the main one, if the user may do that and has not chosen a priority.
 *
 * Linux divides the cores between sessions, such as terminals and services, and each session's part between its threads. MPI processes run in a session
 * of their own. Worker threads belong to the session of the program, so other busy programs in the same terminal leave them little time. The raised
 * priority makes up for that. It does not count outside of the session.
 */
function raisePriority(): void {
  try {
    if (readFileSync('/proc/sys/kernel/sched_autogroup_enabled', 'utf8').trim() !== '1' || getPriority(process.pid) !== 0) return
    for (const thread of readdirSync('/proc/self/task').map(Number)) if (thread !== process.pid) setPriority(thread, raisedPriority)
  } catch {
    // Other systems do not have these files, and only root may raise a priority.
  }
}

/**
 * How often a thread polls before it sleeps. It polls because waking up takes longer than most waits.
 * On shared memory, the polls take about a millisecond in total; each poll of MPI takes far longer. With more threads than cores, threads
 * sleep almost at once. If other programs keep the machine busy, `Polling` stops early.
 */
export function spinsFor(threadsOnHost: number, transport: FabricName): number {
  if (threadsOnHost > availableCores()) return 20
  return transport === 'threads' ? 20_000 : 2000
}
