import { joined } from '../../data/row-numbers.ts'
import { blockRange } from '../../data/block-range.ts'
import type { Nearest } from '../../kernels/neighbours.ts'
import { highestClass } from '../../learners/highest-class.ts'
import { sharesOf, valuesOf } from '../../learners/neighbours/answers.ts'
import { layOutSearch, search, type SearchMemory } from '../../learners/neighbours/search.ts'
import type { U8 } from '../../memory/dtype.ts'
import { accuracyScore } from '../../metrics/classification.ts'
import { r2Score } from '../../metrics/regression.ts'
import type { RoleShape } from '../../train/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'

interface Options extends Readonly<Record<string, unknown>> {
  readonly neighbours: number
  readonly questions: number
  readonly power: number
}

/** Questions of a rank, and the rows that may answer them. */
function partOf({ rows, worldSize, options }: Pick<RoleShape<Options>, 'rows' | 'worldSize' | 'options'>, rank: number) {
  const questions = options.questions === 0 ? rows : Math.min(options.questions, rows)
  const references = options.questions === 0 ? rows : rows - questions
  const { start, end } = blockRange(questions, worldSize, rank)
  return { references, start: rows - questions + start, end: rows - questions + end }
}

/**
 * The nearest rows, questions dealt out over the ranks.
 *
 *   N(q) = the k rows x with the least |q − x|      each rank its questions among all rows
 *   gather                                          places and distances, once
 */
export const knnSearch = defineRoleSystem({
  id: 'knn-search',
  title: 'Nearest neighbours of many rows',
  family: 'neighbours',
  module: import.meta.url,
  learns: 'neighbours',
  summary: 'Every rank holds all rows and looks for the nearest of its share of the questions; what is found is gathered once.',
  reference: {
    authors: 'Cover, Hart',
    title: 'Nearest neighbor pattern classification',
    venue: 'IEEE Transactions on Information Theory',
    year: 1967,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'what the neighbours of a row say of it: accuracy of classes, R² of values',
  bytesPerStep: 'q·k·12·(p−1)/p, once',
  faultOutcome: 2,
  workloads: ['knn/mnist', 'knn/waveform'],
  deviations: ['All rows are compared; the pairs that cannot be near are told by 16-bit products, so that distances are taken of few.'],
  tuning: 'Nothing to tune. Time grows with rows × questions × columns; columns that are mostly 0 cost little.',
  rows: 'all',
  replicated: true,
  options: {
    neighbours: option.integer({ default: 5, min: 1, doc: 'k' }),
    questions: option.integer({
      default: 0,
      min: 0,
      doc: 'how many of the last rows are asked for, and answer nobody (0: all rows, each of the others)',
    }),
    power: option.number({ default: 2, min: 1, doc: 'p of Minkowski’s distance' }),
  },
  metric: { name: 'score', better: 'higher' },
  layOut(shape, allocate): SearchMemory {
    const { start, end } = partOf(shape, 0)
    return layOutSearch({ questions: end - start, width: shape.width, k: shape.options.neighbours }, allocate)
  },
  roles: {
    *site(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { data, memory, options, classes, rows, worldSize } = site
      const { neighbours: k, power } = options
      const own = search(data, { ...partOf(site, site.rank), k, power }, memory)
      const ofRanks = yield* site.gather(bytesOf(own))
      const all = Array.from({ length: worldSize }, (_, rank) => nearestIn(ofRanks[rank]))
      const places = joined(all.map((each) => each.places))
      const distances = new Float64Array(places.length)
      for (let rank = 0, at = 0; rank < worldSize; at += all[rank++].distances.length) distances.set(all[rank].distances, at)
      const shape = [places.length / k, k]
      const state = { neighbours: { shape, values: places }, distances: { shape, values: distances } }
      const truth = data.targetWidth === 1 ? data.targets.subarray(rows - places.length / k) : undefined
      yield* site.step(truth ? scoreOf({ places, distances }, k, classes, data.targets, truth) : 0, state)
      return { state }
    },
  },
})

function scoreOf(nearest: Nearest, k: number, classes: number, targets: ArrayLike<number>, truth: ArrayLike<number>): number {
  if (classes === 0) return r2Score(truth, valuesOf(nearest, k, 'uniform', targets))
  return accuracyScore(truth, highestClass(sharesOf(nearest, k, classes, 'uniform', targets), classes))
}

/** Distances, then places. */
function bytesOf({ distances, places }: Nearest): Uint8Array {
  const bytes = new Uint8Array(distances.byteLength + places.byteLength)
  bytes.set(new Uint8Array(distances.buffer, distances.byteOffset, distances.byteLength))
  bytes.set(new Uint8Array(places.buffer, places.byteOffset, places.byteLength), distances.byteLength)
  return bytes
}

function nearestIn({ buffer, length }: U8): Nearest {
  const count = length / 12
  return { distances: new Float64Array(buffer, 0, count), places: new Int32Array(buffer, 8 * count, count) }
}
