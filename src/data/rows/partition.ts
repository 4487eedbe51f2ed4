import { ConfigError } from '../../base/errors.ts'
import type { F64, I32 } from '../../base/memory/dtype.ts'
import { blockRange } from '../../base/block-range.ts'
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../dataset.ts'
import { u } from '../../base/rng.ts'
import { rowLength } from '../disk/lazy-tensor.ts'
import { hashArrays } from '../hash.ts'
import { groupFolds, rowsBy } from './fold-numbers.ts'
import { drawnOrder, sortByKey } from './order.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { joined } from './row-numbers.ts'

const dirichletStream = 8

/** The random stream for assigning rows to workers. */
const partitionStream = 7

/** How to assign rows to workers. */
export type PartitionOptions =
  /** `contiguous` keeps the file order, and `iid` shuffles first. The workers differ by at most one row. */
  | { readonly kind: 'contiguous' }
  | { readonly kind: 'iid'; readonly seed?: number }
  /** Sorts the rows by class and cuts them into shards. Each worker gets `shardsPerWorker` shards (default: 2), so it has few classes. */
  | { readonly kind: 'byLabel'; readonly shardsPerWorker?: number; readonly seed?: number }
  /** Splits each class by fractions from Dir(α·1), so a small α is uneven. Redraws until each worker has `minRows` rows (default: 1). */
  | { readonly kind: 'dirichlet'; readonly alpha: number; readonly minRows?: number; readonly seed?: number }
  /** Rows with the same value in `column`, such as a user id, stay together. The workers get similar numbers of rows. */
  | { readonly kind: 'byGroup'; readonly column: number | string; readonly seed?: number; readonly groups?: Float64Array }

/** The fields of a dataset that a partition can depend on. */
type Dealt = Pick<Dataset, 'rows' | 'target' | 'classes' | 'name'> & Partial<Pick<Dataset, 'features' | 'featureNames'>>

/** An assignment of each row of a dataset to exactly one worker. */
export interface Partition {
  readonly kind: PartitionOptions['kind']
  /** The row numbers of each worker, in ascending order. */
  readonly rows: readonly I32[]
  /** SHA-256 (hex) of the assignment, which workers compare. */
  readonly hash: string
}

/**
 * Assigns the rows of a dataset to workers.
 * @throws {ConfigError} if there are fewer rows than workers, or if the kind needs classes and the dataset has none
 * @see McMahan, Moore, Ramage, Hampson, Agüera y Arcas, Communication-efficient learning of deep networks from decentralized data, AISTATS
 * 2017 (sorted shards); Hsu, Qi, Brown, Measuring the effects of non-identical data distribution, 2019 (Dirichlet)
 */
export function partition(dataset: Dealt, workers: number, options: PartitionOptions): Partition {
  const n = dataset.rows
  checkWorkers(workers, n)
  switch (options.kind) {
    case 'contiguous':
      return finish('contiguous', dealt(inOrder(n), workers))
    case 'iid':
      return finish('iid', dealt(drawnOrder(options.seed ?? 1, partitionStream, 0, n), workers))
    case 'byLabel':
      return finish('byLabel', shards(dataset, workers, options.shardsPerWorker ?? 2, options.seed ?? 1))
    case 'dirichlet':
      return finish('dirichlet', dirichlet(dataset, workers, options))
    case 'byGroup':
      return finish('byGroup', groups(dataset, workers, options))
  }
}

function finish(kind: PartitionOptions['kind'], rows: readonly I32[]): Partition {
  for (const own of rows) own.sort()
  return { kind, rows, hash: hashOf(kind, rows) }
}

const inOrder = (count: number): I32 => new Int32Array(count).map((_, number) => number)

function dealt(order: I32, workers: number): I32[] {
  return Array.from({ length: workers }, (_, rank) => {
    const { start, end } = blockRange(order.length, workers, rank)
    return order.slice(start, end)
  })
}

function shards(dataset: Dealt, workers: number, shardsPerWorker: number, seed: number): I32[] {
  const numShards = workers * shardsPerWorker
  if (!(Number.isInteger(shardsPerWorker) && shardsPerWorker >= 1 && numShards <= dataset.rows)) {
    const what = `cannot make ${shardsPerWorker} shards for each of ${workers} workers`
    throw refusal(what, `1 to ${Math.floor(dataset.rows / workers)}`, shardsPerWorker, 'change shardsPerWorker')
  }
  const labels = labelsOf(dataset)
  // The rows are shuffled first, so that the file order within a class does not affect the assignment.
  const byLabel = drawnOrder(seed, partitionStream, 0, dataset.rows)
  sortByKey(
    Uint32Array.from(byLabel, (row) => labels[row]),
    byLabel,
  )
  const [all, deal] = [dealt(byLabel, numShards), drawnOrder(seed, partitionStream, 1, numShards)]
  return dealt(deal, workers).map((own) => joined(Array.from(own, (shard) => all[shard])))
}

function dirichlet(dataset: Dealt, workers: number, options: PartitionOptions & { kind: 'dirichlet' }): I32[] {
  const { alpha, minRows = 1, seed = 1 } = options
  if (!(alpha > 0 && Number.isFinite(alpha)))
    throw refusal(`alpha cannot be ${alpha}`, 'a number above 0', alpha, '0.1 is very uneven, 100 almost even')
  const enough = `at least ${minRows} for each of ${workers} workers`
  if (minRows * workers > dataset.rows) throw refusal('too few rows', enough, `${dataset.rows} in total`, 'lower minRows')
  const labels = labelsOf(dataset)
  const order = drawnOrder(seed, partitionStream, 0, dataset.rows)
  const classes = dataset.classes!.map((_, label) => order.filter((row) => labels[row] === label))
  const attempts = 1000
  for (let attempt = 0; attempt < attempts; attempt++) {
    const own: Int32Array[][] = Array.from({ length: workers }, () => [])
    classes.forEach((rows, label) => {
      const shares = dirichletShares(alpha, workers, seed, label, attempt)
      // This rounds the cumulative sum instead of each fraction, so that every row goes to exactly one worker.
      let sum = 0
      let start = 0
      for (let rank = 0; rank < workers; rank++) {
        sum += shares[rank]
        const end = rank === workers - 1 ? rows.length : Math.min(rows.length, Math.round(sum * rows.length))
        own[rank].push(rows.subarray(start, end))
        start = end
      }
    })
    const parts = own.map(joined)
    if (parts.every((part) => part.length >= minRows)) return parts
  }
  const what = 'no random draw gives every worker enough rows'
  throw refusal(what, `${enough} with alpha ${alpha}`, `fewer in ${attempts} draws`, 'raise alpha or lower minRows')
}

/** Assigns the groups by descending size, with ties in random order. Each group goes to the worker that has the fewest rows. */
function groups(
  { name, rows, features, featureNames = [] }: Dealt,
  workers: number,
  { column, seed = 1, groups: given }: PartitionOptions & { kind: 'byGroup' },
): I32[] {
  const width = features ? rowLength(features) : 0
  const place = typeof column === 'string' && featureNames.includes(column) ? featureNames.indexOf(column) : Number(column)
  if (!given && !(features && Number.isInteger(place) && place >= 0 && place < width)) {
    const expected = `0 to ${width - 1}${featureNames.length > 0 ? ` or one of ${listed(featureNames)}` : ''}`
    throw refusal(`${name} has no column ${column}`, expected, column, 'name the column that identifies the groups')
  }
  if (given && given.length !== rows)
    throw refusal(`groups does not match ${name}`, `${rows} values`, given.length, 'give one for each row')
  const all = [...rowsBy(given ?? new Float64Array(rows).map((_, row) => features!.values[row * width + place])).values()]
  if (all.length < workers)
    throw refusal(`column ${column} of ${name} has too few groups`, `at least ${workers}`, all.length, 'use fewer workers')
  const drawn = Array.from(drawnOrder(seed, partitionStream, 0, all.length), (group) => all[group])
  const own = rowsBy(groupFolds(drawn, workers))
  return upTo(workers).map((rank) => Int32Array.from(own.get(rank)!))
}

function labelsOf({ name, target, classes }: Dealt): Int32Array {
  if (classes && target?.dtype === 'int32' && target.shape.length === 1) return target.values as Int32Array
  const got = target ? `${target.dtype} targets [${target.shape.join(', ')}]` : 'no target'
  throw refusal(`${name} has no classes`, 'class labels', got, "choose kind: 'iid' or 'contiguous'")
}

function hashOf(kind: string, parts: readonly Int32Array[]): string {
  return hashArrays(parts.map((values, worker) => ({ label: `${kind} ${worker} ${values.length}`, values })))
}

function checkWorkers(workers: number, available: number): void {
  if (Number.isInteger(workers) && workers >= 1 && workers <= available) return
  throw refusal(`rows cannot be assigned to ${workers} workers`, `1 to ${available} workers`, workers, 'change the number of workers')
}

function refusal(what: string, expected: string, got: string | number, fix: string): ConfigError {
  return new ConfigError(faultText(`partition: ${what}`, expected, got, fix))
}

/**
 * Draws `count` fractions that sum to 1 from the symmetric Dirichlet distribution with parameter `alpha`. The result depends only on (seed,
 * row, attempt).
 */
export function dirichletShares(alpha: number, count: number, seed: number, row: number, attempt: number): F64 {
  // This uses logarithms, because most gamma variates underflow if alpha is small.
  const logarithms = Float64Array.from({ length: count }, (_, party) => logGamma(alpha, seed, row, attempt * count + party))
  const largest = logarithms.reduce((a, b) => Math.max(a, b))
  const shares = logarithms.map((logarithm) => Math.exp(logarithm - largest))
  const sum = sumOf(shares)
  return shares.map((share) => share / sum)
}

/**
 * Logarithm of a Gamma(alpha, 1) variate. For alpha < 1: Gamma(alpha + 1)·U^(1/alpha).
 * @see Marsaglia, Tsang, A simple method for generating gamma variables, ACM TOMS 26(3), 2000
 */
function logGamma(alpha: number, seed: number, row: number, variate: number): number {
  const perVariate = 256
  const first = variate * perVariate
  const boost = alpha < 1 ? Math.log(u(seed, dirichletStream, row, first)) / alpha : 0
  const d = (alpha < 1 ? alpha + 1 : alpha) - 1 / 3
  const c = 1 / Math.sqrt(9 * d)
  // Each attempt is accepted with a probability above 0.95, so the loop limit is never reached in practice.
  for (let at = first + 4; at < first + perVariate; at += 4) {
    const radius = Math.sqrt(-2 * Math.log(u(seed, dirichletStream, row, at)))
    const x = radius * Math.cos(2 * Math.PI * u(seed, dirichletStream, row, at + 1))
    const v = (1 + c * x) ** 3
    if (v <= 0) continue
    if (Math.log(u(seed, dirichletStream, row, at + 2)) < 0.5 * x * x + d - d * v + d * Math.log(v)) return Math.log(d * v) + boost
  }
  return Math.log(d) + boost
}
