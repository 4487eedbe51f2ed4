import { mean } from '../../base/statistics.ts'
import { bytesSent, type Claim, type Tried } from '../claim.ts'
import { defineClaim, type TrialRun } from '../define-claim.ts'
import { derivedProperty, sameAsOneWorker } from '../shared/claims/same-result.ts'
import { predictionsOf, testAccuracy } from '../shared/claims/test-rows.ts'

/** The test errors of a regression, in metres: the RMSE, and the size of the mean error in the shallowest and in the deepest tenth. */
async function depthErrors(running: Promise<TrialRun>) {
  const tried = await running
  const test = await tried.testRows(1000)
  const depths = test.target!.values
  const predicted = Array.from(predictionsOf(tried, test))
  const errors = [...predicted.keys()].sort((a, b) => depths[a] - depths[b]).map((row) => predicted[row] - depths[row])
  const [shallow, deep] = [errors.slice(0, 100), errors.slice(-100)].map((tenth) => Math.abs(mean(tenth)))
  return { rmse: Math.sqrt(mean(errors.map((error) => error ** 2))), shallow, deep }
}

const lostPoints = async (own: TrialRun, exact: TrialRun): Promise<number> =>
  own === exact ? 0 : (await testAccuracy(exact, 4000)) - (await testAccuracy(own, 4000))
const cpuSeconds = ({ ranks }: Tried): number => ranks[0].cpuSeconds

const smo = { system: 'svm-smo', workers: 1 } as const
const againstSmo = { source: 'abstract', baseline: 'svm-smo on one worker', control: { name: 'svm-smo', ...smo } }
const digits = { workload: 'svm/mnist', workers: 1 } as const
const onDigits = { ...againstSmo, setup: '10,000 MNIST digits on one worker' }
const mappers = { ...digits, rows: 5000, fabric: 'virtual', workers: 4 } as const
const onMappers = { ...againstSmo, setup: '5,000 MNIST digits on 4 mappers' }

const localSvrs = { fabric: 'virtual' } as const
const globalSvr = { ...localSvrs, systemOptions: { grid: 1 }, workers: 1 } as const
const onCoast = {
  source: 'abstract; generated coasts replace the IKONOS-2 scene',
  setup: 'water depths at 3,000 places of a generated coast, on 2 workers',
  baseline: 'one global SVR on the four bands of all rows',
  control: { name: 'one global SVR', ...globalSvr },
  isCounted: true,
}

export const svm: Readonly<Record<string, readonly Claim[]>> = {
  'svm-dks': [
    defineClaim({
      ...onDigits,
      text: 'the first stage removes most rows that are not support vectors, without loss of generalisation',
      control: { name: 'blocks of two rows, which have nothing to optimise', systemOptions: { blockRows: 2 } },
      figures: {
        removed: { says: '# % of the rows of an SVM are removed', atLeast: 70 },
        loss: { says: '# points less accurate than svm-smo', atMost: 0.2 },
      },
      async observe({ own, run }) {
        const staged = await own.run(digits)
        // An average pair of digits has a fifth of the rows.
        const kept = mean(Array.from(staged.learned['keptRows'].values)) / (staged.config.rows / 5)
        return { removed: 100 * (1 - kept), loss: await lostPoints(staged, await run({ ...digits, ...smo })) }
      },
    }),
    defineClaim({
      ...onDigits,
      text: 'training on MNIST is 110 times as fast as the SMO of Keerthi et al.',
      source: 'abstract of the version that the survey cites',
      explanation:
        'Our baseline already has working sets, and computes kernel rows in batches. A pair of digits has only 2,000 rows here, so its blocks are large parts of it.',
      sharesRuns: true,
      figures: { speed: { says: '# times as fast as svm-smo, in processor time', above: 1, atLeast: 110 } },
      observe: async ({ own, run }) => ({ speed: cpuSeconds(await run({ ...digits, ...smo })) / cpuSeconds(await own.run(digits)) }),
    }),
    defineClaim({
      ...onDigits,
      text: 'a kernel matrix that all classes share speeds up the training',
      source: 'the survey',
      explanation:
        'The paper saves the repeated matrices of one-vs-rest. Our baseline is one-vs-one, whose blocks drop more rows, so its second stage is shorter.',
      baseline: 'svm-dks with separate blocks for each pair of classes',
      control: { name: 'separate blocks' },
      sharesRuns: true,
      figures: {
        speed: { says: '# times as fast with shared blocks as with blocks for each pair, in processor time', above: 1 },
        loss: { says: '# points less accurate', atMost: 0.2 },
      },
      async observe({ run, isControl }) {
        const separate = await run(digits)
        const shared = isControl ? separate : await run({ ...digits, systemOptions: { shareKernel: true } })
        return { speed: cpuSeconds(separate) / cpuSeconds(shared), loss: await lostPoints(shared, separate) }
      },
    }),
  ],
  'svm-mrsmo': [
    defineClaim({
      ...onMappers,
      text: 'the accuracy stays high, also with several classes',
      explanation: 'Each SVM of a split learns from only 250 rows.',
      control: { name: 'one split alone', ...smo, rows: 1250 },
      isCounted: true,
      figures: { loss: { says: '# points less accurate than svm-smo', atMost: 1.5 } },
      observe: async ({ own, run }) => ({ loss: await lostPoints(await own.run(mappers), await run({ ...mappers, ...smo })) }),
    }),
    defineClaim({
      ...onMappers,
      text: 'the training time falls significantly',
      explanation:
        'The bound is ours, and expects less work as well as four cores. But an SVM has only 1,000 rows here, and svm-smo computes only a part of its kernel matrix.',
      sharesRuns: true,
      figures: { speed: { says: '# times as fast as svm-smo on one worker', above: 1, atLeast: 5 } },
      async observe({ own, run }) {
        const [one, four] = [await run({ ...mappers, ...smo }), await own.run(mappers)]
        return { speed: one.summary.trainSeconds / four.summary.trainSeconds }
      },
    }),
    defineClaim({
      text: 'with sameSplits, the model is as accurate',
      ...derivedProperty('the splits of each pair of classes are still random and stratified'),
      setup: '2,000 waveforms in 4 splits',
      baseline: 'separate splits for each pair of classes',
      seeds: 3,
      figures: { loss: { says: '# points less accurate than without sameSplits', atMost: 1 } },
      async observe({ run }) {
        const learn = (sameSplits: boolean) => run({ fabric: 'virtual', rows: 2000, systemOptions: { sameSplits } })
        return { loss: await lostPoints(await learn(true), await learn(false)) }
      },
    }),
  ],
  'svm-spatial': [
    defineClaim({
      ...onCoast,
      text: 'local SVMs reduce the error by 60%, from an RMSE of 1.23 m to 0.48 m',
      figures: {
        gain: { says: 'an RMSE # % below that of a global SVR', above: 0, atLeast: 60 },
        placed: { says: '# times that of a global SVR that also gets the coordinates' },
      },
      async observe({ own, run }) {
        const [global, local] = [await depthErrors(run(globalSvr)), await depthErrors(own.run(localSvrs))]
        const placed = await depthErrors(run({ ...globalSvr, ...smo, systemOptions: { gamma: 1 } }))
        return { gain: 100 * (1 - local.rmse / global.rmse), placed: local.rmse / placed.rmse }
      },
    }),
    defineClaim({
      ...onCoast,
      text: 'with 10% of the samples, local SVMs are as accurate as the global SVM with all',
      sharesRuns: true,
      figures: { error: { says: 'with 300 of the rows, # times the RMSE of a global SVR with all', atMost: 1 } },
      async observe({ own, run }) {
        const [global, local] = [await depthErrors(run(globalSvr)), await depthErrors(own.run({ ...localSvrs, rows: 300 }))]
        return { error: local.rmse / global.rmse }
      },
    }),
    defineClaim({
      ...onCoast,
      text: 'local SVMs do not have the bias of the global SVM near the shore and offshore',
      explanation: 'In these scenes, the global SVR has almost no bias near the shore, so there is little to halve.',
      sharesRuns: true,
      figures: {
        shallow: { says: '# times the bias of a global SVR in the shallowest tenth', atMost: 0.5 },
        deep: { says: '# times in the deepest tenth', atMost: 0.5 },
      },
      async observe({ own, run }) {
        const [global, local] = [await depthErrors(run(globalSvr)), await depthErrors(own.run(localSvrs))]
        return { shallow: local.shallow / global.shallow, deep: local.deep / global.deep }
      },
    }),
  ],
  'svm-dpsvm': [
    defineClaim({
      text: 'every worker reaches the optimum of the centralised SVM, on any strongly connected graph',
      source: 'abstract',
      setup: 'generated rows of ringnorm on 6 workers, in a ring, a scale-free graph and a full graph',
      baseline: 'one worker that has all rows',
      control: { name: 'a single exchange of support vectors', steps: 2 },
      isCounted: true,
      figures: { gap: { says: 'the dual objective of the worst worker is # parts per million from the optimum', atMost: 10 } },
      async observe({ own, run }) {
        const central = (await run({ fabric: 'virtual', workers: 1 })).learned['objective'].values[0]
        const gaps: number[] = []
        for (const topology of ['ring', 'scale-free', 'full']) {
          const { learned } = await own.run({ fabric: 'virtual', workers: 6, systemOptions: { topology } })
          gaps.push(...Array.from(learned['objective'].values, (objective) => Math.abs(objective / central - 1)))
        }
        return { gap: 1e6 * Math.max(...gaps) }
      },
    }),
    defineClaim({
      text: 'a graph with fewer links needs more rounds, but fewer bytes',
      ...derivedProperty('a support vector crosses every link once'),
      setup: 'generated rows of ringnorm on a ring of 6 workers',
      baseline: 'the full graph on the same rows',
      sharesRuns: true,
      seeds: 3,
      figures: { rounds: { says: '# times the rounds of the full graph', above: 1 }, bytes: { says: '# times its bytes', below: 1 } },
      async observe({ run }) {
        const on = (topology: string) => run({ fabric: 'virtual', workers: 6, systemOptions: { topology } })
        const [ring, full] = [await on('ring'), await on('full')]
        return { rounds: ring.summary.steps / full.summary.steps, bytes: bytesSent(ring) / bytesSent(full) }
      },
    }),
  ],
  'svm-smo': [sameAsOneWorker('SVMs', 'each element of K is computed by a single worker, and all workers take the same steps', 0)],
}
