import { greedyStagesOf } from '../../train/sharding/greedy-stages.ts'
import { streamingProgram } from '../../train/program/parts.ts'
import { oneForwardOneBackward, withReplays } from '../../train/sharding/stream.ts'
import { besideSolo } from '../as-one.ts'
import { finalScore } from '../claim.ts'
import { defineSystem, option } from '../define.ts'

/**
 * Decoupled greedy learning: every module but the last has an auxiliary classifier and learns by its loss. Nothing flows back between modules, so all work
 * at once, each on the batch that the one before has just finished.
 *
 *   module k, tick t:   xₖ = fₖ(xₖ₋₁) of batch t − k;   step of fₖ and aₖ by ℓ(aₖ(xₖ), y);   xₖ to module k + 1
 *
 * What a module learns does not depend on when the others work: ranks have the bits of one process that trains one module after the other on every batch.
 * With a buffer it does: whoever is slower leaves some out, and whoever is faster may learn from the last ones again.
 */
export const dgl = defineSystem({
  id: 'dgl',
  title: 'Decoupled greedy learning',
  family: 'pipeline',
  summary: 'Every stage learns by a classifier of its own; activations go forward, and nothing comes back.',
  reference: {
    authors: 'Belilovsky, Eickenberg, Oyallon',
    title: 'Decoupled Greedy Learning of CNNs',
    venue: 'ICML',
    year: 2020,
    place: 'Algorithms 1 and 2',
    url: 'https://arxiv.org/abs/1901.08164',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: 'metric',
  maxStaleness: '0: gradients are of the latest weights of a module',
  evaluates: 'the whole model, of which ranks gather a few layers at a time, without the auxiliary classifiers',
  bytesPerStep: 'activations forward at the boundaries of the module',
  faultOutcome: 2,
  workloads: ['mlp/waveform', 'lenet-5/mnist', 'mlp/mnist', 'resnet-20/cifar10', 'transformer-lm/shakespeare'],
  claims: [
    {
      text: 'modules train in parallel, potentially with linear speed-up, and learn as well as by backpropagation',
      source: 'abstract',
      async measure(bench) {
        const { times, lost, accuracy } = await besideSolo(bench, [2, 3, 4])
        return {
          baseline: 'solo',
          measured: `${times.map((each) => each.toFixed(2)).join(', ')} times as fast on 2, 3, 4 ranks; ${accuracy}`,
          expected: 'at least 1.6, 2.2, 2.5 times; accuracy at most .02 lower',
          holds: [1.6, 2.2, 2.5].every((least, i) => times[i] >= least) && lost <= 0.02,
        }
      },
    },
    {
      text: 'with a replay buffer modules learn asynchronously, with possibly large delays between them',
      source: 'abstract; Algorithm 2',
      async measure({ run }) {
        const faults = [{ rank: 1, kind: 'slow', afterOperations: 0, factor: 3 }] as const
        const slowed = { workload: 'lenet-5/mnist', rows: 8000, workers: 3, fabric: 'virtual', faults } as const
        const waiting = await run({ ...slowed, epochs: 2 })
        const replaying = await run({ ...slowed, epochs: 8, systemOptions: { buffer: 30, uses: 4 } })
        const [time, accuracy] = [replaying.summary.trainSeconds / waiting.summary.trainSeconds, finalScore(replaying)]
        return {
          baseline: 'modules that wait, of which one takes three times as long',
          measured: `accuracy ${accuracy.toFixed(3)} after ${time.toFixed(2)} of the time in which they reach ${finalScore(waiting).toFixed(3)}`,
          expected: 'at least as accurate, in less time',
          holds: time < 1 && accuracy >= finalScore(waiting),
        }
      },
    },
    {
      text: 'delayed gradients learn better than greedy modules: 5.90 against 6.77 % errors of ResNet-56 on CIFAR-10 with two modules',
      source: 'Zhuang et al. 2021, tables of CIFAR-10',
      async measure({ run }) {
        const learned = { workload: 'lenet-5/mnist', rows: 8000, epochs: 2 }
        const scores = async (system: string) => [
          finalScore(await run({ ...learned, system, workers: 2 })),
          finalScore(await run({ ...learned, system, workers: 3 })),
        ]
        const [greedy, delayed] = [await scores('dgl'), await scores('fdg')]
        const shown = (each: readonly number[]) => each.map((score) => score.toFixed(3)).join(' and ')
        return {
          baseline: 'fdg',
          measured: `test accuracy ${shown(greedy)} against ${shown(delayed)} on 2 and 3 ranks`,
          expected: 'that of fdg is at least as high',
          holds: delayed.every((score, i) => score >= greedy[i]),
        }
      },
    },
  ],
  deviations: [
    'Modules are balanced without their auxiliary classifiers.',
    'An auxiliary classifier reads means over the quarters of an image and has one hidden layer, without batch norm.',
    'The pipeline is emptied for every evaluation.',
  ],
  tuning:
    'Use fewer workers where more modules learn worse than one. Lower hiddenUnits where the last rank waits for the others; set buffer to 30 where ranks differ in speed, and train for more epochs. More uses keep fast modules busy, on what is older.',
  options: {
    hiddenUnits: option.integer({ default: 128, min: 0, doc: 'width of the hidden layer of each auxiliary classifier; 0 for none' }),
    buffer: option.integer({
      default: 0,
      min: 0,
      max: 10_000,
      doc: 'batches of the module before that a module keeps, to learn from instead of waiting for the next one (DGL-A); 0: it waits',
    }),
    uses: option.integer({
      default: 1,
      min: 1,
      doc: 'with a buffer: how often a module learns from a batch at most, while nothing new comes',
    }),
  },
  build(context, { hiddenUnits, buffer, uses }) {
    const K = context.worldSize
    const { ownParameters, ...modules } = greedyStagesOf(context, K, hiddenUnits)
    return streamingProgram(context, { evaluates: 'replica', pieces: modules.pieces, ownParameters }, (steps) =>
      buffer > 0
        ? withReplays(modules, K, steps, { entries: buffer, uses })
        : oneForwardOneBackward(modules, K, steps, { inFlight: () => 1 }),
    )
  },
})
