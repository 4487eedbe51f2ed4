import { ConfigError } from '../../base/errors.ts'
import { CoOccurrence, sampledRows } from './parts/co-occurrence.ts'
import { cutDendrogram } from './parts/dendrogram.ts'
import {
  type CentresInput,
  centresState,
  knownCentres,
  layOutLocalMeans,
  LocalMeans,
  type LocalMeansMemory,
  meansOfLabels,
} from './parts/local-means.ts'
import { packLabels } from './parts/packed-labels.ts'
import { seedOnAllRows } from './parts/seed-centres.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { permutation } from '../../base/rng.ts'
import { defineRecord, type RecordOf } from '../../engine/roles/records.ts'
import type { Outcome, RoleShape, Site } from '../../engine/roles/role.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import type { PlacedRows } from '../../engine/rows/batch-source.ts'
import { defineRoleSystem, option, type OptionValues } from '../define.ts'
import { averageLinkage } from './hac-chain.ts'
import { meansSystem, wholeMeansOptions } from './parts/clustering-system.ts'

/** The clusterings of one sample, for each k that is tried. `inertia` is that of the last one, extrapolated to all rows. */
const sampleFields = { inertia: 'float64', byK: [{ labels: 'uint8[]' }] } as const
const samplesTable = defineRecord('samples', sampleFields)
const messages = defineMessages({ sample: sampleFields })

const options = {
  ...wholeMeansOptions,
  minK: option.integer({
    default: 0,
    min: 0,
    doc: 'try minK to k clusters, and keep the number with the fewest ambiguous pairs; 0: only k',
  }),
  samples: option.integer({
    default: 100,
    min: 1,
    max: 10_000,
    doc: 'H, number of samples; each is one step, so the run needs this many steps',
  }),
  fraction: option.number({ default: 0.8, min: 0.01, max: 1, doc: 'fraction of the rows in a sample' }),
  pairedRows: option.integer({ default: 2000, min: 2, max: 10_000, doc: 'maximum number of rows in the consensus matrix' }),
} as const

type Options = OptionValues<typeof options> & Readonly<Record<string, unknown>>
type Sample = RecordOf<typeof sampleFields>
type ConsensusSite = Site<{ readonly means: LocalMeansMemory; readonly sample: PlacedRows['features']; readonly distances: F64 }, Options>

/**
 * Use this system if k-means finds different clusters for every seed, or to choose the number of clusters.
 *
 *   sample h   draw 80 % of the rows, and cluster them by k-means              the workers take p samples at a time
 *              send the labels to rank 0
 *   rank 0     M(i, j) ← samples with i and j in one cluster / samples with i and j
 *              clusters ← average linkage with the distance 1 − M, cut at k
 *              PAC ← fraction of the pairs with 0.1 < M < 0.9                  among several k, the lowest PAC wins
 */
export const clConsensus = defineRoleSystem({
  ...meansSystem,
  id: 'cl-consensus',
  title: 'Consensus clustering',
  module: import.meta.url,
  summary: 'Workers run k-means on many samples of the rows. Rows that are often in the same cluster form the final clusters.',
  reference: {
    authors: 'Monti, Tamayo, Mesirov, Golub',
    title: 'Consensus Clustering: A Resampling-Based Method for Class Discovery and Visualization of Gene Expression Microarray Data',
    venue: 'Machine Learning 52',
    year: 2003,
  },
  isFromAbstract: true,
  rung: 'bit',
  evaluates: 'the inertia of each sample, extrapolated to all rows; at the end, that of the final clusters',
  bytesPerStep: '(16 + Σ_k (4 + ⌈n·⌈log₂(k+1)⌉/8⌉))·(p−1)/p from all workers together, for n rows',
  workloads: ['kmeans/blobs-genes', 'kmeans/blobs-small'],
  deviations: [
    'The survey describes consensus clustering without an algorithm. The resampling method of Monti et al. is our reading.',
    'The proportion of ambiguous pairs (PAC; Şenbabaoğlu et al. 2014) chooses k, instead of the area under the distribution of M. The larger k wins a tie.',
    'M has at most `pairedRows` random rows. Every other row joins the cluster with whose rows it has the highest consensus.',
    'The centres are the means of the final clusters. The nearest centre of a row is not always that of its cluster.',
  ],
  tuning:
    'Read `ambiguity` in the learned arrays: it is the PAC of each k, and near 0 for stable clusters. ' +
    'Data without clusters gets a consensus too, so compare it with that of shuffled columns. Raise `pairedRows` if small clusters are missed.',
  rows: 'all',
  replicated: true,
  options,
  stateFrom: 'rank 0',
  layOut(shape, allocate) {
    requireCounts(shape)
    const sample = allocate(shape.featureDtype ?? 'float32', sampleSize(shape) * shape.width, 'sample') as PlacedRows['features']
    return {
      means: layOutLocalMeans(shape, shape.options.k, allocate),
      sample,
      distances: allocate('float64', 2 * sampleSize(shape), 'distances'),
    }
  },
  roles: {
    *site(site) {
      const { rank, worldSize: p } = site
      const { send, receive } = messages.on(site)
      const H = Math.min(site.options.samples, site.maxSteps)
      const samples = rank === 0 ? samplesTable.fromState(site.resumed) : []
      for (let first = site.firstStep, goesOn = true; first < H && goesOn; first += p) {
        const count = Math.min(p, H - first)
        if (rank === 0) {
          samples.push(clusterSample(site, first))
          for (let from = 1; from < count; from++) samples.push(yield* receive('sample', from))
        } else if (rank < count) yield* send(0, 'sample', clusterSample(site, first + rank))
        const last = first + count - 1
        for (let h = first; h < last; h++) site.passStep(samples[h]?.inertia)
        goesOn = yield* site.step(samples[last]?.inertia, () => samplesTable.toState(samples))
      }
      return rank === 0 ? consensusOf(site, samples) : {}
    },
  },
})

const sampleSize = ({ rows, options }: RoleShape<Options>): number => Math.ceil(options.fraction * rows)

/** The numbers of clusters to try. */
function triedCounts({ k, minK }: Options): number[] {
  const least = minK || k
  return Array.from({ length: k - least + 1 }, (_, i) => least + i)
}

function requireCounts(shape: RoleShape<Options, CentresInput>): void {
  const { k, minK, pairedRows } = shape.options
  const { initialCenters } = shape.input
  const most = Math.min(sampleSize(shape), pairedRows)
  if (k > most)
    throw new ConfigError(
      `cl-consensus: too many clusters — expected at most ${most}, got ${k} (lower k, or raise fraction and pairedRows)`,
    )
  if (minK === 1 || minK > k)
    throw new ConfigError(`cl-consensus: option minK — expected 0, or 2 to k = ${k}, got ${minK}`, { option: 'minK' })
  if (initialCenters !== undefined && minK !== 0 && minK < k)
    throw new ConfigError(`cl-consensus: initial centres fit only one number of clusters — expected no minK, got ${minK}`)
}

/** Draws sample h and clusters it. The result depends only on h and the seed. */
function clusterSample(site: ConsensusSite, h: number): Sample {
  const { data, rows: n, width: d, kernels, memory, options } = site
  const random = site.sharedRng(1, h)
  const drawn = new Int32Array(sampleSize(site))
  for (let row = 0, taken = 0; taken < drawn.length; row++) {
    if (random.integer(n - row) >= drawn.length - taken) continue
    memory.sample.set(data.features.subarray(row * d, (row + 1) * d), taken * d)
    drawn[taken++] = row
  }
  const sample = { data: { ...data, features: memory.sample }, kernels }
  const given = knownCentres(undefined, site.input)
  const labels = new Int32Array(n)
  let inertia = 0
  const byK = triedCounts(options).map((k) => {
    const means = new LocalMeans(sample, memory.means, k)
    if (given) means.startAt(given)
    else seedOnAllRows(sample, drawn.length, means, memory.distances, random)
    inertia = ((means.converge({ start: 0, end: drawn.length }, options).at(-1) as number) * n) / drawn.length
    for (const [i, label] of means.labels.entries()) labels[drawn[i]] = 1 + label
    return { labels: packLabels(labels, k + 1) }
  })
  return { inertia, byK }
}

/** The random stream that chooses the rows of the consensus matrix. */
const pairingStream = 6

/** Combines the samples into the final clusters. */
function consensusOf(site: ConsensusSite, samples: readonly Sample[]): Outcome {
  const { data, rows: n, options } = site
  const counts = triedCounts(options)
  const clusteringsAt = (i: number): Uint8Array[] => samples.map(({ byK }) => byK[i].labels)
  const paired = sampledRows(clusteringsAt(0), counts[0], permutation(site.seed, pairingStream, n), options.pairedRows)
  const matrices = counts.map((k, i) => new CoOccurrence(clusteringsAt(i), k, paired))
  const ambiguity = Float64Array.from(matrices, (M) => M.ambiguity())
  const best = ambiguity.lastIndexOf(Math.min(...ambiguity))
  const [k, M] = [counts[best], matrices[best]]
  const { children } = averageLinkage(paired.length, (i, j) => 1 - M.consensus(i, j))
  const labels = M.extend(cutDendrogram(children, k), k, n)

  const means = new LocalMeans(site, site.memory.means, k)
  const centres = new Float64Array(means.centres.length)
  let inertia = meansOfLabels(data, labels, centres)
  if (labels.includes(-1)) {
    // A row that was in no sample joins the nearest centre.
    means.centres.set(centres)
    means.assign({ start: 0, end: n })
    for (const [row, nearest] of means.labels.entries()) if (labels[row] < 0) labels[row] = nearest
    inertia = meansOfLabels(data, labels, centres)
  }
  site.evaluate(inertia)
  const learned = centresState(centres, k, data.shift, means.centres instanceof Float64Array)
  return { state: { ...learned, ambiguity: { shape: [counts.length], values: ambiguity } }, ofRows: { labels } }
}
