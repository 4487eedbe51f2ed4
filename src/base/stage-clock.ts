import { formatSeconds } from './text/format.ts'

/** The time of one stage of a job, such as `read` or `train`. */
export interface StageTime {
  readonly name: string
  readonly seconds: number
}

/** Divides the time of a job among its stages. A stage ends when the next one begins, so their times add up to the whole. */
export class StageClock {
  /** Called when a stage begins. */
  onStage: ((name: string) => void) | undefined
  readonly #now: () => number
  readonly #starts: { readonly name: string; readonly ms: number }[]

  /** @param now - The clock, in ms */
  constructor(first: string, startedMs?: number, now = () => performance.now()) {
    this.#now = now
    this.#starts = [{ name: first, ms: startedMs ?? now() }]
  }

  /** The name of the current stage. */
  get stage(): string {
    return this.#starts.at(-1)!.name
  }

  /** The time since the job started. */
  get seconds(): number {
    return (this.#now() - this.#starts[0]!.ms) / 1000
  }

  /** Begins a stage, or returns to an earlier one. @param secondsAgo - For a stage whose start is reported late */
  enter(name: string, secondsAgo = 0): void {
    if (name === this.stage) return
    this.#starts.push({ name, ms: Math.max(this.#starts.at(-1)!.ms, this.#now() - 1000 * secondsAgo) })
    this.onStage?.(name)
  }

  /** The time of each stage so far, in the order in which they began, but with `report` last. */
  times(): StageTime[] {
    const sums = new Map<string, number>()
    for (const [at, { name, ms }] of this.#starts.entries())
      sums.set(name, (sums.get(name) ?? 0) + (this.#starts[at + 1]?.ms ?? this.#now()) - ms)
    const times = Array.from(sums, ([name, ms]) => ({ name, seconds: ms / 1000 }))
    return times.sort((a, b) => Number(a.name === 'report') - Number(b.name === 'report'))
  }
}

export const totalSeconds = (stages: readonly StageTime[]): number => stages.reduce((sum, { seconds }) => sum + seconds, 0)

/** One line with the total time and its stages. */
export function stagesText(stages: readonly StageTime[]): string {
  const total = totalSeconds(stages)
  const digits = total < 10 ? 2 : total < 100 ? 1 : 0
  const shown = stages.filter(({ seconds }) => Number(seconds.toFixed(digits)) > 0)
  const list = shown.map(({ name, seconds }) => `${name} ${seconds.toFixed(digits)} s`)
  return `${formatSeconds(total)}: ${list.join(', ')}`
}
