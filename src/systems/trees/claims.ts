import { testAccuracy } from '../shared/claims/test-rows.ts'
import type { Dataset } from '../../data/dataset.ts'
import { defineClaim, type TrialRun } from '../define-claim.ts'
import { highestClass } from '../shared/highest-class.ts'
import { boostedTreesFrom, scoresOf } from './parts/boosted-trees.ts'
import { committeeFrom, committeeShares, groupShares } from './parts/committee.ts'
import { SortedColumns } from './parts/stumps.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { accuracyScore } from '../../data/metrics/classification.ts'
import { rocAucScore } from '../../data/metrics/ranking.ts'
import type { State } from '../../engine/roles/role.ts'
import { bytesSent, type Claim, type ClaimBench, type Trial, type Tried } from '../claim.ts'
import { oneMapper, speedUp } from '../shared/claims/scaling.ts'
import { sameTrees } from '../shared/claims/same-result.ts'

/** The 10th percentile of the time per tree, in ms. */
function quickTreeMs({ metrics }: Tried): number {
  const ends = metrics.flatMap((each) => (each.kind === 'step' ? [each.time] : []))
  const times = ends.slice(1).map((end, at) => end - ends[at])
  return 1000 * (times.sort((a, b) => a - b)[Math.floor(times.length / 10)] ?? Number.NaN)
}

function arraysOf({ features, target, rows, classes }: Dataset) {
  return { x: features.values, y: target!.values as Int32Array, rows, d: features.shape[1], K: classes!.length }
}

/** The test accuracy after each round, in percent. */
async function accuracyByRound(tried: TrialRun): Promise<number[]> {
  const { x, y, rows, d, K } = arraysOf(await tried.testRows())
  const { groups, votes } = committeeFrom(tried.learned as State)
  const [shares, sums] = [new Float64Array(rows * K), new Float64Array(rows * K)]
  return groups.map((group, round) => {
    groupShares(group, x, d, shares)
    for (let at = 0; at < sums.length; at++) sums[at] += votes[round] * shares[at]
    return 100 * accuracyScore(y, highestClass(sums, K))
  })
}

/** The bytes of a run, in percent of its float32 rows and their classes. */
const shareOfRows = (tried: TrialRun): number => (100 * bytesSent(tried)) / (4 * (tried.data.features.values.length + tried.data.rows))

const fourWorkers = { fabric: 'virtual', workers: 4 } as const
const tenth = { share: 0.1, localRounds: 60 } as const
const wide = { ...fourWorkers, workload: 'boosting/wide' } as const
const allRows = { name: 'sending all rows', system: 'boost-adasampling', systemOptions: { share: 1 } } as const

/** The test accuracies on the generated datasets of Cooper and Reyzin. */
async function onGaussians({ run }: ClaimBench, side: Trial) {
  const accuracyOn = async (workload: string, depth: number) =>
    testAccuracy(await run({ ...fourWorkers, workload, rows: 20_000, steps: 60, ...side, systemOptions: { depth, ...side.systemOptions } }))
  return { twonorm: await accuracyOn('boosting/twonorm', 1), ringnorm: await accuracyOn('boosting/ringnorm', 3) }
}

/** The claim that four workers lose at most these points of accuracy against AdaBoost on all rows. */
function nearAdaBoost(
  text: string,
  systemOptions: Readonly<Record<string, number>>,
  atMost: number,
  control: Trial & { name: string },
): Claim {
  return defineClaim({
    text,
    source: 'abstract',
    isUnconfirmed: true,
    setup: '60 rounds with 20,000 rows on 4 workers',
    baseline: 'boost-adaboost on all rows, with the same depth and rounds',
    control,
    isCounted: true,
    figures: { twonorm: { says: '# points less accurate than AdaBoost on twonorm', atMost }, ringnorm: { says: '# on ringnorm', atMost } },
    async observe(bench) {
      const [own, all] = [
        await onGaussians(bench.own, { systemOptions }),
        await onGaussians(bench, { system: 'boost-adaboost', workers: 1 }),
      ]
      return { twonorm: all.twonorm - own.twonorm, ringnorm: all.ringnorm - own.ringnorm }
    },
  })
}

export const trees: Readonly<Record<string, readonly Claim[]>> = {
  'boost-adaboost': [
    defineClaim({
      text: 'a vote of many weak trees is more accurate than one tree',
      source: 'the survey',
      setup: 'generated waveforms on one worker',
      baseline: 'the first tree',
      control: { name: 'one tree', steps: 1 },
      figures: { gain: { says: '# points more accurate than the first tree', above: 0, atLeast: 10 } },
      async observe({ own, run }) {
        return { gain: (await testAccuracy(await own.run({ workers: 1 }))) - (await testAccuracy(await run({ workers: 1, steps: 1 }))) }
      },
    }),
  ],
  'gbt-hist': [
    sameTrees('sums of integers are exact', { rows: 20_000, steps: 10 }),
    {
      ...sameTrees('the workers break ties in the same order', {
        workload: 'boosting/covtype',
        steps: 3,
        systemOptions: { parallel: 'columns' },
      }),
      text: 'with columns on different workers, the trees are those of one worker',
    },
    defineClaim({
      text: 'data-parallel learning takes less time',
      source: 'the survey; LightGBM documentation, parallel learning',
      setup: 'a million generated rows on 2 threads',
      baseline: 'one worker; times per tree are 10th percentiles, which other programs disturb least',
      control: { name: 'one worker', workers: 1 },
      figures: { speedUp: { says: 'a tree grows # times as fast as on one', above: 1, atLeast: 1.5 } },
      async observe({ own, run }) {
        const many = { rows: 1_000_000, steps: 20 }
        return { speedUp: quickTreeMs(await run({ ...many, workers: 1 })) / quickTreeMs(await own.run(many)) }
      },
    }),
    defineClaim({
      text: 'with many features and few rows, dividing the columns needs far less communication than dividing the rows',
      source: 'LightGBM documentation, parallel learning',
      isUnconfirmed: true,
      setup: '20,000 generated rows with 200 features on 4 workers',
      baseline: 'parallel: rows, with histograms instead of copies of the table',
      control: { name: 'dividing the rows', systemOptions: { parallel: 'rows', copies: false } },
      isCounted: true,
      figures: { bytes: { says: 'dividing the columns sends # % of the bytes', below: 100, atMost: 10 } },
      async observe({ own, run }) {
        const by = (parallel: string) => ({ ...wide, steps: 10, systemOptions: { parallel, copies: false } })
        return { bytes: (100 * bytesSent(await own.run(by('columns')))) / bytesSent(await run(by('rows'))) }
      },
    }),
    defineClaim({
      text: 'voting needs much less communication, and is about as accurate',
      source: 'Meng et al. 2016, abstract',
      isUnconfirmed: true,
      setup: '10 votes for 200 generated features on 4 workers',
      baseline: 'parallel: rows, with histograms instead of copies of the table',
      control: { name: 'dividing the rows' },
      isCounted: true,
      figures: {
        bytes: { says: '# % of the bytes of whole histograms', below: 100, atMost: 25 },
        lost: { says: 'a test AUC # points lower', atMost: 0.3 },
      },
      async observe({ run, isControl }) {
        const all = await run({ ...wide, systemOptions: { copies: false } })
        const voting = isControl ? all : await run({ ...wide, systemOptions: { parallel: 'voting', votes: 10 } })
        const { x, y, d } = arraysOf(await all.testRows(10_000))
        const [own, other] = [voting, all].map(({ learned }) => rocAucScore(y, scoresOf(boostedTreesFrom(learned as State), x, d)))
        return { bytes: (100 * bytesSent(voting)) / bytesSent(all), lost: 100 * (other - own) }
      },
    }),
  ],
  'boost-lo-dist': [
    defineClaim({
      text: 'distributed boosting is as accurate as standard boosting on all rows, or slightly better, with very little communication',
      source: 'abstract',
      setup: 'generated waveforms on 4 workers',
      baseline: 'the same rounds on one worker that has all rows',
      control: allRows,
      isCounted: true,
      figures: {
        gain: { says: '# points more accurate than one worker', atLeast: -1 },
        bytes: { says: '# % of the bytes of the rows', atMost: 50 },
      },
      async observe({ own, run }) {
        const [spread, central] = [await own.run(fourWorkers), await run({ ...fourWorkers, workers: 1 })]
        return { gain: (await testAccuracy(spread)) - (await testAccuracy(central)), bytes: shareOfRows(spread) }
      },
    }),
  ],
  'ad-iforest': [sameTrees('a tree depends only on its index', { steps: 6 })],
  'rf-dist': [sameTrees('a tree depends only on its index', { steps: 6 })],
  'boost-lo-par': [
    defineClaim({
      text: 'parallel boosting reaches the accuracy of standard boosting in considerably fewer rounds',
      source: 'abstract',
      explanation:
        'On the LED digits, both methods come close to the best possible accuracy within a few rounds, so noise decides the count. The paper boosts neural networks.',
      setup: '4,000 generated rows on 4 workers',
      baseline: 'the rounds that one worker needs to come within 0.2 points of its accuracy after 60 rounds',
      control: { name: 'one worker', workers: 1 },
      isCounted: true,
      figures: {
        waveform: { says: '# times the rounds of one worker on waveforms', below: 1, atMost: 0.6 },
        led: { says: '# times on LED digits', below: 1, atMost: 0.6 },
        lost: { says: '# points less accurate at the end, on the worse of the two', atMost: 0.5 },
      },
      async observe({ own, run }) {
        const compare = async (workload: string) => {
          const trial = { ...fourWorkers, workload, rows: 4000, steps: 60 }
          const [one, four] = [await accuracyByRound(await run({ ...trial, workers: 1 })), await accuracyByRound(await own.run(trial))]
          const roundsOf = (curve: number[]) => curve.findIndex((accuracy) => accuracy >= one.at(-1)! - 0.2) + 1 || Number.POSITIVE_INFINITY
          return { rounds: roundsOf(four) / roundsOf(one), lost: one.at(-1)! - four.at(-1)! }
        }
        const [waveform, led] = [await compare('boosting/waveform'), await compare('boosting/led')]
        return { waveform: waveform.rounds, led: led.rounds, lost: Math.max(waveform.lost, led.lost) }
      },
    }),
  ],
  'boost-preweak': [
    nearAdaBoost('PreWeak is competitive with AdaBoost on the entire dataset', { localRounds: 60 }, 1.5, {
      name: 'one local tree in place of local boosting',
      systemOptions: { localRounds: 1 },
    }),
    defineClaim({
      text: 'it needs more communication than boosting on a subsample',
      source: 'the survey',
      setup: 'twonorm on 4 workers',
      baseline: 'boost-adasampling with a tenth of the rows',
      control: { name: 'boost-adasampling', system: 'boost-adasampling', systemOptions: tenth },
      isCounted: true,
      figures: { bytes: { says: '# times the bytes of boost-adasampling', above: 1 } },
      async observe({ own, run }) {
        const sampled = await run({ ...fourWorkers, system: 'boost-adasampling', systemOptions: tenth })
        return { bytes: bytesSent(await own.run(fourWorkers)) / bytesSent(sampled) }
      },
    }),
  ],
  'boost-adasampling': [
    nearAdaBoost('AdaSampling is competitive with AdaBoost on the entire dataset', tenth, 3.5, {
      name: 'a uniform sample of the same tenth of the rows',
      systemOptions: { sampling: 'uniform' },
    }),
    defineClaim({
      text: 'rows that local boosting chooses are better than random rows',
      source: 'our reading of the abstract',
      isUnconfirmed: true,
      control: { name: 'a uniform sample', systemOptions: { sampling: 'uniform' } },
      isCounted: true,
      sharesRuns: true,
      setup: 'a tenth of the rows of 4 workers',
      baseline: 'a uniform sample of the same size',
      figures: { twonorm: { says: '# points more accurate on twonorm', above: 0 }, ringnorm: { says: '# on ringnorm', above: 0 } },
      async observe(bench) {
        const own = await onGaussians(bench.own, { systemOptions: tenth })
        const uniform = await onGaussians(bench, { systemOptions: { ...tenth, sampling: 'uniform' } })
        return { twonorm: own.twonorm - uniform.twonorm, ringnorm: own.ringnorm - uniform.ringnorm }
      },
    }),
    defineClaim({
      text: 'it needs very little communication',
      source: 'the survey',
      setup: 'a tenth of twonorm on 4 workers',
      baseline: 'all float32 rows and their classes',
      control: allRows,
      isCounted: true,
      figures: { bytes: { says: '# % of the bytes of the rows', atMost: 12 } },
      observe: async ({ own }) => ({ bytes: shareOfRows(await own.run({ ...fourWorkers, systemOptions: tenth })) }),
    }),
  ],
  'boost-resilient': [
    defineClaim({
      text: 'with a few wrong labels, the classifier has no more training errors than the best hypothesis, and needs only polylogarithmic communication',
      source: 'abstract and introduction',
      setup: 'generated rows with a few wrong labels on 4 workers',
      baseline: 'the best stump on all rows; collecting the rows on one worker sends 75 % of them',
      control: { ...allRows, steps: 1, systemOptions: { share: 1, depth: 1, localRounds: 1 } },
      isCounted: true,
      figures: {
        saved: { says: '# fewer training errors than the best stump', atLeast: 0 },
        few: { says: '# % of the bytes of 4,096 rows' },
        more: { says: '# % of 65,536', below: 75 },
        most: { says: '# % of 262,144', below: 75 },
      },
      async observe({ own }) {
        const { learned, data } = await own.run(fourWorkers)
        const { x, y, rows, d } = arraysOf(data)
        const columns = new SortedColumns({ rows, width: d, features: x as F32, scale: 1, shift: 0 }, Float32Array)
        const ofStump = columns.bestStump(new Float64Array(rows).fill(1), y).error
        const error = 1 - accuracyScore(y, highestClass(committeeShares(committeeFrom(learned as State), x, d), 2))
        const sent = async (count: number) => shareOfRows(await own.run({ ...fourWorkers, rows: count }))
        return {
          saved: Math.round(rows * (ofStump - error)),
          few: await sent(2 ** 12),
          more: await sent(2 ** 16),
          most: await sent(2 ** 18),
        }
      },
    }),
  ],
  'boost-mr-grid': [
    sameTrees('a classifier depends only on its category', { rows: 2000 }),
    defineClaim({
      ...oneMapper,
      text: 'a larger grid builds the classifiers for Reuters and Medline texts in less time',
      source: 'the experiments of the paper, as a survey reports them',
      setup: 'boosted stumps for each category, 4 mappers at 1 Gbit/s',
      figures: {
        reuters: { says: '# times as fast as one mapper on Reuters', above: 1 },
        ohsumed: { says: '# times on Ohsumed', above: 1 },
      },
      observe: async (bench) => ({
        reuters: await speedUp(bench, { workload: 'boosting/reuters', workers: 4 }),
        ohsumed: await speedUp(bench, { workload: 'boosting/ohsumed', workers: 4 }),
      }),
    }),
    {
      ...sameTrees('the best stump is the best of those of all shares', {
        workload: 'boosting/waveform',
        rows: 1000,
        systemOptions: { parallel: 'terms', rounds: 10 },
      }),
      text: 'with parallel=terms, the trees do not depend on how many workers divide the terms',
    },
  ],
}
