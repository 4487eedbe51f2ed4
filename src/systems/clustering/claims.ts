import type { Dataset } from '../../data/dataset.ts'
import { clusterVotes, type TreeClusters, treeClustersFrom } from './parts/tree-clusters.ts'
import { highestClass } from '../shared/highest-class.ts'
import { accuracyScore } from '../../data/metrics/classification.ts'
import { adjustedRandScore } from '../../data/metrics/cluster-agreement.ts'
import { rng } from '../../base/rng.ts'
import { mean } from '../../base/statistics.ts'
import { commitTo, passesRound, sternKeys } from '../../engine/privacy/stern.ts'
import { upTo } from '../../base/up-to.ts'
import { bytesSent, type Claim, type ClaimBench, finalScore, largestDifference, learnedDistance, type Trial } from '../claim.ts'
import { derivedProperty, sameAsOneWorker } from '../shared/claims/same-result.ts'
import { defineClaim } from '../define-claim.ts'

/** Peer-to-peer k-means, compared with `km-lloyd` from the same start. The control never communicates, and labels only its own rows. */
function closeToCentral(text: string, workers: number, atMost: number, systemOptions = {}): Claim {
  const central = { system: 'km-lloyd', fabric: 'virtual', workers: 1, systemOptions: { init: 'given' } } as const
  return defineClaim({
    text,
    source: 'abstract',
    setup: `15,000 generated rows on ${workers} workers`,
    baseline: 'km-lloyd with all rows, from the same start',
    control: { name: 'one worker alone with its share of the rows', ...central, rows: 15_000 / workers },
    figures: { off: { says: '# % of the rows are labelled differently from centralised k-means', atMost } },
    async observe({ own, run }) {
      const start = await run({ ...central, steps: 1, systemOptions: { untilMaxSteps: true } })
      const trial = { steps: 50, options: { input: { initialCenters: Array.from(start.learned['centers'].values) } } }
      const all = (await run({ ...trial, ...central })).ofRows['labels']
      const { labels } = (await own.run({ ...trial, fabric: 'virtual', workers, systemOptions })).ofRows
      return { off: (100 * labels.filter((label, row) => label !== all[row]).length) / labels.length }
    },
  })
}

const deviation = (values: readonly number[]): number => Math.sqrt(mean(values.map((value) => (value - mean(values)) ** 2)))

/** Runs a trial from five starts, all with the rows of one seed. */
async function fiveStarts({ run }: ClaimBench, seed: number, trial: Trial) {
  const runs = []
  for (const start of upTo(5)) runs.push(await run({ fabric: 'virtual', ...trial, options: { seed: 5 * seed - start } }))
  return runs
}

/** Compares `km-distdim` with `km-lloyd`, which stands for the optimum. The control pays for the whole table. */
function againstAllColumns(text: string, setup: string, workload: string, inertia: number, bytes?: number): Claim {
  return defineClaim({
    text,
    source: 'abstract',
    setup: `${setup}, divided among 5 workers`,
    baseline: 'km-lloyd with all columns; each side has the best of five starts',
    control: { name: 'km-lloyd, charged for the four fifths of the table that it would have to fetch,', system: 'km-lloyd', workers: 1 },
    isCounted: true,
    figures: {
      inertia: { says: '# times the inertia of centralised k-means', atMost: inertia },
      bytes: { says: '# % of the bytes of the table in float64', below: 80, ...(bytes && { atMost: bytes }) },
    },
    async observe(bench) {
      const split = await fiveStarts(bench.own, bench.seed, { workload, workers: 5 })
      const whole = await fiveStarts(bench, bench.seed, { workload, workers: 1, system: 'km-lloyd' })
      const share = bench.isControl ? 4 / 5 : bytesSent(split[0]) / (8 * split[0].data.features.values.length)
      return { inertia: Math.min(...split.map(finalScore)) / Math.min(...whole.map(finalScore)), bytes: 100 * share }
    },
  })
}

/** The accuracy of the trees if `clusters` decides which of them vote together. */
function accuracyWith(model: TreeClusters, clusters: ArrayLike<number>, { features, target }: Dataset): number {
  const votes = clusterVotes({ ...model, clusters: Int32Array.from(clusters) }, features.values, features.shape[1] as number)
  return accuracyScore(target?.values ?? [], highestClass(votes, 2))
}

export const clustering: Readonly<Record<string, readonly Claim[]>> = {
  'dbscan-pds': [sameAsOneWorker('clusters and core rows', 'the union of the forests does not depend on their order', 0, { rows: 20_000 })],
  'fcm-dist': [
    sameAsOneWorker('centres', 'the workers add exact sums', 1e-9, { steps: 20 }),
    defineClaim({
      text: 'a distributed Xie-Beni index estimates the number of clusters',
      source: 'Vendramin et al., abstract',
      setup: 'a choice of 2 to 10 clusters for 4 separate generated blobs with 200 columns, on 2 workers with a fuzziness of 1.25',
      baseline: 'the true number',
      control: { name: 'the largest k, which has the lowest objective', systemOptions: { k: 10 } },
      seeds: 10,
      isCounted: true,
      figures: { error: { says: 'wrong by # clusters', below: 1 } },
      async observe({ own }) {
        const systemOptions = { k: 'auto', fuzziness: 1.25 }
        const { learned } = await own.run({ workload: 'kmeans/blobs-genes', fabric: 'virtual', rows: 400, systemOptions })
        return { error: Math.abs(learned['centers'].shape[0] - 4) }
      },
    }),
  ],
  'gmm-em': [sameAsOneWorker('weights, means and covariances', 'the workers add sufficient statistics', 1e-9, { rows: 10_000 })],
  'hac-chain': [sameAsOneWorker('merges', 'all workers agree on each nearest cluster', 0, { rows: 2500 })],
  'km-lloyd': [
    {
      text: 'the same start gives the same assignments, and centres equal to 1e-9, for any number of workers',
      ...derivedProperty('sums are exact to float64'),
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
    closeToCentral('the result is close to centralised k-means, although workers talk only to their neighbours', 100, 4),
    defineClaim({
      text: 'the cost per worker does not grow with the network',
      source: 'derived: the mean number of neighbours is constant',
      isProperty: true,
      seeds: 3,
      setup: '100 workers',
      baseline: '25 workers',
      figures: { growth: { says: '# times the bytes per worker and step of 25 workers', atMost: 1.3 } },
      async observe({ run }) {
        const [few, many] = [
          await run({ fabric: 'virtual', workers: 25, steps: 50 }),
          await run({ fabric: 'virtual', workers: 100, steps: 50 }),
        ]
        return { growth: bytesSent(many) / 4 / many.summary.steps / (bytesSent(few) / few.summary.steps) }
      },
    }),
  ],
  'km-minibatch': [
    defineClaim({
      text: 'a few batches nearly reach the inertia of k-means on all rows',
      source: 'Sculley 2010, section 3',
      isUnconfirmed: true,
      setup: '100 batches of 1,024 MNIST digits on 2 workers',
      baseline: 'km-lloyd on the same rows',
      control: { name: 'single rows in place of batches', workers: 1, systemOptions: { batchRows: 1 } },
      figures: { excess: { says: '# % more inertia than k-means on all rows', atMost: 10 } },
      async observe({ own, run }) {
        const [some, all] = [await own.run({ steps: 100 }), await run({ system: 'km-lloyd', steps: 50 })]
        return { excess: 100 * (some.learned['inertia'].values[0] / finalScore(all) - 1) }
      },
    }),
  ],
  'km-usp2p': [
    closeToCentral('the result is close to centralised k-means, although only a sample of the workers is asked', 200, 2, { sample: 50 }),
  ],
  'km-wsn-consensus': [closeToCentral('the result is almost the same as with the centralised algorithm', 30, 0.5)],
  'cl-consensus': [
    defineClaim({
      text: 'the consensus is more robust and more stable than the clusterings that it combines',
      source: 'the survey',
      setup: 'a consensus of 100 clusterings of 10 generated blobs, from five starts',
      baseline: 'single runs of the same k-means',
      control: { name: 'a single clustering', systemOptions: { samples: 1, fraction: 1 } },
      isCounted: true,
      figures: {
        gain: { says: 'an adjusted Rand index # above that of single runs', above: 0 },
        spread: { says: '# times their standard deviation', atMost: 0.5 },
      },
      async observe(bench) {
        const scoresOf = async (side: ClaimBench, systemOptions: Readonly<Record<string, number>>): Promise<number[]> => {
          const runs = await fiveStarts(side, bench.seed, { workload: 'kmeans/blobs-wide', rows: 1000, systemOptions })
          return runs.map(({ data, ofRows }) => adjustedRandScore(data.target!.values, ofRows['labels']))
        }
        const [many, single] = [await scoresOf(bench.own, { samples: 100 }), await scoresOf(bench, { samples: 1, fraction: 1 })]
        return { gain: mean(many) - mean(single), spread: deviation(many) / deviation(single) }
      },
    }),
    defineClaim({
      text: 'the consensus matrix reveals the number of clusters',
      source: 'abstract',
      isUnconfirmed: true,
      setup: 'a choice of 2 to 6 clusters for 4 generated blobs',
      baseline: 'the true number',
      control: { name: 'a single clustering', systemOptions: { samples: 1, fraction: 1 } },
      seeds: 10,
      isCounted: true,
      figures: { error: { says: 'wrong by # clusters', below: 1 } },
      async observe({ own }) {
        const { learned } = await own.run({ fabric: 'virtual', rows: 200, systemOptions: { minK: 2, k: 6, samples: 50 } })
        return { error: Math.abs(learned['centers'].shape[0] - 4) }
      },
    }),
  ],
  'clf-cluster': [
    defineClaim({
      text: 'the clusters are the groups of similar databases, and clustering before combining improves the ensemble',
      source: 'abstract',
      setup: '12 generated databases with 3 rules that are 60° apart',
      baseline: 'the tree of each database alone, and the vote of all 12 trees',
      control: { name: 'one cluster', systemOptions: { k: 1 } },
      isCounted: true,
      figures: {
        agreement: { says: 'an adjusted Rand index of # with the rules', atLeast: 1 },
        overLocal: { says: '# points more accurate than local trees', above: 0, atLeast: 1 },
        overGlobal: { says: '# points more than the vote of all', above: 0, atLeast: 1 },
      },
      async observe({ own }) {
        const tried = await own.run({ fabric: 'virtual', workers: 12 })
        const [model, test] = [treeClustersFrom(tried.learned), await tried.testRows(12_000)]
        const concepts = Array.from(model.databases, (database) => database % 3)
        const [clustered, local, global] = [model.clusters, upTo(12), new Int32Array(12)].map(
          (voters) => 100 * accuracyWith(model, voters, test),
        )
        return { agreement: adjustedRandScore(concepts, model.clusters), overLocal: clustered - local, overGlobal: clustered - global }
      },
    }),
  ],
  'km-amqp': [
    {
      text: 'the communication does not grow with the image, and the result does not depend on the workers',
      ...derivedProperty('messages contain only centres and sums'),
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
      ...derivedProperty('a task is acknowledged only after its reply'),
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
    againstAllColumns(
      'the inertia is close to the optimum, with little communication',
      '90 columns of generated blobs',
      'kmeans/blobs-wide',
      1.05,
      1,
    ),
    againstAllColumns(
      'the inertia is within a constant factor of the optimum, also on real data',
      '12 columns of YearPredictionMSD',
      'kmeans/yearprediction',
      1.5,
    ),
  ],
  'km-oliva': [
    defineClaim({
      text: 'sensors with one observation each reach the objective of centralised k-means',
      ...derivedProperty('the averages of the sensors converge to the sums of one worker'),
      seeds: 3,
      setup: '20 sensors',
      baseline: 'km-lloyd from the same start',
      figures: { off: { says: 'the inertia differs by a fraction of #', atMost: 1e-6 } },
      async observe({ run }) {
        const alone = { system: 'km-lloyd', workers: 1, rows: 20 }
        const { features } = (await run({ ...alone, steps: 1 })).data
        const options = { input: { initialCenters: Array.from(features.values.slice(0, 4 * features.shape[1])) } }
        const sensors = await run({ rows: 20, options, fabric: 'virtual', workers: 20, systemOptions: { k: 4, tol: 0 } })
        const central = await run({ ...alone, options, systemOptions: { k: 4, tol: 0, init: 'given' } })
        return { off: Math.abs(finalScore(sensors) / finalScore(central) - 1) }
      },
    }),
  ],
  'km-private': [
    {
      text: 'secret shares give the centres of k-means without privacy, at a cost in communication',
      ...derivedProperty('shares add up exactly; the paper also clusters the water treatment data'),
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
      isProperty: true,
      isCounted: true,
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
