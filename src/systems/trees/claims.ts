import { predictionsOf, testRowsOf } from '../shared/claims/test-rows.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { LoadArguments } from '../../data/registry/load.ts'
import type { DatasetId } from '../../data/registry/registry.ts'
import { highestClass } from '../shared/highest-class.ts'
import { boostedTreesFrom, scoresOf } from './parts/boosted-trees.ts'
import { committeeFrom, committeeShares, groupShares } from './parts/committee.ts'
import { SortedColumns } from './parts/stumps.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { accuracyScore } from '../../data/metrics/classification.ts'
import { rocAucScore } from '../../data/metrics/ranking.ts'
import type { State } from '../../engine/roles/role.ts'
import { bytesSent, type Claim, type ClaimBench, type Trial, type Tried } from '../claim.ts'
import { sameTrees } from '../shared/claims/same-result.ts'

/** The 10th percentile of the time per tree, in ms. */
function quickTreeMs({ metrics }: Tried): number {
  const ends = metrics.flatMap((each) => (each.kind === 'step' ? [each.time] : []))
  const times = ends.slice(1).map((end, at) => end - ends[at])
  return 1000 * (times.sort((a, b) => a - b)[Math.floor(times.length / 10)] ?? Number.NaN)
}

/** Rows of a generator: by default, 5000 test rows. */
async function rowsOf(id: DatasetId, options: LoadArguments = { part: 'test', testRows: 5000 }) {
  const { load } = await import('../../data/registry/load.ts')
  const { features, target, rows, classes } = (await load(id, options)) as Required<Dataset>
  return { x: features.values, y: target.values as Int32Array, rows, d: features.shape[1], K: classes.length }
}

/** The accuracy of a run's vote on the test rows of a generator. */
export async function testAccuracy(tried: Tried, id: DatasetId = 'waveform-21'): Promise<number> {
  const test = await testRowsOf(id, 5000)
  return accuracyScore(test.target!.values, predictionsOf(tried, test))
}

/** The test accuracy after each round, as the mean of three seeds. */
async function accuracyByRound({ run }: ClaimBench, trial: Trial & { readonly steps: number }, id: DatasetId): Promise<Float64Array> {
  const { x, y, rows, d, K } = await rowsOf(id)
  const means = new Float64Array(trial.steps)
  for (const seed of [1, 2, 3]) {
    const { groups, votes } = committeeFrom((await run({ ...trial, seed })).learned as State)
    const [shares, sums] = [new Float64Array(rows * K), new Float64Array(rows * K)]
    for (const round of means.keys()) {
      groupShares(groups[round] ?? [], x, d, shares)
      for (let at = 0; at < sums.length; at++) sums[at] += (votes[round] ?? 0) * shares[at]
      means[round] += accuracyScore(y, highestClass(sums, K)) / 3
    }
  }
  return means
}

const fourWorkers = { fabric: 'virtual', workers: 4 } as const

/** The generated datasets of Cooper and Reyzin. */
const gaussians = [
  ['twonorm', { ...fourWorkers, workload: 'boosting/twonorm', systemOptions: { depth: 1 } }],
  ['ringnorm', { ...fourWorkers, workload: 'boosting/ringnorm', rows: 20_000, steps: 60, systemOptions: { depth: 3 } }],
] as const

/** Compares the test accuracy with that of a baseline, on both datasets. Each side changes the system or its options. */
async function onGaussians(
  { run }: ClaimBench,
  own: Trial,
  baseline: Trial,
): Promise<{ readonly measured: string; readonly gains: number[] }> {
  const [texts, gains]: [string[], number[]] = [[], []]
  for (const [id, trial] of gaussians) {
    const accuracyOf = async (side: Trial): Promise<number> =>
      testAccuracy(await run({ ...trial, ...side, systemOptions: { ...trial.systemOptions, ...side.systemOptions } }), id)
    const [ours, theirs] = [await accuracyOf(own), await accuracyOf(baseline)]
    texts.push(`${ours.toFixed(3)} against ${theirs.toFixed(3)} on ${id}`)
    gains.push(ours - theirs)
  }
  return { measured: `test accuracy ${texts.join(', ')}`, gains }
}

/** The claim that four workers lose at most this much accuracy against AdaBoost on all rows. */
function nearAdaBoost(text: string, systemOptions: Readonly<Record<string, number>>, atMost: number): Claim {
  return {
    text,
    source: 'abstract',
    async measure(bench) {
      const { measured, gains } = await onGaussians(bench, { systemOptions }, { system: 'boost-adaboost', workers: 1 })
      const baseline = 'boost-adaboost on all 20,000 rows, with the same depth and 60 rounds'
      return { baseline, measured, expected: `at most ${atMost.toFixed(3)} lower on both`, holds: gains.every((gain) => gain >= -atMost) }
    },
  }
}

const tenth = { share: 0.1, localRounds: 60 } as const

const wide = { ...fourWorkers, workload: 'boosting/wide' } as const

/** The claims of `gbt-hist` about its option `parallel`. */
export const gbtParallel: readonly Claim[] = [
  {
    ...sameTrees('the workers break ties in the same order', {
      workload: 'boosting/covtype',
      steps: 3,
      systemOptions: { parallel: 'columns' },
    }),
    text: 'with columns on different workers, the trees are those of one worker',
  },
  {
    text: 'with many features and few rows, dividing the columns needs far less communication than dividing the rows',
    source: 'LightGBM documentation, parallel learning',
    async measure({ run }) {
      const few = { ...wide, steps: 10 }
      const share = bytesSent(await run({ ...few, systemOptions: { parallel: 'columns' } })) / bytesSent(await run(few))
      const baseline = 'parallel: rows, on 20,000 rows with 200 features'
      return { baseline, measured: `${share.toFixed(3)} of the bytes`, expected: 'at most 0.100', holds: share <= 0.1 }
    },
  },
  {
    text: 'voting needs much less communication, and is about as accurate',
    source: 'Meng et al. 2016, abstract',
    async measure({ run }) {
      const { x, y, d } = await rowsOf('twonorm', { part: 'test', testRows: 10_000, dims: 200 })
      const [voting, all] = [await run({ ...wide, systemOptions: { parallel: 'voting', votes: 10 } }), await run(wide)]
      const [own, other] = [voting, all].map(({ learned }) => rocAucScore(y, scoresOf(boostedTreesFrom(learned as State), x, d)))
      const share = bytesSent(voting) / bytesSent(all)
      return {
        baseline: 'parallel: rows, on 200 generated features instead of the ranking and click data of the paper',
        measured: `with 10 votes, ${share.toFixed(3)} of the bytes; test AUC ${own.toFixed(4)} against ${other.toFixed(4)}`,
        expected: 'at most 0.250 of the bytes, and an AUC at most 0.0030 lower',
        holds: share <= 0.25 && own >= other - 0.003,
      }
    },
  },
]

export const trees: Readonly<Record<string, readonly Claim[]>> = {
  'boost-adaboost': [
    {
      text: 'a vote of many weak trees is more accurate than one tree',
      source: 'abstract',
      async measure({ run }) {
        const on = { fabric: 'virtual', workers: 1 } as const
        const [one, many] = [await testAccuracy(await run({ ...on, steps: 1 })), await testAccuracy(await run(on))]
        return {
          baseline: 'the first tree',
          measured: `test accuracy ${many.toFixed(3)} with all trees, ${one.toFixed(3)} with the first`,
          expected: 'at least 0.100 higher',
          holds: many >= one + 0.1,
        }
      },
    },
  ],
  'gbt-hist': [
    sameTrees('sums of integers are exact', { rows: 20_000, steps: 10 }),
    {
      text: 'data-parallel learning takes less time',
      source: 'LightGBM documentation, parallel learning',
      async measure({ run }) {
        const many = { rows: 1_000_000, steps: 20 }
        const [one, two] = [quickTreeMs(await run({ ...many, workers: 1 })), quickTreeMs(await run({ ...many, workers: 2 }))]
        return {
          baseline: 'one worker with all of a million rows; times are 10th percentiles, which other programs disturb least',
          measured: `a tree takes ${one.toFixed(1)} ms with one worker, ${two.toFixed(1)} ms with two: ${(one / two).toFixed(2)} times as fast`,
          expected: 'at least 1.5 times on two idle cores',
          holds: one / two >= 1.5,
        }
      },
    },
    ...gbtParallel,
  ],
  'boost-lo-dist': [
    {
      text: 'distributed boosting is at least as accurate as standard boosting on all rows, or slightly better',
      source: 'abstract',
      async measure({ run }) {
        const on = { fabric: 'virtual' } as const
        const [spread, central] = [
          await testAccuracy(await run({ ...on, workers: 4 })),
          await testAccuracy(await run({ ...on, workers: 1 })),
        ]
        return {
          baseline: 'the same rounds on one worker that has all rows',
          measured: `test accuracy ${spread.toFixed(3)} with 4 workers, ${central.toFixed(3)} with one`,
          expected: 'at most 0.010 lower',
          holds: spread >= central - 0.01,
        }
      },
    },
    {
      text: 'workers exchange far fewer bytes than their rows contain',
      source: 'abstract',
      async measure({ run }) {
        const record = await run({ fabric: 'virtual', workers: 4 })
        const share = bytesSent(record) / (record.config.rows * 21 * 4)
        return {
          baseline: 'sending the float32 rows of the workload once',
          measured: `${share.toFixed(2)} of their bytes in ${record.summary.steps} rounds`,
          expected: 'at most 0.50',
          holds: share <= 0.5,
        }
      },
    },
  ],
  'ad-iforest': [sameTrees('a tree depends only on its index', { steps: 6 })],
  'rf-dist': [sameTrees('a tree depends only on its index', { steps: 6 })],
  'boost-lo-par': [
    {
      text: 'parallel boosting reaches the accuracy of standard boosting in considerably fewer rounds',
      source: 'abstract',
      explanation:
        'On the LED digits, both methods come close to the best possible accuracy within a few rounds, so noise decides the count. The paper boosts neural networks.',
      async measure(bench) {
        const [texts, outcomes]: [string[], boolean[]] = [[], []]
        for (const [id, workload] of [
          ['waveform-21', 'boosting/waveform'],
          ['led-24', 'boosting/led'],
        ] as const) {
          const trial = { ...fourWorkers, workload, rows: 4000, steps: 60 }
          const [one, four] = [await accuracyByRound(bench, { ...trial, workers: 1 }, id), await accuracyByRound(bench, trial, id)]
          const [slow, fast] = [one, four].map(
            (each) => each.findIndex((accuracy) => accuracy >= one[59] - 0.002) + 1 || Number.POSITIVE_INFINITY,
          )
          texts.push(`${id}: ${fast} rounds against ${slow}, final test accuracy ${four[59].toFixed(3)} against ${one[59].toFixed(3)}`)
          outcomes.push(fast <= 0.6 * slow && four[59] >= one[59] - 0.005)
        }
        return {
          baseline: 'the rounds that one worker needs to come within 0.002 of its accuracy after 60 rounds; means of three seeds',
          measured: texts.join('; '),
          expected: 'at most 0.6 of the rounds with 4 workers, and a final accuracy at most 0.005 lower, on both',
          holds: outcomes.every(Boolean),
        }
      },
    },
  ],
  'boost-preweak': [
    nearAdaBoost('PreWeak is competitive with AdaBoost on the entire dataset', { localRounds: 60 }, 0.015),
    {
      text: 'it needs more communication than boosting on a subsample',
      source: 'abstract',
      async measure({ run }) {
        const [own, other] = [await run(fourWorkers), await run({ ...fourWorkers, system: 'boost-adasampling', systemOptions: tenth })]
        const ratio = bytesSent(own) / bytesSent(other)
        const measured = `${ratio.toFixed(1)} times the bytes`
        return { baseline: 'boost-adasampling with a tenth of the rows', measured, expected: 'more than 1.0 times', holds: ratio > 1 }
      },
    },
  ],
  'boost-adasampling': [
    nearAdaBoost('with a tenth of the rows, AdaSampling is competitive with AdaBoost on the entire dataset', tenth, 0.035),
    {
      text: 'it needs very little communication',
      source: 'abstract',
      async measure({ run }) {
        const record = await run({ ...fourWorkers, systemOptions: tenth })
        const share = bytesSent(record) / (record.config.rows * 21 * 4)
        const measured = `${share.toFixed(3)} of their bytes with a tenth of the rows`
        return { baseline: 'sending all float32 rows and their classes once', measured, expected: 'at most 0.120', holds: share <= 0.12 }
      },
    },
    {
      text: 'rows that local boosting chooses are better than random rows',
      source: 'derived: otherwise the local boosting would be useless',
      async measure(bench) {
        const { measured, gains } = await onGaussians(bench, { systemOptions: tenth }, { systemOptions: { ...tenth, sampling: 'uniform' } })
        return {
          baseline: 'a uniform sample of the same size',
          measured,
          expected: 'higher on both',
          holds: gains.every((gain) => gain > 0),
        }
      },
    },
  ],
  'boost-resilient': [
    {
      text: 'with a few wrong labels, the classifier has no more training errors than the best hypothesis, OPT',
      source: 'abstract and introduction; the paper has no data, so the rows are generated',
      async measure({ run }) {
        const { x, y, rows, d } = await rowsOf('thresholds', { testRows: 0 })
        const data = { rows, width: d, features: x as F32, scale: 1, shift: 0 }
        const OPT = Math.round(rows * new SortedColumns(data, Float32Array).bestStump(new Float64Array(rows).fill(1), y).error)
        const { learned, summary, ofRows } = await run(fourWorkers)
        const errors = highestClass(committeeShares(committeeFrom(learned as State), x, d), 2).filter(
          (label, row) => label !== y[row],
        ).length
        return {
          baseline: `the best stump on all ${rows} rows, which has ${OPT} errors`,
          measured: `${errors} errors after ${summary.steps} attempts, which removed ${ofRows['removed'].reduce((a, b) => a + b)} rows`,
          expected: `at most ${OPT} errors and ${OPT + 1} attempts`,
          holds: errors <= OPT && summary.steps <= OPT + 1,
        }
      },
    },
    {
      text: 'the communication grows so slowly with the rows that it falls below that of sending them',
      source: 'introduction: polylogarithmic communication',
      async measure({ run }) {
        const shares: number[] = []
        for (const rows of [2 ** 12, 2 ** 16, 2 ** 18]) shares.push(bytesSent(await run({ ...fourWorkers, rows })) / (0.75 * rows * 6 * 4))
        return {
          baseline: 'sending the rows of three workers to rank 0',
          measured: `${shares.map((share) => share.toFixed(2)).join(', ')} of their bytes with 4096, 65536 and 262144 rows`,
          expected: 'below 1.00 from 65536 rows on',
          holds: shares[1] < 1 && shares[2] < 1,
        }
      },
    },
  ],
  'boost-mr-grid': [
    sameTrees('a classifier depends only on its category', { rows: 2000 }),
    {
      text: 'a larger grid builds the classifiers for Reuters and Medline texts in less time',
      source: 'the experiments of the paper',
      explanation:
        'Every worker builds the index of the terms once, and that time does not shrink. The simulation adds up measured computing times, so other programs disturb it.',
      async measure({ run }) {
        const shares: number[] = []
        for (const workload of ['boosting/reuters', 'boosting/ohsumed']) {
          const times = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]
          for (const at of [0, 1, 0, 1]) {
            const { summary } = await run({ fabric: 'virtual', workload, workers: at === 0 ? 2 : 5 })
            times[at] = Math.min(times[at], summary.trainSeconds)
          }
          shares.push(times[1] / times[0])
        }
        return {
          baseline: 'the master and one worker; times are simulated with one core per worker, and the lower of two runs counts',
          measured: `with the master and four workers, ${shares[0].toFixed(2)} of the time on Reuters, and ${shares[1].toFixed(2)} on Ohsumed`,
          expected: 'at most 0.35 on both',
          holds: shares.every((share) => share <= 0.35),
        }
      },
    },
  ],
}
