import { multiplyRows } from '../../data/metrics/multiply-rows.ts'
import { bytesSent, type Claim, type ClaimBench, finalScore, type Tried } from '../claim.ts'
import { sameAsOneWorker } from '../shared/claims/same-result.ts'
import { accuracyOf, testRowsOf } from '../shared/claims/test-rows.ts'

/** The loss after each pass over the rows. */
const lossesOf = ({ metrics }: Tried): number[] => metrics.flatMap((row) => (row.kind === 'evaluation' ? [row.metric] : []))

const clicks = { fabric: 'virtual', workers: 4 } as const
const generatedClicks = 'generated clicks with hashed features replace the display advertisements'

const onePass = { fabric: 'virtual', steps: 1 } as const
const generatedGaussians = 'two generated Gaussians replace the e-mails'

/** The lowest value of the objective that `sgd-avg` minimises by default. */
async function optimumOf(run: ClaimBench['run']): Promise<number> {
  return finalScore(
    await run({ system: 'lin-lbfgs', workers: 1, systemOptions: { loss: 'logistic', l2: 1e-4, meanLoss: true, tol: 1e-8 } }),
  )
}

/** The penalised loss of a model on the first rows of `twonorm`. */
async function logisticLoss({ learned: { coef, intercept } }: Tried, rows: number): Promise<number> {
  const { load } = await import('../../data/registry/load.ts')
  const data = await load('twonorm', { rows, testRows: 0 })
  const scores = multiplyRows(data, coef.values, intercept.values)
  const loss = scores.reduce((sum, score, row) => sum + Math.log1p(Math.exp(data.target!.values[row] === 1 ? -score : score)), 0)
  return loss / rows + 0.5e-4 * Array.from(coef.values).reduce((sum, each) => sum + each ** 2, 0)
}

export const linear: Readonly<Record<string, readonly Claim[]>> = {
  'lin-dual': [sameAsOneWorker('weights', 'each SVM is trained by a single worker', 0)],
  'lin-lbfgs': [sameAsOneWorker('weights', 'gradients are sums over rows', 1e-5)],
  'lin-newton-cg': [sameAsOneWorker('weights', 'gradients and products are sums over rows', 1e-5)],
  'lin-newton': [sameAsOneWorker('weights', 'gradients and Hessians are sums over rows', 1e-5)],
  'lin-ols': [sameAsOneWorker('coefficients', 'the workers add exact sums', 1e-10, { rows: 200_000 })],
  'lin-sgd': [sameAsOneWorker('weights', 'each model visits the rows in the same order', 0)],
  'lin-terascale': [
    {
      text: 'a start from the online pass saves L-BFGS many passes over the rows',
      source: `section 3; ${generatedClicks}`,
      explanation:
        'On these clicks, one preconditioned step from 0 gains almost as much as the online pass, so that pass replaces only about one step.',
      async measure({ run }) {
        const lossesFrom = async (start: string) => lossesOf(await run({ ...clicks, steps: 20, systemOptions: { start, tol: 1e-5 } }))
        // The first loss of the hybrid is that of the online learners, and has no penalty.
        const [hybrid, plain] = [[Number.POSITIVE_INFINITY, ...(await lossesFrom('weighted')).slice(1)], await lossesFrom('zero')]
        const goal = 1.001 * Math.min(...hybrid, ...plain)
        const [fewer, more] = [hybrid, plain].map((losses) => losses.findIndex((loss) => loss <= goal) + 1 || Number.POSITIVE_INFINITY)
        return {
          baseline: 'the same L-BFGS from 0',
          measured: `${fewer} passes, including the online pass, against ${more}, to come within 0.1% of the optimum`,
          expected: 'at most 0.6 of the passes',
          holds: fewer <= 0.6 * more,
        }
      },
    },
    {
      text: 'the weighted average of the online learners is better than their uniform average',
      source: `section 2; ${generatedClicks}`,
      explanation:
        'These clicks have fewer rows than columns. The uniform average shrinks the weight of a column that only some workers have seen, which lowers the penalty.',
      async measure({ run }) {
        const lossOf = async (start: string) => finalScore(await run({ ...clicks, steps: 2, systemOptions: { start } }))
        const [weighted, uniform] = [await lossOf('weighted'), await lossOf('uniform')]
        return {
          baseline: 'the uniform average of the same learners',
          measured: `penalised loss ${weighted.toFixed(4)} against ${uniform.toFixed(4)}`,
          expected: 'a lower loss',
          holds: weighted < uniform,
        }
      },
    },
  ],
  'sgd-avg': [
    {
      text: 'after the same number of steps, the average of several machines is better than one machine',
      source: `section 3; ${generatedGaussians}`,
      async measure({ run }) {
        const optimum = await optimumOf(run)
        const averaged = finalScore(await run({ ...onePass, workers: 8 })) - optimum
        const alone = (await logisticLoss(await run({ ...onePass, workers: 1, rows: 12_500 }), 100_000)) - optimum
        return {
          baseline: 'one worker with 1/8 of the rows',
          measured: `the loss on all rows is ${averaged.toExponential(1)} above the optimum with 8 workers, against ${alone.toExponential(1)}`,
          expected: 'a lower loss',
          holds: averaged < alone,
        }
      },
    },
    {
      text: 'the average is nearly as good as one machine that visits all rows',
      source: `section 3; ${generatedGaussians}`,
      explanation:
        'The average removes the noise of SGD, but not its bias. With the default learning rate, 12,500 rows are too few to forget the start at 0.',
      async measure({ run }) {
        const optimum = await optimumOf(run)
        const excessOf = async (workers: number, systemOptions = {}) =>
          finalScore(await run({ ...onePass, workers, systemOptions })) - optimum
        const [averaged, sequential, faster] = [await excessOf(8), await excessOf(1), await excessOf(8, { eta0: 0.04 })]
        return {
          baseline: 'one pass of one worker, with the same learning rate',
          measured:
            `the loss is ${averaged.toExponential(1)} above the optimum with 8 workers, against ${sequential.toExponential(1)}; ` +
            `with four times the learning rate, which lowers the bias of the shorter passes, it is ${faster.toExponential(1)}`,
          expected: 'at most twice as much, with the same learning rate',
          holds: averaged <= 2 * sequential,
        }
      },
    },
  ],
  'svm-ke': [
    {
      text: 'the accuracy is that of a centralised SVM, also with several classes',
      source: 'abstract; on 5,000 rows of MNIST',
      async measure({ run }) {
        const on = { workload: 'linear-svm/mnist', fabric: 'virtual' } as const
        const test = await testRowsOf('mnist', 10_000)
        const exact = accuracyOf(await run({ ...on, system: 'lin-dual', workers: 1 }), test)
        const split = await run({ ...on, workers: 5, systemOptions: { tol: 0.01 } })
        const own = accuracyOf(split, test)
        return {
          baseline: 'lin-dual on the same rows',
          measured: `test accuracy ${own.toFixed(2)}% against ${exact.toFixed(2)}%, after ${split.summary.steps} iterations to a duality gap of 1%`,
          expected: 'at most 0.3 points less',
          holds: exact - own <= 0.3,
        }
      },
    },
    {
      text: 'communication is short, even if many rows are support vectors',
      source: 'abstract; on a9a, whose classes overlap widely',
      async measure({ run }) {
        const on = { workload: 'svm/a9a', fabric: 'virtual', steps: 1000 } as const
        const own = await run({ ...on, workers: 5, systemOptions: { loss: 'hinge', l2: 100, tol: 0.01 } })
        const [weights, vectors] = [bytesSent(own), bytesSent(await run({ ...on, system: 'svm-dpsvm', workers: 4 }))]
        return {
          baseline: 'svm-dpsvm, which sends the support vectors of a kernel SVM around a ring of 4 workers',
          measured: `${(weights / 1e6).toFixed(2)} MB in ${own.summary.steps} iterations to a duality gap of 1%, against ${(vectors / 1e6).toFixed(2)} MB`,
          expected: 'fewer bytes',
          holds: weights < vectors,
        }
      },
    },
  ],
}
