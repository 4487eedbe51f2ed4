import { type Claim, finalScore, learnedDistance, type Tried } from '../claim.ts'
import { defineClaim } from '../define-claim.ts'
import { derivedProperty, sameAsOneWorker } from '../shared/claims/same-result.ts'

/** The largest error of the coefficients of `ill-conditioned`, which are all 1. */
const errorOf = ({ learned }: Tried): number => Math.max(...Array.from(learned['coef'].values, (value) => Math.abs(value - 1)))

const againstExact = {
  baseline: 'pca-dist on the same rows',
  figures: { lost: { says: '# % less variance than the exact components', atMost: 1 } },
}

const lostBy = (some: Tried, exact: Tried) => ({ lost: 100 * (1 - finalScore(some) / finalScore(exact)) })

export const decomposition: Readonly<Record<string, readonly Claim[]>> = {
  'la-rsvd': [
    defineClaim({
      text: 'after a few iterations, the components explain almost as much variance as the exact ones',
      source: 'Halko, Martinsson, Tropp 2011, section 1.6',
      isUnconfirmed: true,
      setup: '30 components of MNIST after 3 rounds on 2 workers',
      control: { name: 'a single round', steps: 1 },
      ...againstExact,
      observe: async ({ own, run }) => lostBy(await own.run({ steps: 3 }), await run({ system: 'pca-dist' })),
    }),
    sameAsOneWorker('components', 'all workers have the same start, and add exact sums', 1e-9, { steps: 4 }),
  ],
  'pca-dist': [sameAsOneWorker('components', 'the workers add exact sums', 1e-9)],
  'pca-incremental': [
    defineClaim({
      text: 'the components explain almost as much variance as the exact ones',
      source: 'derived: each update drops only the smallest components',
      isProperty: true,
      seeds: 3,
      setup: '30 components of MNIST on 2 workers',
      ...againstExact,
      observe: async ({ run }) => lostBy(await run({ steps: 1000 }), await run({ system: 'pca-dist' })),
    }),
  ],
  'la-tsqr': [
    defineClaim({
      text: 'it is as stable as Householder QR',
      source: 'abstract',
      setup: 'least squares with a condition number of about 10⁷ on 4 workers',
      baseline: 'lin-ols, which forms XᵀX and so squares the condition number',
      control: { name: 'lin-ols', system: 'lin-ols' },
      isCounted: true,
      figures: {
        error: { says: 'the largest error of a coefficient is #', atMost: 1e-7 },
        share: { says: '# of that of the normal equations', atMost: 1e-3 },
      },
      async observe({ own, run }) {
        const trial = { fabric: 'virtual', workers: 4 } as const
        const error = errorOf(await own.run(trial))
        return { error, share: error / errorOf(await run({ ...trial, system: 'lin-ols' })) }
      },
    }),
    {
      text: 'one reduction is enough: p − 1 messages in log₂ p rounds, whatever the number of columns',
      ...derivedProperty('the workers combine their factors in a binary tree'),
      async measure({ run }) {
        const trial = { fabric: 'virtual', workload: 'ols/linear-small' } as const
        const [many, one] = [await run({ ...trial, workers: 16 }), await run({ ...trial, workers: 1 })]
        const links = many.traffic.links.filter(({ phase }) => phase === 'post')
        const countOf = (some: typeof links): number => some.reduce((sum, { messages }) => sum + messages, 0)
        const [all, atRoot, distance] = [countOf(links), countOf(links.filter(({ to }) => to === 0)), learnedDistance(many, one)]
        return {
          baseline: 'one worker with all rows',
          measured: `16 workers send ${all} messages, ${atRoot} of them to rank 0; R and the coefficients differ by ${distance.toExponential(1)}`,
          expected: '15 messages, 4 of them to rank 0; a relative distance of at most 1e-12',
          holds: all === 15 && atRoot === 4 && distance <= 1e-12,
        }
      },
    },
  ],
}
