import { multiplyRows } from '../../data/metrics/multiply-rows.ts'
import { bytesSent, type Claim, type ClaimBench, finalScore, type Trial, type Tried } from '../claim.ts'
import { defineClaim } from '../define-claim.ts'
import { sameAsOneWorker } from '../shared/claims/same-result.ts'
import { testAccuracy } from '../shared/claims/test-rows.ts'

/** The loss after each pass over the rows. */
const lossesOf = ({ metrics }: Tried): number[] => metrics.flatMap((row) => (row.kind === 'evaluation' ? [row.metric] : []))

const clicks = { fabric: 'virtual', workers: 4 } as const
const onClicks = { setup: '100,000 generated clicks with hashed features on 4 workers', isCounted: true, isUnconfirmed: true }

const averaged = { fabric: 'virtual', steps: 1, workers: 8 } as const
const oneShare = { workers: 1, rows: 12_500 }
const onGaussians = {
  setup: 'one pass over 100,000 rows of two generated Gaussians on 8 workers',
  control: { name: 'one worker with its share of the rows', ...oneShare },
  isCounted: true,
}

/** How far a model is above the optimum of the objective that `sgd-avg` minimises by default, on all rows. */
async function excessLoss(run: ClaimBench['run'], running: Promise<Tried>): Promise<number> {
  const { coef, intercept } = (await running).learned
  const best = await run({ system: 'lin-lbfgs', workers: 1, systemOptions: { loss: 'logistic', l2: 1e-4, meanLoss: true, tol: 1e-8 } })
  const { data } = best
  const scores = multiplyRows(data, coef.values, intercept.values)
  const loss = scores.reduce((sum, score, row) => sum + Math.log1p(Math.exp(data.target!.values[row] === 1 ? -score : score)), 0)
  return loss / data.rows + 0.5e-4 * Array.from(coef.values).reduce((sum, each) => sum + each ** 2, 0) - finalScore(best)
}

/** The claim that `svm-ke` is as accurate as `system` on one worker. */
function asCentralised(what: string, source: string, system: string, { systemOptions = {}, ...trial }: Trial): Claim {
  const on = { ...trial, rows: 5000, fabric: 'virtual' } as const
  return defineClaim({
    text: `${what} that MapReduce combines keep a high accuracy, also with several classes`,
    source,
    setup: `${what} for 5,000 MNIST digits on 4 mappers`,
    baseline: `${system} on the same rows`,
    control: { name: 'one split alone', system, workers: 1, rows: 1250 },
    isCounted: true,
    figures: { loss: { says: '# points less accurate than a centralised SVM', atMost: 0.3 }, steps: { says: '# iterations' } },
    async observe({ own, run }) {
      const [exact, split] = [await run({ ...on, system, workers: 1 }), await own.run({ ...on, workers: 4, systemOptions })]
      return { loss: (await testAccuracy(exact)) - (await testAccuracy(split)), steps: split.summary.steps }
    },
  })
}

export const linear: Readonly<Record<string, readonly Claim[]>> = {
  'lin-dual': [sameAsOneWorker('weights', 'each SVM is trained by a single worker', 0)],
  'lin-lbfgs': [sameAsOneWorker('weights', 'gradients are sums over rows', 1e-5)],
  'lin-newton-cg': [sameAsOneWorker('weights', 'gradients and products are sums over rows', 1e-5)],
  'lin-newton': [sameAsOneWorker('weights', 'gradients and Hessians are sums over rows', 1e-5)],
  'lin-ols': [sameAsOneWorker('coefficients', 'the workers add exact sums', 1e-10, { rows: 200_000 })],
  'lin-sgd': [sameAsOneWorker('weights', 'each model visits the rows in the same order', 0)],
  'lin-terascale': [
    defineClaim({
      ...onClicks,
      text: 'a start from the online pass saves L-BFGS many passes over the rows',
      source: 'section 3',
      explanation:
        'On these clicks, one preconditioned step from 0 gains almost as much as the online pass, so that pass replaces only about one step.',
      baseline: 'the same L-BFGS from 0',
      control: { name: 'a start from 0', systemOptions: { start: 'zero' } },
      figures: { passes: { says: '# times the passes of L-BFGS from 0, to come within 0.1 % of the optimum', atMost: 0.6 } },
      async observe({ own, run }) {
        const from = (start: string) => ({ ...clicks, steps: 20, systemOptions: { start, tol: 1e-5 } })
        // The first loss of the hybrid is that of the online learners, and has no penalty.
        const both = [await own.run(from('weighted')), await run(from('zero'))].map((tried) =>
          lossesOf(tried).fill(Number.POSITIVE_INFINITY, 0, 1),
        )
        const goal = 1.001 * Math.min(...both.flat())
        const [hybrid, plain] = both.map((losses) => losses.findIndex((loss) => loss <= goal) + 1 || Number.POSITIVE_INFINITY)
        return { passes: hybrid / plain }
      },
    }),
    defineClaim({
      ...onClicks,
      text: 'the weighted average of the online learners is better than their uniform average',
      source: 'section 2',
      explanation:
        'These clicks have fewer rows than columns. The uniform average shrinks the weight of a column that only some workers have seen, which lowers the penalty.',
      baseline: 'the uniform average of the same learners',
      control: { name: 'the uniform average', systemOptions: { start: 'uniform' } },
      figures: { gain: { says: 'a penalised loss # % below that of the uniform average', above: 0 } },
      async observe({ own, run }) {
        const from = (start: string) => ({ ...clicks, steps: 2, systemOptions: { start } })
        return { gain: 100 * (1 - finalScore(await own.run(from('weighted'))) / finalScore(await run(from('uniform')))) }
      },
    }),
  ],
  'sgd-avg': [
    defineClaim({
      ...onGaussians,
      text: 'after the same number of steps, the average of several machines is better than one machine',
      source: 'the guarantee of parallel acceleration in the abstract',
      baseline: 'one worker with 1/8 of the rows',
      figures: { excess: { says: '# times as far above the optimal loss as one worker with 1/8 of the rows', below: 1 } },
      observe: async ({ own, run }) => ({
        excess: (await excessLoss(run, own.run(averaged))) / (await excessLoss(run, run({ ...averaged, ...oneShare }))),
      }),
    }),
    defineClaim({
      ...onGaussians,
      text: 'the average is nearly as good as one machine that visits all rows',
      source: 'section 3',
      isUnconfirmed: true,
      explanation:
        'The average removes the noise of SGD, but not its bias. With the default learning rate, 12,500 rows are too few to forget the start at 0.',
      baseline: 'one pass of one worker, with the default learning rate',
      sharesRuns: true,
      figures: {
        excess: { says: '# times as far above the optimal loss as one worker with all rows', atMost: 2 },
        faster: { says: '# times with four times the learning rate' },
      },
      async observe({ own, run }) {
        const sequential = await excessLoss(run, run({ ...averaged, workers: 1 }))
        const ratio = async (systemOptions = {}) => (await excessLoss(run, own.run({ ...averaged, systemOptions }))) / sequential
        return { excess: await ratio(), faster: await ratio({ eta0: 0.04 }) }
      },
    }),
  ],
  'svm-ke': [
    asCentralised('linear SVMs', 'abstract', 'lin-dual', { workload: 'linear-svm/mnist', systemOptions: { tol: 0.01 } }),
    asCentralised('kernel SVMs', 'abstract and survey', 'svm-smo', { workload: 'svm/mnist', systemOptions: { kernel: 'rbf' } }),
    defineClaim({
      text: 'communication is short, even if many rows are support vectors',
      source: 'abstract',
      setup: 'a linear SVM for the overlapping classes of a9a on 4 mappers, to a duality gap of 1 %',
      baseline: 'svm-dpsvm on a ring of 4 workers',
      control: { name: 'svm-dpsvm', system: 'svm-dpsvm', workers: 4 },
      isCounted: true,
      figures: { bytes: { says: '# % of the bytes of svm-dpsvm, which sends the support vectors of a kernel SVM', below: 100 } },
      async observe({ own, run }) {
        const on = { workload: 'svm/a9a', fabric: 'virtual', steps: 1000 } as const
        const weights = await own.run({ ...on, workers: 4, systemOptions: { loss: 'hinge', l2: 100, tol: 0.01 } })
        return { bytes: (100 * bytesSent(weights)) / bytesSent(await run({ ...on, system: 'svm-dpsvm', workers: 4 })) }
      },
    }),
  ],
}
