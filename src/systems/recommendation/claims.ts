import { rootMeanSquaredError } from '../../data/metrics/regression.ts'
import { predictionsOf, testRowsOf } from '../shared/claims/test-rows.ts'
import { generate } from '../../data/generators/generate.ts'
import { type Claim, finalScore, type Tried } from '../claim.ts'
import { sameAsOneWorker } from '../shared/claims/same-result.ts'
import { fastest, ms } from '../shared/claims/fastest-run.ts'

/** The RMSE on the test ratings of the default workload. */
async function testRmse(tried: Tried): Promise<number> {
  const test = await testRowsOf('movielens')
  return rootMeanSquaredError(test.target!.values, predictionsOf(tried, test))
}

export const recommendation: Readonly<Record<string, readonly Claim[]>> = {
  'mf-als': [sameAsOneWorker('factors', 'each regression is solved by a single worker', 0)],
  'mf-dsgd': [
    {
      text: 'it is as accurate as serial SGD, because the blocks of a stratum are interchangeable',
      source: 'abstract',
      async measure({ run }) {
        const [own, serial] = [await testRmse(await run({ workers: 4, fabric: 'virtual' })), await testRmse(await run({ workers: 1 }))]
        return {
          baseline: 'one worker, which visits all ratings of MovieLens in random order; the paper uses the Netflix ratings',
          measured: `test RMSE ${own.toFixed(4)} with 4 workers against ${serial.toFixed(4)}, after 20 epochs`,
          expected: 'at most 0.5 % higher',
          holds: own <= 1.005 * serial,
        }
      },
    },
    {
      text: 'it scales well with the number of workers',
      source: 'abstract',
      async measure({ run }) {
        const secondsOf = async (workers: number) => (await run({ workers, fabric: 'virtual' })).summary.trainSeconds
        const share = (await secondsOf(4)) / (await secondsOf(1))
        return {
          baseline: 'one worker',
          measured: `4 workers take ${share.toFixed(2)} of the time, by simulated clocks`,
          expected: 'at most 0.35',
          holds: share <= 0.35,
        }
      },
    },
  ],
  'mf-nomad': [
    {
      text: 'it is as accurate as serial SGD, because a single worker could take the same sequence of steps',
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
          baseline: 'the duration of the run, on virtual clocks',
          measured: `the least busy of 4 workers computes ${(100 * busy).toFixed(0)} % of the time`,
          expected: 'at least 90 %',
          holds: busy >= 0.9,
        }
      },
    },
  ],
  'rec-cosine-mr': [
    {
      text: 'cosine similarity recommends more accurately than Jaccard similarity and Euclidean distance',
      source: 'abstract; generated profiles replace those of the paper, and a job is right if it has the profession of the applicant',
      async measure({ run }) {
        const [rows, jobs] = [2000, 500]
        const professions = (await generate('profiles', { rows, testRows: 0 })).target?.values ?? []
        const precisionOf = async (similarity: string): Promise<number> => {
          const { learned } = await run({ fabric: 'virtual', workers: 3, rows, systemOptions: { jobs, similarity, count: 10 } })
          const lists = Array.from(learned['recommended'].values)
          return lists.filter((job, at) => professions[job] === professions[jobs + Math.floor(at / 10)]).length / lists.length
        }
        const [cosine, jaccard, euclidean] = [await precisionOf('cosine'), await precisionOf('jaccard'), await precisionOf('euclidean')]
        return {
          baseline: 'the other two on the same profiles',
          measured: `precision of the first 10 jobs ${cosine.toFixed(3)}, against ${jaccard.toFixed(3)} and ${euclidean.toFixed(3)}`,
          expected: 'higher than both',
          holds: cosine > jaccard && cosine > euclidean,
        }
      },
    },
    {
      text: 'with much data, the time falls as workers are added',
      source: 'abstract: the cluster scales with the data',
      async measure(bench) {
        const seconds: number[] = []
        for (const mappers of [1, 2, 4, 8])
          seconds.push((await fastest(bench, { workers: 1 + mappers, rows: 20_000, systemOptions: { jobs: 2000 } }, 1)).seconds)
        return {
          baseline: 'the master and one worker, for 18000 applicants and 2000 jobs',
          measured: `${seconds.map(ms).join(', ')} with 1, 2, 4 and 8 workers besides the master (simulated)`,
          expected: 'less with each',
          holds: seconds.every((time, at) => at === 0 || time < seconds[at - 1]),
        }
      },
    },
  ],
}
