import type { Dataset } from '../../data/dataset.ts'
import { factorsFrom, ratingsOf } from '../../learners/factors/factors.ts'
import { type Claim, finalScore, learnedDistance, type Tried } from '../claim.ts'

/** Root of the mean squared error on the test ratings of the home workload. */
async function testRmse({ learned }: Tried): Promise<number> {
  const { load } = await import('../../data/load.ts')
  const { features, target, rows } = (await load('movielens')).test as Required<Dataset>
  const errors = ratingsOf(factorsFrom(learned as never), features.values).map((rating, row) => rating - target.values[row])
  return Math.sqrt(errors.reduce((sum, error) => sum + error ** 2, 0) / rows)
}

export const decomposition: Readonly<Record<string, readonly Claim[]>> = {
  'la-rsvd': [
    {
      text: 'a few rounds keep almost the variance that the exact components keep',
      source: 'Halko, Martinsson, Tropp 2011, section 1.6',
      async measure({ run }) {
        const [some, exact] = [await run({ steps: 3 }), await run({ system: 'pca-dist', systemOptions: { components: 30 } })]
        const share = (some.summary.finalMetric ?? 0) / (exact.summary.finalMetric ?? 1)
        return {
          baseline: 'pca-dist with 30 components of the same rows',
          measured: `${(100 * share).toFixed(2)} % of its variance after 3 rounds`,
          expected: 'at least 99 %',
          holds: share >= 0.99,
        }
      },
    },
    {
      text: 'the components are those of one worker, to 1e-9',
      source: 'derived: the same start everywhere, and exact sums',
      async measure({ run }) {
        const distance = learnedDistance(await run({ workers: 3, steps: 4 }), await run({ workers: 1, steps: 4 }))
        return {
          baseline: 'one worker on the same rows',
          measured: `relative distance ${distance.toExponential(1)}`,
          expected: 'at most 1e-9',
          holds: distance <= 1e-9,
        }
      },
    },
  ],
  'pca-dist': [
    {
      text: 'the components are those of one worker, to 1e-9',
      source: 'derived: exact sums',
      async measure({ run }) {
        const distance = learnedDistance(await run({ workers: 3 }), await run({ workers: 1 }))
        return {
          baseline: 'one worker on the same rows',
          measured: `relative distance ${distance.toExponential(1)}`,
          expected: 'at most 1e-9',
          holds: distance <= 1e-9,
        }
      },
    },
  ],
  'pca-incremental': [
    {
      text: 'the components keep almost what those of all rows at once keep',
      source: 'Ross, Lim, Lin, Yang 2008, section 3.1',
      async measure({ run }) {
        const [some, all] = [finalScore(await run({ steps: 1000 })), finalScore(await run({ system: 'pca-dist' }))]
        return {
          baseline: 'pca-dist on the same rows',
          measured: `${((100 * some) / all).toFixed(2)} % of its variance`,
          expected: 'at least 99 %',
          holds: some / all >= 0.99,
        }
      },
    },
  ],
  'mf-als': [
    {
      text: 'the factors are those of one worker',
      source: 'derived: every regression is solved by one rank alone',
      async measure({ run }) {
        const difference = learnedDistance(await run({ workers: 3 }), await run({ workers: 1 }))
        return { baseline: 'one worker', measured: `relative distance ${difference}`, expected: '0', holds: difference === 0 }
      },
    },
  ],
  'mf-nomad': [
    {
      text: 'as good as serial stochastic gradient descent: every sequence of steps is one that a single worker could take',
      source: 'abstract',
      async measure({ run }) {
        const own = await testRmse(await run({ workers: 4, fabric: 'virtual' }))
        const serial = finalScore(await run({ workload: 'mf-sgd/movielens', system: 'solo', workers: 1 }))
        return {
          baseline: 'the same model, trained by one worker as a network',
          measured: `test RMSE ${own.toFixed(3)} with 4 workers against ${serial.toFixed(3)}`,
          expected: 'at most 0.7 % higher',
          holds: own <= 1.007 * serial,
        }
      },
    },
    {
      text: 'no worker waits for another',
      source: 'abstract',
      async measure({ run }) {
        const { ranks } = await run({ workers: 4, fabric: 'virtual' })
        const busy = Math.min(...ranks.map(({ computeSeconds, trainSeconds }) => computeSeconds / trainSeconds))
        return {
          baseline: 'the time of the run, by virtual clocks',
          measured: `the least busy of 4 workers computes ${(100 * busy).toFixed(0)} % of it`,
          expected: 'at least 90 %',
          holds: busy >= 0.9,
        }
      },
    },
  ],
}
