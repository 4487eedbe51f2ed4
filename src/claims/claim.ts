/**
 * What the paper of a system claims, as code that finds out whether it holds here: `tutti claims` runs it and prints claim, baseline and measurement side
 * by side. A measurement decides by numbers of this machine alone; the paper's figure stands in `text`, for the reader, and is never an input.
 * @packageDocumentation
 */
import type { FabricName, FaultSpec, LinkShape } from '../fabric/launch.ts'
import type { RunRecord } from '../records/record.ts'

/** A claim of the paper, scaled to a small machine. */
export interface Claim {
  /** What is claimed, with the paper's own figures. */
  readonly text: string
  /** Where the paper states it, or how it follows from the algorithm. */
  readonly source: string
  /** Finds out. A claim without it is quoted only, and printed as not measured. */
  readonly measure?: (bench: ClaimBench) => Promise<Finding>
}

/** What was found. */
export interface Finding {
  /** What it was compared with: `bsp on the same rows`. */
  readonly baseline: string
  /** With numbers and units: `0.28 of the bytes; test accuracy .822 against .831`. */
  readonly measured: string
  /** When it holds, in the words of this measurement: `at most 0.35 of the bytes, accuracy at most .02 lower`. */
  readonly expected: string
  readonly holds: boolean
}

/** One run for a claim. What is left out is as `tutti run` has it. */
export interface Trial {
  /** Default: the system that claims. */
  readonly system?: string
  readonly systemOptions?: Readonly<Record<string, unknown>>
  /** Default: the home workload of the system that claims. */
  readonly workload?: string
  readonly fabric?: FabricName
  readonly workers?: number
  /** Limits of every link. */
  readonly network?: LinkShape
  readonly faults?: readonly FaultSpec[]
  /** Rows to learn from, where the data are generated or may be cut. */
  readonly rows?: number
  /** Length of the run: steps of a network, or most steps of a classical learner. */
  readonly steps?: number
  readonly epochs?: number
  readonly seed?: number
  /** Further options of `train` or `fit`, by name (`globalBatchSize`, `optimizer`, `microBatches`, `partition`, …). */
  readonly options?: Readonly<Record<string, unknown>>
}

/** A finished trial: its record, and what was learned, by name. */
export type Tried = RunRecord & {
  readonly learned: Readonly<Record<string, { readonly shape: readonly number[]; readonly values: ArrayLike<number> }>>
  readonly ofRows: Readonly<Record<string, Int32Array>>
}

/** The Program of a network's system on virtual clocks: nothing is computed, so ranks and links may be many. */
export interface SimulatedTrial extends Omit<Trial, 'fabric' | 'faults' | 'seed' | 'epochs'> {
  readonly workers: number
}

/** What a simulated trial took, by its clocks. */
export interface Simulated {
  readonly seconds: number
  /** By rank: share of the time in which it computed. */
  readonly busy: readonly number[]
  /** Bytes that all ranks sent. */
  readonly bytes: number
}

/** What a claim may use to find out. What it used is printed with the finding: real ranks, shaped links, simulated ranks. */
export interface ClaimBench {
  run(trial: Trial): Promise<Tried>
  simulate(trial: SimulatedTrial): Promise<Simulated>
}

/** Bytes that all ranks of a run sent to each other while they learned. */
export function bytesSent({ traffic }: RunRecord): number {
  return traffic.links.reduce((sum, { bytes }) => sum + bytes, 0)
}

/** The last score of a run, by the metric of its workload. */
export function finalScore({ summary }: RunRecord): number {
  return summary.finalMetric ?? Number.NaN
}

/** Mean of the last scores with three seeds: one score alone is off by as much as many claims allow. */
export async function meanScore({ run }: Pick<ClaimBench, 'run'>, trial: Trial): Promise<number> {
  let sum = 0
  for (const seed of [1, 2, 3]) sum += finalScore(await run({ ...trial, seed }))
  return sum / 3
}

/** ‖a − b‖ / ‖b‖ over everything that two runs learned. */
export function learnedDistance(a: Tried, b: Tried): number {
  let off = 0
  let norm = 0
  for (const [name, { values }] of Object.entries(b.learned)) {
    const other = a.learned[name]?.values ?? []
    for (let i = 0; i < values.length; i++) {
      off += ((other[i] ?? Number.NaN) - values[i]) ** 2
      norm += values[i] ** 2
    }
  }
  return Math.sqrt(off / norm)
}

/** Largest distance between two values of the same parameter in what two runs learned. */
export function largestDifference({ learned }: Tried, other: Tried): number {
  let most = 0
  for (const [name, { values }] of Object.entries(learned))
    for (let i = 0; i < values.length; i++) most = Math.max(most, Math.abs(values[i] - (other.learned[name]?.values[i] ?? Number.NaN)))
  return most
}
