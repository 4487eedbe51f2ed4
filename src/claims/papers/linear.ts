import { bytesSent, type Claim, type Tried } from '../claim.ts'
import { sameAsOneWorker } from '../same-result.ts'

/** The dual objective of each worker. */
function objectives({ learned }: Tried): readonly number[] {
  return Array.from(learned['objective'].values)
}

export const linear: Readonly<Record<string, readonly Claim[]>> = {
  'nb-sums': [sameAsOneWorker('learned statistics', 'the workers add exact sums', 1e-10)],
  'lin-dual': [sameAsOneWorker('weights', 'each SVM is trained by a single worker', 0)],
  'lin-lbfgs': [sameAsOneWorker('weights', 'gradients are sums over rows', 1e-5)],
  'lin-newton-cg': [sameAsOneWorker('weights', 'gradients and products are sums over rows', 1e-5)],
  'lin-newton': [sameAsOneWorker('weights', 'gradients and Hessians are sums over rows', 1e-5)],
  'lin-ols': [sameAsOneWorker('coefficients', 'the workers add exact sums', 1e-10, { rows: 200_000 })],
  'lin-sgd': [sameAsOneWorker('weights', 'each model visits the rows in the same order', 0)],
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
