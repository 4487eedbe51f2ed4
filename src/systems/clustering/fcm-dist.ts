import { ConfigError } from '../../base/errors.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { warn } from '../../base/warn.ts'
import { upTo } from '../../base/up-to.ts'
import { addFuzzily } from '../../base/kernels/fuzzy.ts'
import { type Start, startsFor } from './parts/starting-centres.ts'
import { nearRows } from '../shared/near-rows.ts'
import type { RoleShape, State } from '../../engine/roles/role.ts'
import { defineRecord } from '../../engine/roles/records.ts'
import { defineRoleSystem, option } from '../define.ts'
import { clusteringSystem } from './parts/clustering-system.ts'

/** Number of rows to read at a time. */
const blockRows = 1024
const defaultMaxK = 10
/** Above this index, two centres are ten times nearer to each other than to their rows. */
const collapsed = 100

/** The clustering for one number of clusters. `objective` and `index` are those before the last move of the centres. */
interface Candidate extends Start {
  readonly k: number
  objective: number
  index: number
  /** The farthest that a centre moved. */
  moved: number
}

const savedCandidates = defineRecord('candidates', { centres: 'float64[]', objective: 'float64', index: 'float64', moved: 'float64' })

/**
 * Use this system if clusters overlap, and you want a degree of membership instead of a single cluster per row.
 *
 *   u_ic = 1 / Σ_l (|x_i − v_c|² / |x_i − v_l|²)^(1/(m−1))      each worker for its rows
 *   v_c = Σ u_ic^m·x_i / Σ u_ic^m                               one all-reduce of k(d+1)+1 numbers
 *
 * With `k=auto`, it fits every k from 2 to `maxK`, and keeps the one with the lowest Xie-Beni index. This is DFCM of Vendramin, Campello,
 * Coletta and Hruschka. The numerator is part of the all-reduce, so the index needs no further communication.
 *
 *   XB(k) = Σ u_ic^m·|x_i − v_c|² / (n · min |v_c − v_l|²)
 */
export const fcmDist = defineRoleSystem({
  ...clusteringSystem,
  id: 'fcm-dist',
  title: 'Distributed fuzzy c-means',
  module: import.meta.url,
  learns: 'centres',
  summary: 'Each row belongs to all centres, to different degrees. One all-reduce per iteration moves the centres.',
  reference: {
    authors: 'Bezdek',
    title: 'Pattern recognition with fuzzy objective function algorithms',
    venue: 'Plenum Press',
    year: 1981,
  },
  isFromAbstract: true,
  rung: '1e-9',
  evaluates: 'Σ u^m·|x − v|²; with `k=auto`, that of the best k so far, so it can rise',
  bytesPerStep: '(k(d+1)+1)·8·2(p−1)/p; with `k=auto`, for each k that has not converged',
  workloads: ['kmeans/mnist', 'kmeans/blobs-small'],
  deviations: [
    'With `k=auto`, all k iterate together, each from one start by greedy k-means++. The learned array `xieBeni` has their indices, from k = 2 on.',
    'The index falls to 0 as k approaches the number of rows n, so `k=auto` tries at most √n clusters.',
    'The consensus variant of Vendramin et al., for workers with different populations, is left out.',
  ],
  tuning:
    'Raise `fuzziness` if clusters overlap. Lower it for data with many columns, or all centres collapse into one point. ' +
    'On the 784 columns of MNIST, 1.1 was the best of 1.05, 1.1 and 1.2, with 5,000 rows and the seed 100. ' +
    'The index counts clusters that overlap as one. If `k=auto` chooses `maxK`, raise it.',
  replicated: true,
  takesWeights: true,
  takesSparse: true,
  options: {
    k: option.integer({ default: 8, min: 1, orAuto: true, doc: 'k, number of clusters; auto: the best by the Xie-Beni index' }),
    fuzziness: option.number({ default: 2, min: 1.001, doc: 'm; near 1, each row belongs to a single cluster' }),
    tol: option.number({ default: 1e-4, min: 0, doc: 'stop when no centre moves farther than this' }),
    maxK: option.integer({ default: defaultMaxK, min: 2, max: 256, doc: 'largest number of clusters that k=auto tries' }),
  },
  metric: { name: 'objective', better: 'lower' },
  layOut(shape, allocate) {
    const { width: d, ownRows } = shape
    const ks = clusterCounts(shape)
    const k = Math.max(...ks)
    const length = ks.reduce((sum, each) => sum + each * (d + 1) + 1, 0)
    return {
      block: allocate('float32', blockRows * d, 'block of rows'),
      centers: allocate('float64', k * d, 'centres'),
      labels: allocate('int32', ownRows, 'labels'),
      scratch: allocate('float64', 4 * k, 'distances of four rows'),
      statistic: allocate('float64', length, 'statistic'),
    }
  },
  roles: {
    *site(site) {
      const { data, range, memory, width: d, options, resumed } = site
      const { fuzziness, tol } = options
      const isAuto = options.k === 'auto'
      const weight = site.blocks.reduce((sum, block) => sum + block.weight, 0)
      const shift = ({ origin }: Start, at: number): number => origin[at % d] + data.shift
      const restored = isAuto ? savedCandidates.fromState(resumed) : []
      const candidates: Candidate[] = []
      const ks = clusterCounts(site)
      for (const [number, start] of (yield* startsFor(site, ks, isAuto ? 'greedy' : 'plain')).entries()) {
        if (resumed && !isAuto) start.centres.set((resumed['centers'].values as F64).map((value, at) => value - shift(start, at)))
        candidates.push(Object.assign({ ...start, k: ks[number], objective: 0, index: 0, moved: Number.MAX_VALUE }, restored[number]))
      }

      /** Writes the sums, the counts and the objective of this worker's rows into the statistic, from `offset` on. */
      const assign = ({ k, centres, origin }: Candidate, offset: number): F64 => {
        const part = memory.statistic.subarray(offset, offset + k * (d + 1) + 1).fill(0)
        const into = { centers: memory.centers.subarray(0, k * d), sums: part, counts: part.subarray(k * d, -1) }
        into.centers.set(centres)
        for (let start = range.start; start < range.end; start += blockRows) {
          const end = Math.min(range.end, start + blockRows)
          const rows = nearRows(data, { start, end }, origin, memory.block)
          const labels = memory.labels.subarray(start - range.start, end - range.start)
          part[k * (d + 1)] += addFuzzily(rows, into, fuzziness, data.weight?.subarray(start, end), labels, memory.scratch)
        }
        return part
      }

      const best = (): Candidate => candidates.reduce((a, b) => (b.index < a.index ? b : a))
      const model = (chosen: Candidate): State => ({
        centers: { shape: [chosen.k, d], values: chosen.centres.map((value, at) => value + shift(chosen, at)) },
        ...(isAuto && { xieBeni: { shape: [candidates.length], values: Float64Array.from(candidates, ({ index }) => index) } }),
      })
      let moving = isAuto ? candidates.filter(({ moved }) => moved > tol) : candidates
      for (let goesOn = site.firstStep < site.maxSteps; goesOn;) {
        let length = 0
        const parts = moving.map((candidate) => {
          const part = assign(candidate, length)
          length += part.length
          return part
        })
        yield* site.sum(memory.statistic.subarray(0, length))
        for (const [at, candidate] of moving.entries()) {
          candidate.objective = parts[at].at(-1)!
          if (isAuto) candidate.index = xieBeni(candidate, d, weight)
          candidate.moved = moveCentres(candidate, d, parts[at])
        }
        moving = moving.filter(({ moved }) => moved > tol)
        site.endIf(moving.length === 0)
        goesOn = yield* site.step(best().objective, () => ({ ...model(best()), ...(isAuto && savedCandidates.toState(candidates)) }))
      }
      const problem = isAuto ? 'centres coincide for every k, so the choice means nothing' : 'some centres coincide'
      if (site.rank === 0 && (isAuto ? best().index : xieBeni(best(), d, weight)) > collapsed)
        warn(`fcm-dist: ${problem} (${fixForCollapse(fuzziness)})`)
      else if (site.rank === 0 && candidates.length > 1 && best() === candidates.at(-1))
        warn(`fcm-dist: k=auto chose ${best().k}, the most clusters that it tried (raise maxK, or lower the fuzziness m)`)
      if (isAuto) site.addToSummary({ clusters: best().k })
      assign(best(), 0)
      return { state: model(best()), ofRows: { labels: memory.labels.slice(0, range.end - range.start) } }
    },
  },
})

/** The advice must name a lower fuzziness than the one that has failed. */
function fixForCollapse(fuzziness: number): string {
  const lower = [1.1, 1.02].find((each) => each < fuzziness)
  return lower ? `try fuzziness=${lower}, or m: ${lower} in FuzzyCMeans` : 'use fewer clusters'
}

/** The numbers of clusters to fit. @throws {ConfigError} if `maxK` or initial centres contradict `k` */
function clusterCounts({ rows, input, options: { k, maxK } }: RoleShape<{ k: number | 'auto'; maxK: number }>): number[] {
  if (k !== 'auto' && maxK !== defaultMaxK) throw new ConfigError(`fcm-dist: maxK has no effect — expected k=auto, got k=${k}`)
  if (k !== 'auto') return [k]
  if ('initialCenters' in input) throw new ConfigError('fcm-dist: k=auto cannot start from given centres (set k to their number)')
  if (rows < 4) throw new ConfigError(`fcm-dist: too few rows for k=auto — expected at least 4, got ${rows}`)
  return upTo(Math.min(maxK, Math.floor(Math.sqrt(rows))) + 1).slice(2)
}

/** Moves each centre to its weighted mean. @returns the longest move */
function moveCentres({ k, centres }: Candidate, d: number, statistic: F64): number {
  let farthest = 0
  for (let c = 0; c < k; c++) {
    let way = 0
    for (let at = c * d; at < (c + 1) * d; at++) {
      const mean = statistic[at] / (statistic[k * d + c] || 1)
      way += (mean - centres[at]) ** 2
      centres[at] = mean
    }
    farthest = Math.max(farthest, Math.sqrt(way))
  }
  return farthest
}

/** If two centres coincide, the index is the largest number that JSON can store. */
function xieBeni({ k, centres, objective }: Candidate, d: number, weight: number): number {
  let nearest = Number.POSITIVE_INFINITY
  for (let c = 1; c < k; c++)
    for (let other = 0; other < c; other++) {
      let square = 0
      for (let j = 0; j < d; j++) square += (centres[c * d + j] - centres[other * d + j]) ** 2
      nearest = Math.min(nearest, square)
    }
  return nearest > 0 ? objective / (weight * nearest) : Number.MAX_VALUE
}
