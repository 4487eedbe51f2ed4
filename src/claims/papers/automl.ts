import { median } from '../../quantile.ts'
import type { RunRecord } from '../../records/record.ts'
import { type Claim, finalScore } from '../claim.ts'

/** What claims are measured with. */
const small = { fabric: 'virtual', workers: 2, rows: 1200 } as const

/** When a search had found a loss as low as that; never: infinity. */
function secondsTo(loss: number, { metrics }: RunRecord): number {
  return metrics.find((row) => row.kind === 'evaluation' && row.metric <= loss)?.time ?? Number.POSITIVE_INFINITY
}

export const automl: Readonly<Record<string, readonly Claim[]>> = {
  'automl-asha': [
    {
      text: 'scales linearly with the number of workers',
      source: 'abstract; section 4',
      async measure({ run }) {
        // As in the paper, the search is measured while there are configurations left, by the time to a good one. Rank 0 hands out: 8 workers are 9 ranks.
        const faster: number[] = []
        for (const seed of [1, 2, 3, 4, 5]) {
          const search = { ...small, seed, steps: 3000, systemOptions: { trials: 1000 } }
          const [one, eight] = [await run({ ...search, workers: 2 }), await run({ ...search, workers: 9 })]
          faster.push(secondsTo(finalScore(one), one) / secondsTo(finalScore(one), eight))
        }
        return {
          baseline: 'the same search by one worker, on virtual clocks',
          measured: `8 workers are ${median(faster).toFixed(1)} times as fast at the best loss that one finds among 1000 configurations, median of ${faster.length} seeds`,
          expected: 'at least 6.4 times, 80 % of linear',
          holds: median(faster) >= 6.4,
        }
      },
    },
    {
      text: 'outperforms other ways of searching; here random search, whose trials all get the passes of the highest rung',
      source: 'abstract',
      async measure({ run }) {
        const seeds = [1, 2, 3, 4, 5]
        let better = 0
        for (const seed of seeds) {
          const own = await run({ ...small, seed })
          // As many whole trials as take at least as long.
          const one = await run({ ...small, seed, systemOptions: { rungs: 1, epochs: 27, trials: 1 } })
          const trials = Math.ceil(own.summary.trainSeconds / one.summary.trainSeconds)
          const random = await run({ ...small, seed, systemOptions: { rungs: 1, epochs: 27, trials } })
          if (finalScore(own) < finalScore(random)) better++
        }
        return {
          baseline: 'random search, given at least as long on virtual clocks',
          measured: `a lower validation loss with ${better} of ${seeds.length} seeds`,
          expected: 'with at least 4 of 5',
          holds: better >= 4,
        }
      },
    },
  ],
}
