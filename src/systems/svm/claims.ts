import { mean } from '../../base/statistics.ts'
import { bytesSent, type Claim, type ClaimBench, type Trial, type Tried } from '../claim.ts'
import { sameAsOneWorker } from '../shared/claims/same-result.ts'
import { accuracyOf, predictionsOf, testRowsOf } from '../shared/claims/test-rows.ts'

/** The test errors of a regression, in metres: the RMSE, and the mean error in the shallowest and in the deepest tenth. */
type DepthErrors = Readonly<Record<'rmse' | 'shallow' | 'deep', number>>

/** The errors of a trial, averaged over three generated coasts. */
async function depthErrors(run: ClaimBench['run'], trial: Trial): Promise<DepthErrors> {
  const all: DepthErrors[] = []
  for (const [at, workload] of ['svr/bathymetry', 'svr/bathymetry-2', 'svr/bathymetry-3'].entries()) {
    const tried = await run({ ...trial, workload, fabric: 'virtual' })
    const test = await testRowsOf('bathymetry', 1000, { seed: at + 1 })
    const depths = test.target!.values
    const predicted = Array.from(predictionsOf(tried, test))
    const errors = [...predicted.keys()].sort((a, b) => depths[a] - depths[b]).map((row) => predicted[row] - depths[row])
    all.push({
      rmse: Math.sqrt(mean(errors.map((error) => error ** 2))),
      shallow: mean(errors.slice(0, 100)),
      deep: mean(errors.slice(-100)),
    })
  }
  const meanOf = (name: keyof DepthErrors): number => mean(all.map((errors) => errors[name]))
  return { rmse: meanOf('rmse'), shallow: meanOf('shallow'), deep: meanOf('deep') }
}

const digits = { workload: 'svm/mnist', workers: 1 } as const
const oneGlobalSvr = { systemOptions: { grid: 1 }, workers: 1 } as const
const generatedCoast = 'the mean of three generated coasts replaces the IKONOS-2 scene'

/** The dual objective of each worker. */
function objectives({ learned }: Tried): readonly number[] {
  return Array.from(learned['objective'].values)
}

export const svm: Readonly<Record<string, readonly Claim[]>> = {
  'svm-dks': [
    {
      text: 'the first stage removes most rows that are not support vectors, without loss of generalisation',
      source: 'abstract; on 10,000 of the 60,000 rows of MNIST',
      async measure({ run }) {
        const [whole, staged] = [await run({ ...digits, system: 'svm-smo' }), await run(digits)]
        const test = await testRowsOf('mnist', 4000)
        const [exact, own] = [accuracyOf(whole, test), accuracyOf(staged, test)]
        // Each row is in the SVMs of nine pairs of classes.
        const removed = 1 - Array.from(staged.learned['keptRows'].values).reduce((a, b) => a + b) / (9 * staged.config.rows)
        return {
          baseline: 'svm-smo on the same rows',
          measured: `${(100 * removed).toFixed(0)}% of the rows of an SVM are removed; test accuracy ${own.toFixed(2)}% against ${exact.toFixed(2)}%`,
          expected: 'at least 70% removed, and at most 0.2 points less accuracy',
          holds: removed >= 0.7 && exact - own <= 0.2,
        }
      },
    },
    {
      text: 'training is much faster than SMO on one processor; the paper reports 110 times on MNIST, against an SMO without working sets',
      source: 'abstract; on 10,000 of the 60,000 rows of MNIST',
      explanation:
        'A pair of digits has only 2,000 rows here, so its blocks are large parts of it. Both stages together compute almost as many kernel values as the baseline, which needs kernel rows only for its working sets.',
      async measure({ run }) {
        const [whole, staged] = [await run({ ...digits, system: 'svm-smo' }), await run(digits)].map(({ ranks }) => ranks[0].cpuSeconds)
        return {
          baseline: 'svm-smo, which already has working sets and computes kernel rows in batches',
          measured: `${(staged / whole).toFixed(2)} of the measured processor time, ${staged.toFixed(1)} s against ${whole.toFixed(1)} s`,
          expected: 'at most 0.5',
          holds: staged <= 0.5 * whole,
        }
      },
    },
  ],
  'svm-mrsmo': [
    {
      text: 'the accuracy stays high, also with several classes',
      source: 'abstract; 5,000 digits of MNIST replace the 5,000 Corel images',
      explanation: 'Each SVM of a split learns from only 250 rows.',
      async measure({ run }) {
        const on = { ...digits, rows: 5000 }
        const test = await testRowsOf('mnist', 4000)
        const exact = accuracyOf(await run({ ...on, system: 'svm-smo' }), test)
        const own = accuracyOf(await run({ ...on, workers: 5, fabric: 'virtual' }), test)
        return {
          baseline: 'svm-smo on the same rows',
          measured: `test accuracy ${own.toFixed(2)}% with 4 splits, against ${exact.toFixed(2)}%`,
          expected: 'at most 1.5 points less',
          holds: exact - own <= 1.5,
        }
      },
    },
    {
      text: 'the training time falls significantly',
      source: 'abstract; faster than the number of mappers, because the time of SMO grows with the square of the rows',
      explanation:
        'An SVM has only 1,000 rows here, and svm-smo computes only a part of its kernel matrix. So splitting the rows saves little work, and the gain comes mostly from the four cores.',
      async measure({ run }) {
        const on = { ...digits, rows: 5000, fabric: 'virtual' } as const
        const [one, four] = [await run({ ...on, system: 'svm-smo' }), await run({ ...on, workers: 5 })].map(
          ({ summary }) => summary.trainSeconds,
        )
        return {
          baseline: 'svm-smo on one worker',
          measured: `${(one / four).toFixed(1)} times as fast with 4 mappers, in simulated time with one core per worker`,
          expected: 'at least 5 times',
          holds: one >= 5 * four,
        }
      },
    },
  ],
  'svm-spatial': [
    {
      text: 'local SVMs reduce the error by 60%, from an RMSE of 1.23 m to 0.48 m',
      source: `abstract; ${generatedCoast}`,
      async measure({ run }) {
        const [global, local] = [(await depthErrors(run, oneGlobalSvr)).rmse, (await depthErrors(run, {})).rmse]
        const placed = (await depthErrors(run, { system: 'svm-smo', workers: 1, systemOptions: { gamma: 1 } })).rmse
        return {
          baseline: 'one global SVR on the four bands',
          measured:
            `${(100 * (1 - local / global)).toFixed(0)}% less: test RMSE ${local.toFixed(2)} m against ${global.toFixed(2)} m; ` +
            `a global SVR that also gets the coordinates has ${placed.toFixed(2)} m`,
          expected: 'at least 50% less',
          holds: local <= 0.5 * global,
        }
      },
    },
    {
      text: 'with 10% of the samples, local SVMs are as accurate as the global SVM with all',
      source: `abstract; ${generatedCoast}`,
      async measure({ run }) {
        const [global, local] = [(await depthErrors(run, oneGlobalSvr)).rmse, (await depthErrors(run, { rows: 300 })).rmse]
        return {
          baseline: 'one global SVR on the four bands of 3,000 rows',
          measured: `test RMSE ${local.toFixed(2)} m with 300 rows, against ${global.toFixed(2)} m`,
          expected: 'a lower RMSE',
          holds: local < global,
        }
      },
    },
    {
      text: 'local SVMs do not have the bias of the global SVM near the shore and offshore',
      source: `abstract; ${generatedCoast}`,
      explanation:
        'In these scenes, the global SVR has almost no bias near the shore, so there is little to halve. The bias offshore does fall.',
      async measure({ run }) {
        const [global, local] = [await depthErrors(run, oneGlobalSvr), await depthErrors(run, {})].map(({ shallow, deep }) => [
          shallow,
          deep,
        ])
        const listed = (biases: readonly number[]): string => biases.map((bias) => `${bias.toFixed(2)} m`).join(' and ')
        return {
          baseline: 'one global SVR on the four bands',
          measured: `mean error in the shallowest and the deepest tenth: ${listed(local)}, against ${listed(global)}`,
          expected: 'at most half as large at both ends',
          holds: local.every((bias, end) => Math.abs(bias) <= 0.5 * Math.abs(global[end])),
        }
      },
    },
  ],
  'svm-dpsvm': [
    {
      text: 'every worker reaches the optimum of the centralised SVM, on any strongly connected graph',
      source: 'abstract',
      async measure({ run }) {
        const central = objectives(await run({ workers: 1 }))[0]
        const gaps: string[] = []
        let largest = 0
        for (const topology of ['ring', 'scale-free', 'full']) {
          const all = objectives(await run({ fabric: 'virtual', workers: 6, systemOptions: { topology } }))
          const gap = Math.max(...all.map((own) => Math.abs(own / central - 1)))
          gaps.push(`${topology} ${gap.toExponential(1)}`)
          largest = Math.max(largest, gap)
        }
        return {
          baseline: 'one worker that has all rows',
          measured: `largest relative gap of the dual objective among 6 workers: ${gaps.join(', ')}`,
          expected: 'at most 1e-5',
          holds: largest <= 1e-5,
        }
      },
    },
    {
      text: 'a graph with fewer links needs more rounds, but fewer bytes',
      source: 'derived: a support vector crosses every link once',
      async measure({ run }) {
        const on = { fabric: 'virtual', workers: 6 } as const
        const [ring, full] = [
          await run({ ...on, systemOptions: { topology: 'ring' } }),
          await run({ ...on, systemOptions: { topology: 'full' } }),
        ]
        const [fewer, more] = [bytesSent(ring), bytesSent(full)]
        return {
          baseline: 'the full graph on the same rows',
          measured: `a ring takes ${ring.summary.steps} rounds and ${(fewer / 1e6).toFixed(1)} MB, the full graph ${full.summary.steps} and ${(more / 1e6).toFixed(1)} MB`,
          expected: 'more rounds, fewer bytes',
          holds: ring.summary.steps > full.summary.steps && fewer < more,
        }
      },
    },
  ],
  'svm-smo': [sameAsOneWorker('SVMs', 'each element of K is computed by a single worker, and all workers take the same steps', 0)],
}
