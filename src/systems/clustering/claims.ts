import type { Dataset } from '../../data/dataset.ts'
import { generate } from '../../data/generators/generate.ts'
import { clusterVotes, type TreeClusters, treeClustersFrom } from './parts/tree-clusters.ts'
import { highestClass } from '../shared/highest-class.ts'
import { accuracyScore } from '../../data/metrics/classification.ts'
import { adjustedRandScore } from '../../data/metrics/cluster-agreement.ts'
import { median } from '../../base/quantile.ts'
import { rng } from '../../base/rng.ts'
import { mean } from '../../base/statistics.ts'
import { commitTo, passesRound, sternKeys } from '../../engine/privacy/stern.ts'
import { upTo } from '../../base/up-to.ts'
import { bytesSent, type Claim, type ClaimBench, finalScore, largestDifference, learnedDistance } from '../claim.ts'
import { sameAsOneWorker } from '../shared/claims/same-result.ts'
import { withSeeds } from '../shared/claims/with-seeds.ts'

/** Compares peer-to-peer k-means with `km-lloyd`. Returns the fraction of different labels, and the bytes per worker and step. */
async function agreementWithCentral(
  { run }: ClaimBench,
  peers: number,
  systemOptions: Readonly<Record<string, unknown>> = {},
): Promise<{ readonly off: number; readonly bytes: number }> {
  const central = { system: 'km-lloyd', workers: 1 } as const
  const seeded = await run({ ...central, steps: 1, systemOptions: { untilMaxSteps: true } })
  const initialCenters = Array.from(seeded.learned['centers']?.values ?? [])
  const options = { input: { initialCenters } }
  const all = await run({ ...central, steps: 50, systemOptions: { init: 'given' }, options })
  const many = await run({ fabric: 'virtual', workers: peers, steps: 50, systemOptions, options })
  const [labels, theirs] = [all.ofRows['labels'], many.ofRows['labels']]
  return {
    off: labels.filter((label, row) => label !== theirs[row]).length / labels.length,
    bytes: bytesSent(many) / peers / many.summary.steps,
  }
}

const deviation = (values: readonly number[]): number => Math.sqrt(mean(values.map((value) => (value - mean(values)) ** 2)))

/** Compares the best of five seeds of `km-distdim` on 5 workers with that of `km-lloyd`, which stands for the optimum. */
async function againstAllColumns(bench: ClaimBench, workload: string): Promise<{ readonly ratio: number; readonly bytes: number }> {
  const split = await withSeeds(bench, 5, { workload, workers: 5 })
  const whole = await withSeeds(bench, 5, { workload, workers: 1, system: 'km-lloyd' })
  return { ratio: Math.min(...split.map(finalScore)) / Math.min(...whole.map(finalScore)), bytes: bytesSent(split[0]) }
}

/** The accuracy of the trees if `clusters` decides which of them vote together. */
function accuracyWith(model: TreeClusters, clusters: ArrayLike<number>, { features, target }: Dataset): number {
  const votes = clusterVotes({ ...model, clusters: Int32Array.from(clusters) }, features.values, features.shape[1] as number)
  return accuracyScore(target?.values ?? [], highestClass(votes, 2))
}

export const clustering: Readonly<Record<string, readonly Claim[]>> = {
  'dbscan-pds': [sameAsOneWorker('clusters and core rows', 'the union of the forests does not depend on their order', 0, { rows: 20_000 })],
  'fcm-dist': [sameAsOneWorker('centres', 'the workers add exact sums', 1e-9, { steps: 20 })],
  'gmm-em': [sameAsOneWorker('weights, means and covariances', 'the workers add sufficient statistics', 1e-9, { rows: 10_000 })],
  'hac-chain': [sameAsOneWorker('merges', 'all workers agree on each nearest cluster', 0, { rows: 2500 })],
  'km-lloyd': [
    {
      text: 'the same start gives the same assignments, and centres equal to 1e-9, for any number of workers',
      source: 'derived: sums are exact to float64',
      async measure({ run }) {
        const [many, one] = [await run({ fabric: 'virtual', workers: 3, steps: 20 }), await run({ workers: 1, steps: 20 })]
        const distance = learnedDistance(many, one)
        const moved = Object.entries(one.ofRows).flatMap(([name, labels]) =>
          [...labels].filter((label, row) => many.ofRows[name]?.[row] !== label),
        )
        return {
          baseline: 'one worker from the same start',
          measured: `${moved.length} rows labelled differently, centres at a relative distance of ${distance.toExponential(1)}`,
          expected: 'no row, at most 1e-9',
          holds: moved.length === 0 && distance <= 1e-9,
        }
      },
    },
  ],
  'km-lsp2p': [
    {
      text: 'the result is close to centralised k-means, and the cost per worker does not grow with the network',
      source: 'abstract',
      async measure(bench) {
        const { off, bytes } = await agreementWithCentral(bench, 100)
        const small = await agreementWithCentral(bench, 25)
        return {
          baseline: 'km-lloyd from the same start',
          measured: `100 workers label ${(100 * off).toFixed(2)} % of the rows differently from km-lloyd; bytes per worker and step ${(bytes / small.bytes).toFixed(2)} × those of 25 workers`,
          expected: 'at most 4 %; at most 1.3 ×',
          holds: off <= 0.04 && bytes <= 1.3 * small.bytes,
        }
      },
    },
  ],
  'km-minibatch': [
    {
      text: 'a few batches nearly reach the inertia of k-means on all rows',
      source: 'Sculley 2010, section 3',
      async measure({ run }) {
        const [some, all] = [await run({ steps: 100 }), await run({ system: 'km-lloyd', steps: 50 })]
        const ratio = (some.learned['inertia']?.values[0] ?? Number.NaN) / finalScore(all)
        return {
          baseline: 'km-lloyd on the same rows',
          measured: `${ratio.toFixed(3)} times its inertia after 100 batches`,
          expected: 'at most 1.1 times',
          holds: ratio <= 1.1,
        }
      },
    },
  ],
  'km-usp2p': [
    {
      text: 'the result is close to centralised k-means, although only a sample of the workers is asked',
      source: 'abstract',
      async measure(bench) {
        const { off } = await agreementWithCentral(bench, 200, { sample: 50 })
        return {
          baseline: 'km-lloyd from the same start',
          measured: `50 of 200 workers asked: ${(100 * off).toFixed(2)} % of the rows labelled differently`,
          expected: 'at most 2 %',
          holds: off <= 0.02,
        }
      },
    },
  ],
  'km-wsn-consensus': [
    {
      text: 'the result is almost the same as with the centralised algorithm',
      source: 'abstract',
      async measure(bench) {
        const { off } = await agreementWithCentral(bench, 30)
        return {
          baseline: 'km-lloyd from the same start',
          measured: `30 workers: ${(100 * off).toFixed(2)} % of the rows labelled differently`,
          expected: 'at most 0.5 %',
          holds: off <= 0.005,
        }
      },
    },
  ],
  'cl-consensus': [
    {
      text: 'the consensus is more robust and more stable than the clusterings that it combines',
      source: 'the survey; on 10 generated blobs, because single runs already find the 4 blobs of the default workload',
      async measure(bench) {
        const { target } = await generate('blobs', { rows: 1000, testRows: 0, dims: 90, classes: 10 })
        const agreement = async (systemOptions: Readonly<Record<string, unknown>>): Promise<number[]> =>
          (await withSeeds(bench, 10, { workload: 'kmeans/blobs-wide', rows: 1000, systemOptions })).map(({ ofRows }) =>
            adjustedRandScore(target?.values ?? [], ofRows['labels']),
          )
        const [many, single] = [await agreement({ samples: 100 }), await agreement({ samples: 1, fraction: 1 })]
        const told = (scores: number[]): string => `${mean(scores).toFixed(3)} ± ${deviation(scores).toFixed(3)}`
        return {
          baseline: 'single runs of the same k-means',
          measured: `adjusted Rand index over 10 seeds ${told(many)} against ${told(single)}`,
          expected: 'a higher mean, no lower median, and at most half of the standard deviation',
          holds: mean(many) > mean(single) && median(many) >= median(single) && deviation(many) <= deviation(single) / 2,
        }
      },
    },
    {
      text: 'the consensus matrix reveals the number of clusters',
      source: 'abstract; generated blobs replace gene expressions',
      async measure(bench) {
        const runs = await withSeeds(bench, 10, { rows: 200, systemOptions: { minK: 2, k: 6, samples: 50 } })
        const found = runs.filter(({ learned }) => learned['centers']?.shape[0] === 4).length
        return {
          baseline: 'the 4 true clusters',
          measured: `4 of 2 to 6 clusters chosen with ${found} of 10 seeds`,
          expected: 'at least 9 of 10',
          holds: found >= 9,
        }
      },
    },
  ],
  'clf-cluster': [
    {
      text: 'the clusters are the groups of similar databases, and clustering before combining improves the ensemble',
      source: 'abstract; on generated databases whose rules are 60° apart',
      async measure({ run }) {
        const model = treeClustersFrom((await run({ fabric: 'virtual', workers: 12 })).learned)
        const test = (await generate('concepts', { rows: 1, testRows: 12_000, noise: 0 })).test as Dataset
        const concepts = Array.from(model.databases, (database) => database % 3)
        const agreement = adjustedRandScore(concepts, model.clusters)
        const [clustered, local, global] = [model.clusters, upTo(12), new Int32Array(12)].map((voters) => accuracyWith(model, voters, test))
        return {
          baseline: 'the tree of each database alone, and the vote of all 12 trees',
          measured: `adjusted Rand index ${agreement.toFixed(2)}; test accuracy ${clustered.toFixed(3)} against ${local.toFixed(3)} and ${global.toFixed(3)}`,
          expected: '1; more than 0.01 above both',
          holds: agreement === 1 && clustered > Math.max(local, global) + 0.01,
        }
      },
    },
  ],
  'km-amqp': [
    {
      text: 'the cost of communication is low: it does not grow with the image, and the result does not depend on the workers',
      source: 'abstract; generated intensities replace the MRI images, and the fabric carries the messages',
      async measure({ run }) {
        const trial = { workload: 'kmeans/intensities', fabric: 'virtual', systemOptions: { broker: 'none', tol: 0 } } as const
        const bytesOfStep = async (rows: number): Promise<number> => {
          const [first, second] = [await run({ ...trial, rows, steps: 1 }), await run({ ...trial, rows, steps: 2 })]
          return bytesSent(second) - bytesSent(first)
        }
        const [small, large] = [await bytesOfStep(256 ** 2), await bytesOfStep(1024 ** 2)]
        const one = await run({ ...trial, workers: 1 })
        let same = 0
        for (const workers of [2, 4, 8]) same += Number(learnedDistance(await run({ ...trial, workers }), one) === 0)
        return {
          baseline: 'a smaller image, and one worker',
          measured: `${large} bytes per iteration for 1024² pixels, ${small} for 256²; ${same} of 3 runs, with 2, 4 and 8 workers, learned the same bits`,
          expected: 'equal bytes; 3 of 3',
          holds: small > 0 && large === small && same === 3,
        }
      },
    },
    {
      text: 'a lost worker costs one repeated task, and does not change the result',
      source: 'derived: a task is acknowledged only after its reply',
      async measure({ run }) {
        const trial = { workload: 'kmeans/intensities', workers: 4, fabric: 'virtual', systemOptions: { broker: 'none' } } as const
        const [whole, harmed] = [await run(trial), await run({ ...trial, faults: [{ rank: 2, kind: 'crash', afterOperations: 6 }] })]
        const moved = whole.ofRows['labels'].filter((label, row) => label !== harmed.ofRows['labels'][row]).length
        const repeated = harmed.learned['redelivered']?.values[0]
        return {
          baseline: 'the same run without a fault',
          measured: `tasks delivered again: ${repeated}; pixels labelled differently: ${moved}`,
          expected: '1; 0',
          holds: repeated === 1 && moved === 0,
        }
      },
    },
  ],
  'km-distdim': [
    {
      text: 'the inertia is close to the optimum, with little communication',
      source: 'abstract; generated blobs have the 90 columns of YearPredictionMSD',
      async measure(bench) {
        const { ratio, bytes } = await againstAllColumns(bench, 'kmeans/blobs-wide')
        const share = bytes / (8000 * 90 * 8)
        return {
          baseline: 'km-lloyd with all columns; each with the best of 5 seeds',
          measured: `${ratio.toFixed(4)} times its inertia, with ${(100 * share).toFixed(2)} % of the bytes of the table in float64`,
          expected: 'at most 1.05 times; at most 1 %',
          holds: ratio <= 1.05 && share <= 0.01,
        }
      },
    },
    {
      text: 'the inertia is within a constant factor of the optimum on real data, whose columns are correlated',
      source: 'abstract; on 6,724 rows and 12 columns of YearPredictionMSD',
      async measure(bench) {
        const { ratio } = await againstAllColumns(bench, 'kmeans/yearprediction')
        return {
          baseline: 'km-lloyd with all columns; each with the best of 5 seeds',
          measured: `${ratio.toFixed(4)} times its inertia`,
          expected: 'at most 1.5 times',
          holds: ratio <= 1.5,
        }
      },
    },
  ],
  'km-oliva': [
    {
      text: 'sensors with one observation each reach the objective of centralised k-means',
      source: 'abstract',
      async measure({ run }) {
        const { features } = await generate('blobs', { rows: 4, testRows: 0, dims: 10, classes: 5 })
        const trial = { rows: 20, options: { input: { initialCenters: Array.from(features.values) } } }
        const sensors = await run({ ...trial, fabric: 'virtual', workers: 20, systemOptions: { k: 4, tol: 0 } })
        const central = await run({ ...trial, system: 'km-lloyd', workers: 1, systemOptions: { k: 4, tol: 0, init: 'given' } })
        const off = Math.abs(finalScore(sensors) / finalScore(central) - 1)
        return {
          baseline: 'km-lloyd from the same start',
          measured: `20 sensors: the inertia differs by a fraction of ${off.toExponential(1)} after ${sensors.summary.steps} iterations`,
          expected: 'at most 1e-6',
          holds: off <= 1e-6,
        }
      },
    },
  ],
  'km-private': [
    {
      text: 'secret shares give the centres of k-means without privacy, at a cost in communication',
      source: 'derived: shares add up exactly; the paper also clusters the water treatment data',
      async measure({ run }) {
        const trial = { workload: 'kmeans/water-treatment', fabric: 'virtual', workers: 4 } as const
        const seeded = await run({ ...trial, system: 'km-lloyd', steps: 1 })
        const options = { input: { initialCenters: Float32Array.from(seeded.learned['centers'].values) } }
        const plain = await run({ ...trial, system: 'km-lloyd', systemOptions: { init: 'given', tol: 0 }, options })
        const own = await run({ ...trial, systemOptions: { tol: 0, minRows: 1 }, options })
        const difference = largestDifference(own, plain)
        return {
          baseline: 'km-lloyd from the same centres',
          measured: `the centres differ by at most ${difference.toPrecision(2)}; ${(bytesSent(own) / bytesSent(plain)).toFixed(1)} times the bytes, with the proofs`,
          expected: 'a difference of at most 2⁻¹⁴',
          holds: difference <= 2 ** -14,
        }
      },
    },
    {
      text: 'a worker without the secret passes r rounds of identification with a probability of at most (2/3)^r',
      source: 'Stern 1993; the paper uses a code-based identification scheme against malicious workers',
      async measure() {
        const [attempts, rounds, context] = [2000, 5, new Uint8Array(0)]
        const { publicKey } = sternKeys()
        // A secret of the right weight but with another syndrome answers two of the three challenges, which is the best that is possible.
        const { secret: wrong } = sternKeys()
        const challenges = rng(1)
        const passes = (): boolean => {
          const [{ commitments, respond }, challenge] = [commitTo(wrong, context), challenges.integer(3)]
          return passesRound(publicKey, context, commitments, challenge, respond(challenge))
        }
        const passed = upTo(attempts).filter(() => upTo(rounds).every(passes)).length / attempts
        const bound = (2 / 3) ** rounds
        const most = bound + 3 * Math.sqrt((bound * (1 - bound)) / attempts)
        return {
          baseline: `(2/3)^${rounds} = ${bound.toFixed(3)}`,
          measured: `${passed.toFixed(3)} of ${attempts} forged proofs of ${rounds} rounds passed`,
          expected: `at most ${most.toFixed(3)}, which allows three standard deviations`,
          holds: passed <= most,
        }
      },
    },
  ],
}
