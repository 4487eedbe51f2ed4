import { bytesSent, type Claim, learnedDistance, type Tried } from '../claim.ts'

/** That any number of workers learns what one does. @param why - How it follows from the algorithm. @param most - Relative distance that rounding may leave */
const sameWeights = (why: string, most = 1e-5): Claim => ({
  text: 'the weights are those of one worker',
  source: `derived: ${why}`,
  async measure({ run }) {
    const distance = learnedDistance(await run({ workers: 3 }), await run({ workers: 1 }))
    return {
      baseline: 'one worker with all rows',
      measured: `relative distance ${distance.toExponential(1)}`,
      expected: most === 0 ? '0' : `at most ${most}`,
      holds: distance <= most,
    }
  },
})

/** Dual objective of every site. */
function objectives({ learned }: Tried): readonly number[] {
  return Array.from(learned['objective'].values)
}

export const linear: Readonly<Record<string, readonly Claim[]>> = {
  'nb-sums': [
    {
      text: 'what is learned is that of one worker, to 1e-10',
      source: 'derived: exact sums',
      async measure({ run }) {
        const distance = learnedDistance(await run({ workers: 3 }), await run({ workers: 1 }))
        return {
          baseline: 'one worker on the same rows',
          measured: `relative distance ${distance.toExponential(1)}`,
          expected: 'at most 1e-10',
          holds: distance <= 1e-10,
        }
      },
    },
  ],
  'lin-dual': [sameWeights('a machine is learned by one rank alone', 0)],
  'lin-lbfgs': [sameWeights('gradients are sums over rows')],
  'lin-newton-cg': [sameWeights('gradients and products are sums over rows')],
  'lin-newton': [sameWeights('all that is solved is made of sums over rows')],
  'lin-ols': [
    {
      text: 'the coefficients are those of one worker, to 1e-10',
      source: 'derived: exact sums',
      async measure({ run }) {
        const trial = { rows: 200_000 }
        const distance = learnedDistance(await run({ ...trial, workers: 3 }), await run({ ...trial, workers: 1 }))
        return {
          baseline: 'one worker on the same 200,000 rows',
          measured: `relative distance ${distance.toExponential(1)}`,
          expected: 'at most 1e-10',
          holds: distance <= 1e-10,
        }
      },
    },
  ],
  'lin-sgd': [sameWeights('rows are visited one after the other', 0)],
  'svm-dpsvm': [
    {
      text: 'every site ends at the optimum of the central machine, on any strongly connected graph',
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
          baseline: 'one site that has all rows',
          measured: `largest relative gap of the dual objective among 6 sites: ${gaps.join(', ')}`,
          expected: 'at most 1e-5',
          holds: largest <= 1e-5,
        }
      },
    },
    {
      text: 'few links cost rounds and save bytes: the graph trades one for the other',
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
  'svm-smo': [
    {
      text: 'the machine is that of one worker',
      source: 'derived: an element of K is made by one rank alone, and all take the same steps',
      async measure({ run }) {
        const difference = learnedDistance(await run({ workers: 3 }), await run({ workers: 1 }))
        return { baseline: 'one worker', measured: `relative distance ${difference}`, expected: '0', holds: difference === 0 }
      },
    },
  ],
}
