import { rootMeanSquaredError } from '../../data/metrics/regression.ts'
import type { Claim, ClaimBench } from '../claim.ts'
import { defineClaim, type TrialRun } from '../define-claim.ts'
import { sameAsOneWorker } from '../shared/claims/same-result.ts'
import { oneMapper, oneWorker, speedUp } from '../shared/claims/scaling.ts'
import { predictionsOf } from '../shared/claims/test-rows.ts'

const four = { fabric: 'virtual', workers: 4 } as const
const setup = '20 epochs of MovieLens, 4 workers'

async function testRmse(tried: TrialRun): Promise<number> {
  const test = await tried.testRows()
  return rootMeanSquaredError(test.target!.values, predictionsOf(tried, test))
}

/** The speed-up, and the increase of the test RMSE in percent. */
async function compared(own: TrialRun, other: TrialRun) {
  return {
    speed: other.summary.trainSeconds / own.summary.trainSeconds,
    error: 100 * ((await testRmse(own)) / (await testRmse(other)) - 1),
  }
}

/** Four workers are faster than serial SGD, and their error is at most `tolerance` percent higher. */
function likeSerial(text: string, tolerance: number): Claim {
  return defineClaim({
    ...oneWorker,
    text,
    source: 'abstract; the bounds are ours',
    setup,
    figures: {
      speed: { says: '# times as fast as one worker', above: 1, atLeast: 1 / 0.35 },
      error: { says: 'a test RMSE that is # % higher', atMost: tolerance },
    },
    observe: async ({ own, run }) => compared(await own.run(four), await run({ ...four, workers: 1 })),
  })
}

/** The percentage of the first ten jobs that have the profession of the applicant. */
async function precisionOf({ run }: ClaimBench, similarity: string): Promise<number> {
  const [jobs, count] = [500, 10]
  const { learned, data } = await run({ ...four, rows: 2000, systemOptions: { jobs, similarity, count } })
  const [professions, lists] = [data.target!.values, Array.from(learned['recommended'].values)]
  return (100 * lists.filter((job, at) => professions[job] === professions[jobs + Math.floor(at / count)]).length) / lists.length
}

export const recommendation: Readonly<Record<string, readonly Claim[]>> = {
  'mf-als': [sameAsOneWorker('factors', 'each regression is solved by a single worker', 0)],
  'mf-dsgd': [likeSerial('SGD still converges if it is distributed by strata, and it scales well', 0.5)],
  'mf-nomad': [
    likeSerial('it is parallel and free of locks, but its updates have an equivalent serial order', 0.7),
    defineClaim({
      text: 'it outperforms algorithms that synchronise after every iteration',
      source: 'abstract',
      explanation: 'The simulated workers are equally fast and share one machine, so the barriers of mf-dsgd cost almost nothing.',
      sharesRuns: true,
      setup,
      baseline: 'mf-dsgd with the same learning rates',
      control: { name: 'mf-dsgd', system: 'mf-dsgd', systemOptions: { boldDriver: false } },
      figures: { speed: { says: '# times as fast as mf-dsgd', above: 1 }, error: { says: 'a test RMSE that is # % higher', atMost: 0.7 } },
      observe: async ({ own, run }) =>
        compared(await own.run(four), await run({ ...four, system: 'mf-dsgd', systemOptions: { boldDriver: false } })),
    }),
  ],
  'rec-cosine-mr': [
    defineClaim({
      text: 'cosine similarity gives the most accurate recommendations',
      source: 'abstract',
      isCounted: true,
      setup: '10 of 500 generated jobs for 1,500 applicants, where a job of the same profession is right',
      baseline: 'Jaccard similarity and Euclidean distance on the same profiles',
      control: { name: 'Jaccard similarity', systemOptions: { similarity: 'jaccard' } },
      figures: {
        jaccard: { says: 'the cosine is # points more precise than Jaccard similarity', above: 0 },
        euclidean: { says: '# points more than Euclidean distance', above: 0 },
      },
      async observe(bench) {
        const own = await precisionOf(bench.own, 'cosine')
        return { jaccard: own - (await precisionOf(bench, 'jaccard')), euclidean: own - (await precisionOf(bench, 'euclidean')) }
      },
    }),
    defineClaim({
      ...oneMapper,
      text: 'with much data, the time falls as workers are added',
      source: 'abstract: the cluster scales with the data',
      setup: '18,000 generated applicants and 2,000 jobs, at 1 Gbit/s',
      figures: { two: { says: '2 mappers are # times as fast as one', above: 1 }, eight: { says: '8 are # times as fast as 2', above: 1 } },
      async observe(bench) {
        const trial = { rows: 20_000, systemOptions: { jobs: 2000 } }
        return { two: await speedUp(bench, { ...trial, workers: 2 }), eight: await speedUp(bench, { ...trial, workers: 8 }, 2) }
      },
    }),
  ],
}
