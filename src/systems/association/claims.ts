import { bytesSent, type Claim, learnedDistance } from '../claim.ts'
import { fastest, ms } from '../shared/claims/fastest-run.ts'

const million = { rows: 1_000_000 }

/** A system of Agrawal and Shafer takes longer than count distribution. */
function slowerThanCount(text: string): Claim {
  return {
    text,
    source: 'performance evaluation: the three algorithms on generated baskets',
    async measure(bench) {
      const own = await fastest(bench, { ...million, workers: 4 })
      const count = await fastest(bench, { ...million, workers: 4, system: 'ar-count' })
      const off = learnedDistance(own, count)
      return {
        baseline: 'ar-count on the same million baskets',
        measured: `${ms(own.seconds)} against ${ms(count.seconds)} (simulated), and ${(bytesSent(own) / bytesSent(count)).toFixed(1)} times the bytes; distance of the itemsets ${off}`,
        expected: 'the same itemsets, in more time',
        holds: off === 0 && own.seconds > count.seconds,
      }
    },
  }
}

export const association: Readonly<Record<string, readonly Claim[]>> = {
  'ar-count': [
    {
      text: 'count distribution has a speed-up that is close to linear',
      source: 'performance evaluation: speed-up on generated baskets',
      async measure(bench) {
        const [one, two] = [await fastest(bench, { ...million, workers: 1 }), await fastest(bench, { ...million, workers: 2 })]
        return {
          baseline: 'one worker on the same million baskets',
          measured: `two workers are ${(one.seconds / two.seconds).toFixed(2)} times as fast: ${ms(two.seconds)} against ${ms(one.seconds)} (simulated)`,
          expected: 'at least 1.7 times',
          holds: one.seconds / two.seconds >= 1.7,
        }
      },
    },
  ],
  'ar-data': [slowerThanCount('data distribution is slower than count distribution, because it sends all baskets in every pass')],
  'ar-candidate': [slowerThanCount('candidate distribution does not win back the cost of exchanging the baskets')],
  'ar-pfp': [
    {
      text: 'the speed-up is virtually linear; the paper reaches 77 % of it on 2500 machines',
      source: 'abstract; speed-up on tags and web pages, which generated baskets replace here',
      explanation:
        'One worker needs only a fraction of a second for these baskets. Four workers spend over a quarter of their time on the links, which one worker does not use.',
      async measure(bench) {
        const trial = { systemOptions: { groups: 16, minSupport: 0.001 } }
        const [one, four] = [await fastest(bench, { ...trial, workers: 1 }, 3), await fastest(bench, { ...trial, workers: 4 }, 3)]
        return {
          baseline: 'one worker, with the same 16 groups',
          measured: `four workers are ${(one.seconds / four.seconds).toFixed(2)} times as fast: ${ms(four.seconds)} against ${ms(one.seconds)} (simulated)`,
          expected: 'at least 3 times',
          holds: one.seconds / four.seconds >= 3,
        }
      },
    },
  ],
}
