/** Lets processes warm up side by side, and gives each the whole machine for its timed part by pausing all others. */
import { readdirSync, readFileSync } from 'node:fs'

export interface TurnTaker {
  readonly pid: number
  beginTurn(): void
}

export class Turns {
  readonly #takers = new Set<TurnTaker>()
  /** The first one has the turn. */
  #queue: TurnTaker[] = []

  join(taker: TurnTaker): void {
    this.#takers.add(taker)
    if (this.isPaused(taker)) signalTrees([taker.pid], 'SIGSTOP')
  }

  leave(taker: TurnTaker): void {
    this.#takers.delete(taker)
    this.release(taker)
  }

  request(taker: TurnTaker): void {
    this.#queue.push(taker)
    if (this.#queue.length === 1) this.#next()
  }

  release(taker: TurnTaker): void {
    const hadTurn = this.hasTurn(taker)
    this.#queue = this.#queue.filter((each) => each !== taker)
    if (hadTurn) this.#next()
  }

  hasTurn(taker: TurnTaker): boolean {
    return this.#queue[0] === taker
  }

  isPaused(taker: TurnTaker): boolean {
    return this.#queue.length > 0 && !this.hasTurn(taker)
  }

  #next(): void {
    const pids = (isPaused: boolean): number[] => [...this.#takers].flatMap((each) => (this.isPaused(each) === isPaused ? each.pid : []))
    signalTrees(pids(true), 'SIGSTOP')
    signalTrees(pids(false), 'SIGCONT')
    this.#queue.at(0)?.beginTurn()
  }
}

/** Signals processes and their descendants, such as compilers. They have no groups of their own, so that they end with the benchmark. */
export function signalTrees(roots: readonly number[], signal: NodeJS.Signals): void {
  if (roots.length === 0) return
  const parents = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map((name) => ({ pid: Number(name), parent: parentOf(name) }))
  const tree = new Set(roots)
  for (const member of tree) for (const { pid, parent } of parents) if (parent === member) tree.add(pid)
  for (const pid of tree) {
    try {
      process.kill(pid, signal)
    } catch {
      // The process has ended in the meantime.
    }
  }
}

/** Undefined if the process has ended. */
function parentOf(pid: string): number | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
    // The state and the parent follow the name, which may contain spaces and brackets.
    return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1])
  } catch {
    return undefined
  }
}
