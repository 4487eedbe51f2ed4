/**
 * A claim is a statement of a paper, with code that checks it. `tutti claims` runs this code and prints the result. Only measurements on
 * this machine decide the outcome. `defineClaim` builds a claim with seeds and a control.
 */
import type { Dataset } from '../data/dataset.ts'
import type { FabricName, FaultSpec, LinkShape } from '../fabric/launch.ts'
import type { Model } from '../nn/model.ts'
import type { RunRecord } from '../engine/records/record.ts'

/** A claim of the paper, scaled to a small machine. */
export interface Claim {
  /** The statement, with the figures of the paper. */
  readonly text: string
  /** Where the paper states it, or how it follows from the algorithm. */
  readonly source: string
  /** Why the result here can differ from the paper's. It is shown unless the claim is reproduced. */
  readonly explanation?: string
  /** The statement follows from the algorithm, such as equality with one worker. It is tested, but does not count as a paper's claim. */
  readonly isProperty?: boolean
  /** The statement was not found in its source, so the claim is never `reproduced`. */
  readonly isUnconfirmed?: boolean
  /** The result depends on no clock, like bytes or the score of synchronous workers. So it is not labelled `simulated` on `virtual`. */
  readonly isCounted?: boolean
  /** The result comes from a cost model instead of trials, so it is labelled `simulated`. */
  readonly isSimulated?: boolean
  /** Whether `measure` reads the runs of the claim before it, so that its result lists them too. */
  readonly sharesRuns?: boolean
  /** Checks the claim. A claim without this function is printed as "not measured". */
  readonly measure?: (bench: ClaimBench) => Promise<Finding>
}

/** The result of checking a claim. */
export interface Finding {
  /** The reference of the comparison, such as `bsp on the same rows`. */
  readonly baseline: string
  /** The measurement, with numbers and units, such as `0.28 of the bytes; accuracy 0.822 against 0.831`. */
  readonly measured: string
  /** The condition for the claim to hold, such as `at most 0.35 of the bytes`. */
  readonly expected: string
  readonly holds: boolean
  /** How the effect compares with that of the paper. */
  readonly verdict?: 'reproduced' | 'same direction but smaller' | 'not reproduced'
  /** The medians show the effect, but too few seeds agree. The `verdict` is then `not reproduced`. */
  readonly isUndecided?: boolean
  readonly seeds?: number
  /** Each figure, for each seed. */
  readonly values?: Readonly<Record<string, readonly number[]>>
  /** The same check without the method. Unless it fails, the check shows nothing. */
  readonly control?: { readonly name: string; readonly measured: string; readonly fails: boolean }
}

/** One run for a claim. The defaults are those of `tutti run`, except for `workers` (default: 2). */
export interface Trial {
  /** Default: the system that makes the claim. */
  readonly system?: string
  readonly systemOptions?: Readonly<Record<string, unknown>>
  /** Default: the default workload of the system that makes the claim. */
  readonly workload?: string
  readonly fabric?: FabricName
  readonly workers?: number
  /** Simulated latency and bandwidth of every link. */
  readonly network?: LinkShape
  readonly faults?: readonly FaultSpec[]
  /** Number of training rows, if the dataset is generated or can be truncated. */
  readonly rows?: number
  /** The fraction of the training rows, from the first one on, whose label is replaced by the next class. */
  readonly wrongLabels?: number
  /** Number of steps for a network, or maximum number of steps for an estimator. */
  readonly steps?: number
  readonly epochs?: number
  /** It also generates or shuffles the rows. */
  readonly seed?: number
  /** Further options of `train` or `fit`, by name (`globalBatchSize`, `optimizer`, `microBatches`, `partition`, …). */
  readonly options?: Readonly<Record<string, unknown>>
}

/** A finished trial: its record, its learned arrays and its results per row. */
export type Tried = RunRecord & {
  readonly learned: Readonly<Record<string, { readonly shape: readonly number[]; readonly values: ArrayLike<number> }>>
  readonly ofRows: Readonly<Record<string, Int32Array>>
}

interface TrialRows {
  /** The training rows, which depend on the seed. */
  readonly data: Dataset
  /** Loads the test rows that belong to them. @param rows - Default: all rows of a file, or 5,000 generated rows */
  testRows(rows?: number): Promise<Dataset>
  /** The effect of each worker or client on the score, as in `tutti explain --by worker`. */
  contributions(): Promise<number[]>
}

/** A simulation of the Program of a system for networks. It computes nothing, so it can have many workers. */
export interface SimulatedTrial extends Omit<Trial, 'fabric' | 'faults' | 'seed' | 'epochs'> {
  readonly workers: number
  /** Replaces the network and the rows of the workload. Only their shapes matter, so the network can be as large as in the paper. */
  readonly instead?: { readonly model: Model; readonly data: Dataset }
}

/** The result of a simulation, in simulated time. */
export interface Simulated {
  readonly seconds: number
  /** For each worker, the fraction of the time in which it computed. */
  readonly busy: readonly number[]
  /** Bytes that all workers sent. */
  readonly bytes: number
}

/** Runs the trials of a claim. The workers and links that they use are printed with the result. */
export interface ClaimBench {
  run(trial: Trial): Promise<Tried & TrialRows>
  simulate(trial: SimulatedTrial): Promise<Simulated>
}

/** Bytes that all workers sent to each other during training. */
export function bytesSent({ traffic }: RunRecord): number {
  return traffic.links.reduce((sum, { bytes }) => sum + bytes, 0)
}

/** The final score of a run, in the metric of its workload. */
export function finalScore({ summary }: RunRecord): number {
  return summary.finalMetric ?? Number.NaN
}

/** The mean final score of three seeds. The noise of a single score is as large as the tolerance of many claims. */
export async function meanScore({ run }: Pick<ClaimBench, 'run'>, trial: Trial): Promise<number> {
  let sum = 0
  for (const seed of [1, 2, 3]) sum += finalScore(await run({ ...trial, seed }))
  return sum / 3
}

/** ‖a − b‖ / ‖b‖ over all learned arrays of two runs. */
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

/** The largest absolute difference between corresponding learned values of two runs. */
export function largestDifference({ learned }: Tried, other: Tried): number {
  let most = 0
  for (const [name, { values }] of Object.entries(learned))
    for (let i = 0; i < values.length; i++) most = Math.max(most, Math.abs(values[i] - (other.learned[name]?.values[i] ?? Number.NaN)))
  return most
}
