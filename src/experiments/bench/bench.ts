/**
 * Benchmarks tutti (`ours`) against a baseline (`peer`). Their rounds are interleaved, so a machine that slows down affects both. The
 * result is the median of the ratios within each round, not the ratio of two medians that were measured at different times.
 *
 *   round 0   ours  peer
 *   round 1   peer  ours        the order alternates, so neither side always gets warm caches
 *   round 2   ours  peer        ratio = median over rounds of (peer / ours)
 */
import { mean, quantile } from '../../base/statistics.ts'

export { cacheFolder } from '../../base/files/search-path.ts'
export { mean, median, quantile } from '../../base/statistics.ts'
export { peakBytes } from '../../fabric/launchers/usage.ts'
export { type PythonAnswer, PythonPeer, type PythonPeerOptions } from './python-peer.ts'

/** One case of a benchmark. For every unit, a `ratio` above 1 means that tutti is better. */
export interface BenchRow {
  readonly case: string
  /** The unit of `ours` and `peer`, such as `ms` or `samples/s`. */
  readonly unit: string
  readonly ours: number
  /** The result of the baseline, or null if it is missing. `note` then says how to install it. */
  readonly peer: number | null
  readonly peerName: string
  readonly ratio: number | null
  /** Half the interquartile range of the ratios, as a fraction of their median. Without a baseline, it refers to tutti's values. */
  readonly spread: number
  readonly note?: string
}

/** The argument of a benchmark's `run`. */
export interface BenchContext {
  /** The rounds per case, from `--rounds`. If it is undefined, the benchmark decides. */
  readonly rounds?: number
  /** Run fewer iterations, for a first look and for tests. Such results should not be reported. */
  readonly quick: boolean
  readonly signal: AbortSignal
  /** The rows of an interrupted measurement, for benchmarks that can resume it. */
  readonly kept: readonly BenchRow[]
  /** The folder of the benchmark, which contains `peers/`. */
  readonly dir: string
  /** Prints a progress message to standard error. */
  log(line: string): void
}

/** The exports of `benchmarks/<name>/main.ts`. */
export interface Benchmark {
  /** Returns all rows at the end, or yields them one by one. Yielded rows are kept if the benchmark is stopped or fails. */
  run(context: BenchContext): AsyncIterable<BenchRow> | Promise<readonly BenchRow[]>
  /** The threads that each side uses, for the report header, such as `1 each`. */
  readonly threads?: string
  /** The versions of the baselines. It is called after the run, and with `--save` after each row. */
  versions?(): Readonly<Record<string, string>>
}

/** The output of `tutti bench NAME --json`. */
export interface BenchReport {
  readonly name: string
  readonly threads: string
  readonly machine: { readonly cpu: string; readonly cores: number; readonly simd: readonly string[]; readonly platform: string }
  /** The versions of Node, tutti, ONNX Runtime and the baselines. */
  readonly versions: Readonly<Record<string, string>>
  /** The Git commit of a clone, with a plus if its sources were changed since. A resumed benchmark may have several, joined by `and`. */
  readonly commit?: string
  /** The share of the cores that other programs used before the first round. Above 0.3, the results are noisy. */
  readonly load: number
  readonly rows: readonly BenchRow[]
}

/** Runs one round and returns the measured value, in any unit. */
export type Round = () => number | Promise<number>

/** The result of {@link interleave}: the medians of both sides, and the median and spread of the paired ratios. */
export type Interleaved = Pick<BenchRow, 'ours' | 'peer' | 'ratio' | 'spread'>

/**
 * Runs both sides alternately, after one warm-up round each.
 * @param rounds - At least 3, so that the median is meaningful
 * @param better - `lower` for times (ratio = peer / ours), `higher` for rates (ratio = ours / peer)
 * @param peer - The baseline. If it is undefined, only `ours` is measured
 */
export async function interleave(
  ours: Round,
  peer: Round | undefined,
  rounds: number,
  better: 'lower' | 'higher' = 'lower',
): Promise<Interleaved> {
  if (!Number.isInteger(rounds) || rounds < 3) throw new RangeError(`bench: expected at least 3 rounds, got ${rounds}`)
  await ours()
  await peer?.()
  const ourValues: number[] = []
  const peerValues: number[] = []
  for (let round = 0; round < rounds; round++) {
    const oursFirst = round % 2 === 0
    if (oursFirst) ourValues.push(await ours())
    if (peer !== undefined) peerValues.push(await peer())
    if (!oursFirst) ourValues.push(await ours())
  }
  if (peer === undefined) return { ours: quantile(ourValues, 0.5), peer: null, ratio: null, spread: relativeSpread(ourValues) }
  const ratios = ourValues.map((value, i) => (better === 'lower' ? peerValues[i]! / value : value / peerValues[i]!))
  return { ours: quantile(ourValues, 0.5), peer: quantile(peerValues, 0.5), ratio: quantile(ratios, 0.5), spread: relativeSpread(ratios) }
}

/** Half the interquartile range, as a fraction of the median. */
export function relativeSpread(values: readonly number[]): number {
  return (quantile(values, 0.75) - quantile(values, 0.25)) / 2 / quantile(values, 0.5)
}

/** Calls `once` repeatedly and returns the mean seconds per call. */
export async function timePerIteration(iterations: number, once: () => unknown): Promise<number> {
  const started = performance.now()
  for (let i = 0; i < iterations; i++) await once()
  return (performance.now() - started) / 1000 / iterations
}

/** The geometric means of the figures of rows that all have a baseline. */
export function geometricMeanOf(rows: readonly BenchRow[]): BenchRow {
  const middle = (pick: (row: BenchRow) => number): number => Math.exp(mean(rows.map((row) => Math.log(pick(row)))))
  const figures = { ours: middle(({ ours }) => ours), peer: middle(({ peer }) => peer!), ratio: middle(({ ratio }) => ratio!) }
  const { unit, peerName } = rows[0]!
  return { case: 'geometric mean', unit, peerName, ...figures, spread: middle(({ spread }) => 1 + spread) - 1 }
}
