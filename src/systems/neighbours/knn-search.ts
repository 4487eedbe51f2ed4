import { concatenate } from '../../base/memory/concatenate.ts'
import { joined } from '../../data/rows/row-numbers.ts'
import { blockRange } from '../../base/block-range.ts'
import type { Nearest } from '../../base/kernels/neighbours.ts'
import { highestClass } from '../shared/highest-class.ts'
import { sharesOf, valuesOf } from './parts/answers.ts'
import { layOutSearch, type SearchMemory, searchWithoutRoots, withRoots } from './parts/search.ts'
import type { F64, I32 } from '../../base/memory/dtype.ts'
import { accuracyScore } from '../../data/metrics/classification.ts'
import { r2Score } from '../../data/metrics/regression.ts'
import { mergeAll, usesTree } from '../../engine/roles/rank-tree.ts'
import { defineRecord } from '../../engine/roles/records.ts'
import type { RoleShape } from '../../engine/roles/role.ts'
import { defineRoleSystem, option, type OptionValues } from '../define.ts'

const message = defineRecord('neighbours', { distances: 'float64[]', places: 'int32[]' })
const nearestIn = (bytes: Uint8Array): Nearest => message.decode(bytes)

const knnOptions = {
  neighbours: option.integer({ default: 5, min: 1, doc: 'k, number of neighbours' }),
  questions: option.integer({
    default: 0,
    min: 0,
    doc: 'use this number of last rows as queries, and search only the other rows; 0: every row is a query',
  }),
  power: option.number({ default: 2, min: 1, doc: 'p of the Minkowski distance' }),
}

/**
 * The queries of one worker, and the rows that it searches. A worker prepares each of these rows, so the workers divide the rows if merging
 * their neighbours costs less than that.
 */
function partOf({ rows, worldSize, options }: RoleShape<OptionValues<typeof knnOptions>>, rank: number) {
  const questions = options.questions === 0 ? rows : Math.min(options.questions, rows)
  const references = options.questions === 0 ? rows : rows - questions
  const dividesRows = worldSize > 1 && questions * options.neighbours * Math.min(worldSize, 4) < references
  const { start, end } = blockRange(dividesRows ? references : questions, worldSize, rank)
  if (dividesRows) return { dividesRows, firstReference: start, references: end, start: references, end: rows }
  return { dividesRows, references, start: rows - questions + start, end: rows - questions + end }
}

/**
 * Use this system to find the exact nearest neighbours of many rows.
 *
 *   N(q) = the k rows x with the smallest |q − x|      each worker for its queries; if they are few, for its rows x
 *   gather, or merge along a tree                      indexes and distances, once
 */
export const knnSearch = defineRoleSystem({
  id: 'knn-search',
  title: 'Nearest neighbours of many rows',
  family: 'neighbours',
  module: import.meta.url,
  learns: 'neighbours',
  summary:
    'Each worker searches for some of the queries, or among some of the rows. A process reads the rows in blocks, and does not store them.',
  reference: {
    authors: 'Cover, Hart',
    title: 'Nearest neighbor pattern classification',
    venue: 'IEEE Transactions on Information Theory',
    year: 1967,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the predictions of the neighbours: accuracy for classes, R² for values',
  bytesPerStep: 'q·k·12·(p−1)/p for q queries, once; twice as much if the workers divide the rows',
  faultOutcome: 2,
  workloads: ['knn/mnist', 'knn/waveform'],
  deviations: ['The search is exhaustive. Products in 16 bits rule out most pairs, so few exact distances are needed.'],
  tuning: 'There is nothing to tune. The time grows with rows × queries × columns. Columns that are mostly 0 cost little.',
  rows: 'splits',
  sendsMessages: usesTree,
  replicated: true,
  options: knnOptions,
  metric: { name: 'score', better: 'higher' },
  layOut(shape, allocate): SearchMemory {
    const { start, end } = partOf(shape, 0)
    return layOutSearch({ questions: end - start, width: shape.width, k: shape.options.neighbours }, allocate)
  },
  roles: {
    *site(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { data, memory, options, classes, rows, readSplit } = site
      const { neighbours: k, power } = options
      const part = partOf(site, site.rank)
      const own = message.encode(searchWithoutRoots(readSplit, { ...part, k, power }, memory))
      const merge = (parts: readonly Uint8Array[]): Uint8Array => message.encode(parts.map(nearestIn).reduce((a, b) => merged(a, b, k)))
      const all = part.dividesRows ? [yield* mergeAll(site, own, merge)] : yield* site.gather(own)
      const { places, distances } = withRoots(appended(all.map(nearestIn)), power)
      const shape = [places.length / k, k]
      const state = { neighbours: { shape, values: places as I32 }, distances: { shape, values: distances as F64 } }
      const targets = data.targetWidth === 1 && site.rank === 0 ? readSplit({ start: 0, end: rows }, 'targets').targets : undefined
      site.endIf(true)
      yield* site.step(targets ? scoreOf({ places, distances }, k, classes, targets, targets.subarray(rows - shape[0])) : 0, state)
      return { state }
    },
  },
})

/** Joins the neighbours of different queries. */
function appended(all: readonly Nearest[]): Nearest {
  const distances = all.map((each) => each.distances)
  return { places: joined(all.map((each) => each.places)), distances: concatenate(Float64Array, distances) }
}

/** Keeps the k nearest of two results for the same queries. `a` has the earlier rows, so it wins a tie. */
function merged(a: Nearest, b: Nearest, k: number): Nearest {
  const [places, distances] = [a.places.slice(), a.distances.slice()]
  for (let first = 0; first < places.length; first += k)
    for (let to = first, i = first, j = first; to < first + k; to++) {
      distances[to] = Math.min(a.distances[i], b.distances[j])
      places[to] = b.distances[j] < a.distances[i] ? b.places[j++] : a.places[i++]
    }
  return { places, distances }
}

function scoreOf(nearest: Nearest, k: number, classes: number, targets: ArrayLike<number>, truth: ArrayLike<number>): number {
  if (classes === 0) return r2Score(truth, valuesOf(nearest, k, 'uniform', targets))
  return accuracyScore(truth, highestClass(sharesOf(nearest, k, classes, 'uniform', targets), classes))
}
