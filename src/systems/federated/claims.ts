import { optim } from '../../nn/optim.ts'
import { mean } from '../../base/statistics.ts'
import { bytesSent, type Claim, learnedDistance, type Trial, type Tried } from '../claim.ts'
import { defineClaim } from '../define-claim.ts'
import { pointsAbove } from '../shared/claims/networks.ts'

const alone = { workers: 1, fabric: 'virtual' } as const

const withFewClasses = (steps: number, epochs: number, globalBatchSize: number, learningRate: number): Trial => ({
  ...{ ...alone, rows: 3000, steps, systemOptions: { epochs } },
  options: { partition: { kind: 'byLabel' }, globalBatchSize, optimizer: optim.sgd({ learningRate }), schedule: { kind: 'constant' } },
})

/** FedSGD takes all 150 rows of a client in one batch. It gets ten times the rounds, so that the factor of the paper can appear. */
const fedSgd = (learningRate: number): Trial => withFewClasses(150, 1, 150, learningRate)

const roundsOf = ({ metrics }: Tried): number =>
  metrics.find((row) => row.kind === 'evaluation' && row.metric >= 0.8)?.step ?? Number.POSITIVE_INFINITY

/** Synthetic(1, 1) with the 200 rounds of the paper, and about as many rows. */
const withStragglers = (options: object): Trial => ({ ...alone, rows: 9600, steps: 200, systemOptions: { stragglers: 0.9, ...options } })
const devices = 'logistic regression on Synthetic(1, 1), 30 clients, 90 % stragglers, μ = 1, 200 rounds'
const dropping = { mu: 0, partialWork: false }

/** The variance of the test loss in the last 20 rounds. */
function lateVariance({ metrics }: Tried): number {
  const losses = metrics.flatMap((row) => (row.kind === 'evaluation' ? [row.loss ?? Number.NaN] : [])).slice(-20)
  const middle = mean(losses)
  return mean(losses.map((loss) => (loss - middle) ** 2))
}

export const federated: Readonly<Record<string, readonly Claim[]>> = {
  'fl-fedavg': [
    defineClaim({
      text: 'it needs 10 to 100 times fewer rounds than synchronous SGD',
      source: 'abstract',
      explanation: 'The paper trains larger networks on images and texts. Waveforms are so easy that FedSGD also needs few rounds.',
      setup: 'an MLP on 3,000 waveforms, 20 clients with two shards of sorted classes each, 5 local epochs',
      baseline: 'FedSGD on the same clients, with the best of three learning rates',
      control: { name: 'FedSGD', ...fedSgd(0.3) },
      isCounted: true,
      figures: {
        saving: { says: '# times fewer rounds than FedSGD to a test accuracy of 80 %', above: 1, atLeast: 10 },
        rounds: { says: '# rounds' },
      },
      async observe({ own, run }) {
        const rounds = roundsOf(await own.run(withFewClasses(15, 5, 10, 0.05)))
        let fewest = 150
        for (const learningRate of [0.1, 0.3, 0.5]) fewest = Math.min(fewest, roundsOf(await run(fedSgd(learningRate))))
        return { saving: fewest / rounds, rounds }
      },
    }),
  ],
  'fl-fedprox': [
    defineClaim({
      text: 'in highly heterogeneous settings, its test accuracy is 22 points higher than that of federated averaging, on average',
      source: 'abstract',
      explanation: 'The figure of the paper is the mean of five datasets, each with its best μ. This is one of them.',
      setup: devices,
      baseline: 'federated averaging that drops the stragglers',
      control: { name: 'federated averaging', systemOptions: dropping },
      isCounted: true,
      figures: { gain: { says: '# points more accurate than federated averaging', above: 0, atLeast: 22 } },
      observe: async ({ own, run }) => ({
        gain: pointsAbove(await own.run(withStragglers({ mu: 1 })), await run(withStragglers(dropping))),
      }),
    }),
    defineClaim({
      text: 'the proximal term makes the training more stable',
      source: 'sections 1 and 5.3.2',
      setup: devices,
      baseline: 'μ = 0 with the same partial work',
      control: { name: 'μ = 0', systemOptions: { mu: 0 } },
      isCounted: true,
      sharesRuns: true,
      figures: { ratio: { says: 'the test loss of the last 20 rounds has # times the variance of μ = 0', below: 1 } },
      observe: async ({ own, run }) => ({
        ratio: lateVariance(await own.run(withStragglers({ mu: 1 }))) / lateVariance(await run(withStragglers({ mu: 0 }))),
      }),
    }),
  ],
  'fl-secagg': [
    defineClaim({
      text: 'the server gets the right sum even if 30 % of the clients drop out',
      source: 'derived: the shares of the other clients remove their masks',
      setup: 'an MLP on waveforms, 5 rounds in which 3 of 10 clients drop out before or after their update',
      baseline: 'fl-fedavg with the clients whose updates have arrived',
      isProperty: true,
      isCounted: true,
      figures: { distance: { says: 'a relative distance of # millionths from fl-fedavg', atMost: 10 } },
      async observe({ run }) {
        const trial = { fabric: 'virtual', workers: 3, steps: 5 } as const
        // A client that drops out after its masked update is still part of the sum, so all ten clients count.
        const late = await run({ ...trial, systemOptions: { dropouts: 0.3, dropStage: 'consistency' } })
        // The dropouts are the last clients of a round, so those that are left are the clients of a smaller share.
        const early = await run({ ...trial, systemOptions: { dropouts: 0.3, dropStage: 'masked' } })
        const plain = (share: number) => run({ ...trial, system: 'fl-fedavg', systemOptions: { share } })
        return { distance: 1e6 * Math.max(learnedDistance(late, await plain(1)), learnedDistance(early, await plain(0.7))) }
      },
    }),
    {
      text: 'it sends 1.73 times the bytes of updates in the clear, for 1024 clients and 2²⁰ values of 16 bits',
      source: 'abstract',
      explanation: 'tutti sends values of 32 bits, and its rounds cannot have that many clients.',
    },
    defineClaim({
      text: 'keys and shares add few bytes to the updates of a large model',
      source: 'derived: their size does not depend on the model',
      setup: 'an MLP on MNIST, 50 clients',
      baseline: 'the updates as float32',
      isProperty: true,
      isCounted: true,
      figures: { expansion: { says: '# times the bytes of updates in the clear', atMost: 1.1 } },
      async observe({ run }) {
        const [clients, workers] = [50, 2]
        const systemOptions = { clients, share: 1, epochs: 1 }
        const secure = await run({ workload: 'mlp/mnist', fabric: 'virtual', workers, rows: 1000, steps: 1, systemOptions })
        const n = 4 * Object.values(secure.learned).reduce((sum, { values }) => sum + values.length, 0)
        // Any system must send the model to the workers, so these bytes are not part of the protocol.
        return { expansion: (bytesSent(secure) - workers * n) / (clients * n) }
      },
    }),
  ],
  'fl-dp': [
    defineClaim({
      text: 'with enough clients, privacy costs computation instead of accuracy',
      source: 'abstract',
      explanation: 'The paper has far more clients, and the effect of the noise falls with their number.',
      setup: 'logistic regression, 2,000 clients with five waveforms each, ε = 4.6, 500 clients in each of 100 rounds',
      baseline: 'fl-fedavg and fl-dp, each with 100 clients in a round',
      control: { name: 'no extra clients', systemOptions: { share: 0.05 } },
      isCounted: true,
      figures: {
        loss: { says: '# points less accurate than 100 clients without privacy', atMost: 1 },
        gain: { says: '# points more accurate than 100 clients at the same ε', above: 0 },
      },
      async observe({ own, run }) {
        // The runs are reproducible only so that the measurement can be repeated.
        const trial = { ...alone, steps: 100, options: { reproducible: true } }
        const more = await own.run({ ...trial, systemOptions: { epsilon: 4.6, share: 0.25 } })
        const same = await run({ ...trial, systemOptions: { epsilon: 4.6, share: 0.05 } })
        return { loss: pointsAbove(await run({ ...trial, system: 'fl-fedavg' }), more), gain: pointsAbove(more, same) }
      },
    }),
  ],
}
