import { optim } from '../../../nn/optim.ts'
import { type Claim, learnedDistance, type Trial, type Tried } from '../../claim.ts'
import { defineClaim } from '../../define-claim.ts'
import { lan } from '../../shared/claims/lan.ts'
import { against, pointsAbove, slowWorker, timesAsFast } from '../../shared/claims/networks.ts'
import { sameResult } from '../../shared/claims/same-result.ts'

/** The mean number of blocks that a worker read from its disk per step. */
function blocksPerStep({ ranks }: Tried): number {
  return ranks.reduce((sum, { blockReads = 0, steps }) => sum + blockReads / steps, 0) / ranks.length
}

/** The most steps by which a worker was ahead of the slowest one. */
const leadOf = ({ ranks }: Tried): number => Math.max(...ranks.flatMap(({ staleness = {} }) => Object.keys(staleness).map(Number)))

const lowestAccuracy = ({ metrics }: Tried): number => Math.min(...metrics.flatMap((row) => (row.kind === 'evaluation' ? row.metric : [])))

const slowed = { workload: 'mlp/waveform', workers: 3, steps: 300, faults: slowWorker(2, 5) }
const withStraggler = { isProperty: true, seeds: 3, setup: '300 steps of an MLP on 3 threads, of which one takes 5 times as long' }
const lead = { says: 'the largest lead over the slowest is # steps' }

export const parameterServer: Readonly<Record<string, readonly Claim[]>> = {
  asp: [
    defineClaim({
      text: 'no worker waits for another between two updates',
      source: 'by construction',
      ...withStraggler,
      ...against('ssp', 'ssp, which limits the lead'),
      figures: { lead: { ...lead, atLeast: 75 } },
      observe: async ({ own }) => ({ lead: leadOf(await own.run(slowed)) }),
    }),
  ],
  downpour: [
    defineClaim({
      text: 'Adagrad on the server makes asynchronous training much more robust than a single learning rate',
      source: 'section 4.1',
      setup: 'an MLP on generated waveforms, 16 workers',
      ...against('asp', 'asp, whose server uses the learning rate of the run'),
      figures: { gain: { says: 'the lowest accuracy after any epoch is # points above that of asp', above: 0, atLeast: 10 } },
      async observe({ own, run }) {
        // Compare the worst scores, because the schedule lowers the learning rate of both systems to zero at the end.
        const trial = { workload: 'mlp/waveform', fabric: 'virtual', workers: 16, options: { evaluateEvery: 94 } } as const
        return { gain: 100 * (lowestAccuracy(await own.run(trial)) - lowestAccuracy(await run({ ...trial, system: 'asp' }))) }
      },
    }),
    {
      text: 'it trains a network 30 times larger than any before, with the best result on ImageNet with 16 million images and 21,000 categories',
      source: 'abstract',
    },
  ],
  drps: [
    defineClaim({
      text: 'an index and a partition of the parameters keep the cost of disk I/O low',
      source: 'abstract; the figures of the paper were not available',
      explanation:
        'The factor of two is our own target. The tables here are small: a batch reads nearly every block of users and of biases with any layout, so only the table of films gains.',
      setup: 'matrix factorisation of MovieLens, 2 workers',
      baseline: 'rows placed by a hash, with the same cache of a quarter of the blocks',
      control: { name: 'rows placed by a hash' },
      isCounted: true,
      figures: { reads: { says: '# % of the block reads of a layout by hash', below: 100, atMost: 50 } },
      async observe({ run, isControl }) {
        // The layout inspects a whole epoch, as in the paper. The other epochs have another row order.
        const trial = { fabric: 'virtual', workers: 2, epochs: 4 } as const
        const hash = await run({ ...trial, systemOptions: { layout: 'hash' } })
        const together = isControl ? hash : await run({ ...trial, systemOptions: { batches: 360 } })
        return { reads: 100 * (blocksPerStep(together) / blocksPerStep(hash)) }
      },
    }),
    {
      text: 'the result is the same as with tables in memory',
      source: 'derived: steps are synchronous, and a row catches up on the weight decay that it missed',
      isProperty: true,
      isCounted: true,
      measure: sameResult({
        own: { fabric: 'virtual', workers: 2, steps: 200 },
        other: { fabric: 'virtual', workers: 2, steps: 200, system: 'plx' },
        baseline: 'plx',
        atMost: 1e-5,
      }),
    },
  ],
  'easgd-async': [
    defineClaim({
      text: 'no worker waits for a slow one, and the centre still learns',
      source: 'derived: algorithm 1',
      ...withStraggler,
      baseline: 'three workers of the same speed',
      figures: { lead: { ...lead, atLeast: 75 }, lost: { says: '# points less accurate than at equal speeds', atMost: 3 } },
      async observe({ run }) {
        const uneven = await run(slowed)
        return { lead: leadOf(uneven), lost: pointsAbove(await run({ ...slowed, faults: [] }), uneven) }
      },
    }),
  ],
  plx: [
    {
      text: 'it is up to 6.02 times as fast as Horovod on models with embeddings, and equally fast on others',
      source: 'abstract: 48 GPUs, One Billion Word and WMT English–German',
      explanation: 'Horovod gathers the sparse gradients of embeddings. Our `bsp` does so, too, but our `hvd` sums whole tables.',
    },
    defineClaim({
      text: 'it learns the same as bsp, in less time with embeddings, and in the same time without them',
      source: 'derived: it sends only the rows of a table that a batch uses',
      isProperty: true,
      explanation: 'Our `bsp` also sends only the rows that the batches use.',
      setup: 'a model of clicks with embeddings, 4 workers, 1 Gbit/s',
      ...against('bsp', 'bsp, which gathers the rows of all batches'),
      figures: {
        distance: { says: 'the parameters differ from those of bsp by # parts per million', atMost: 10 },
        sparse: { says: '# times as fast', atLeast: 2 },
        dense: { says: '# times for an MLP', atLeast: 0.95, atMost: 1.05 },
      },
      async observe({ own, run }) {
        const both = async (more: Trial) => {
          const trial = { fabric: 'virtual', workers: 4, network: lan, ...more } as const
          return [await own.run(trial), await run({ ...trial, system: 'bsp' })] as const
        }
        const [sparse, dense] = [await both({ rows: 8000, steps: 25 }), await both({ workload: 'mlp/waveform', steps: 94 })]
        return { distance: 1e6 * learnedDistance(...sparse), sparse: timesAsFast(...sparse), dense: timesAsFast(...dense) }
      },
    }),
  ],
  sblast: [
    defineClaim({
      text: 'faster replicas do more work than slower ones, and a slow replica does not delay the end of a batch',
      source: 'section 4.2',
      setup: 'an MLP on 6,000 MNIST digits, 4 replicas of which one takes 4 times as long',
      baseline: 'the time of one replica, divided by the total speed of 3.25',
      control: { name: 'one portion per replica', systemOptions: { portions: 4 } },
      seeds: 1,
      figures: { longer: { says: '# times the time of a perfect balance', atMost: 1.15 } },
      async observe({ own }) {
        const trial = { workload: 'mlp/mnist', fabric: 'virtual', rows: 6000, steps: 5, workers: 1 } as const
        return { longer: 3.25 * timesAsFast(await own.run(trial), await own.run({ ...trial, workers: 4, faults: slowWorker(3, 4) })) }
      },
    }),
    {
      text: 'the result is that of full-batch L-BFGS, regardless of which worker computes which portion',
      source: 'by construction',
      isProperty: true,
      isCounted: true,
      async measure({ run }) {
        const rows = 6000
        // Longer runs drift apart by rounding. After 50 evaluations, even one worker with five micro-batches differs by 0.3 %.
        const trial = { workload: 'mlp/waveform', fabric: 'virtual', rows, steps: 20 } as const
        const options = { optimizer: optim.lbfgs(), globalBatchSize: rows }
        const own = await run({ ...trial, workers: 4, options })
        const central = await run({ ...trial, workers: 1, system: 'solo', options })
        const [loss = Number.NaN, expected = Number.NaN] = [own.summary.finalLoss, central.summary.finalLoss]
        const off = Math.abs(loss / expected - 1)
        return {
          baseline: 'L-BFGS on one worker',
          measured: `after ${trial.steps} evaluations a loss of ${loss.toFixed(6)} against ${expected.toFixed(6)}`,
          expected: 'a relative difference of at most 0.0001',
          holds: off <= 1e-4,
        }
      },
    },
  ],
  ssp: [
    defineClaim({
      text: 'a worker that reads the parameters is never more than s steps ahead of the slowest',
      source: 'derived: the SSP condition, here with s = 3',
      ...withStraggler,
      ...against('asp', 'asp with the same slow worker'),
      figures: { lead: { ...lead, below: 4 } },
      observe: async ({ own }) => ({ lead: leadOf(await own.run({ ...slowed, systemOptions: { staleness: 3 } })) }),
    }),
  ],
}
