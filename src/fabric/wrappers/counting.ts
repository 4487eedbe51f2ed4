/**
 * Counts what a rank sends and how long it waits, per link and phase. The sender counts each message of send/recv and of schedules. Native
 * collectives are counted by the formulas in collectives/costs.ts.
 *
 * Waiting is timed for every operation of at least 64 KiB. Of smaller ones, every 16th is timed and counts 16 times, because reading the
 * clock twice is a large part of a small collective.
 */
import { present } from '../../base/present.ts'
import type { LinkTraffic, PhaseTraffic, TrafficCounters } from '../communicator.ts'

/** Operations of fewer bytes are sampled. */
const sampledBytes = 65536
const sampleEvery = 16

/** The counters of one rank, shared by a communicator and those derived from it. Ranks are world ranks. */
export class TrafficCounter implements TrafficCounters {
  readonly #links = new Map<string, LinkTraffic>()
  readonly #phases = new Map<string, PhaseCounter>()
  /** The plan of the rank's faults, which counts in its own way. */
  faults: { readonly operations: number } | undefined

  get links(): readonly LinkTraffic[] {
    return [...this.#links.values()]
  }

  get phases(): Readonly<Record<string, PhaseTraffic>> {
    return Object.fromEntries(Array.from(this.#phases, ([phase, counter]) => [phase, counter.toJSON()]))
  }

  /** The counter of messages that leave `from` for `to`. */
  link(from: number, to: number, phase: string): LinkTraffic {
    const key = `${from} ${to} ${phase}`
    let link = this.#links.get(key)
    if (link === undefined) {
      link = { from, to, phase, bytes: 0, messages: 0 }
      this.#links.set(key, link)
    }
    return link
  }

  /** Counts what `from` has sent to `to`. */
  count(from: number, to: number, phase: string, bytes: number, messages = 1): void {
    const link = this.link(from, to, phase)
    link.bytes += bytes
    link.messages += messages
  }

  /** The counter of a phase. */
  phase(name: string): PhaseCounter {
    let counter = this.#phases.get(name)
    if (counter === undefined) {
      counter = new PhaseCounter()
      this.#phases.set(name, counter)
    }
    return counter
  }

  /** The counters as plain data, which a rank reports at its end. */
  toJSON(): TrafficCounters {
    const links = this.links.map((link) => ({ ...link }))
    return { links, phases: this.phases, ...(this.faults && { faultOperations: this.faults.operations }) }
  }
}

/** Operations of one phase. */
export class PhaseCounter {
  rounds = 0
  waitSeconds = 0
  operations = 0
  algorithm: string | undefined
  #sampled = 0

  /** Counts an operation. Returns the callback for its waiting time, or undefined if it is not timed. */
  begin(rounds: number, bytes: number): ((seconds: number) => void) | undefined {
    this.operations++
    this.rounds += rounds
    let weight = 1
    if (bytes < sampledBytes) {
      if (this.#sampled++ % sampleEvery !== 0) return undefined
      weight = Math.min(this.#sampled, sampleEvery)
    }
    return (seconds) => {
      this.waitSeconds += seconds * weight
    }
  }

  toJSON(): PhaseTraffic {
    const { rounds, waitSeconds, operations, algorithm } = this
    return { rounds, waitSeconds, operations, ...(algorithm === undefined ? {} : { algorithm }) }
  }
}

/** The sum of the counters of several threads. */
export function mergeTraffic(...all: readonly (TrafficCounters | undefined)[]): TrafficCounters {
  const sum = new TrafficCounter()
  for (const { from, to, phase, bytes, messages } of all.flatMap((each) => each?.links ?? [])) sum.count(from, to, phase, bytes, messages)
  for (const [name, { rounds, waitSeconds, operations, algorithm }] of all.flatMap((each) => Object.entries(each?.phases ?? {}))) {
    const phase = sum.phase(name)
    phase.rounds += rounds
    phase.waitSeconds += waitSeconds
    phase.operations += operations
    phase.algorithm = algorithm ?? phase.algorithm
  }
  const faultOperations = all.find((each) => each?.faultOperations !== undefined)?.faultOperations
  return { ...sum.toJSON(), ...present({ faultOperations }) }
}
