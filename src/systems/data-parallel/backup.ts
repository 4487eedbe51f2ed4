import { computeGradients, pushAndPull, trainingProgram } from '../../train/program/parts.ts'
import { defineSystem, option } from '../define.ts'

/**
 * Synchronous SGD with backup workers: of N + b gradients a step takes the first N, so nobody waits for the b slowest ranks.
 *
 *   worker:  w, t = pull();  push(g(w), t)               who was late goes on with the newest parameters
 *   server:  at step t, once N gradients with the mark t are there:  w = opt(w, mean of these N);  t = t + 1
 *            a gradient with an older mark is dropped
 */
export const backup = defineSystem({
  id: 'backup',
  title: 'Synchronous SGD with backup workers',
  family: 'data-parallel',
  summary: 'Every step takes the gradients that come first and drops those of the b slowest ranks; none is ever stale.',
  reference: {
    authors: 'Chen, Pan, Monga, Bengio, Jozefowicz',
    title: 'Revisiting Distributed Synchronous SGD',
    venue: 'ICLR workshop track',
    year: 2016,
    place: 'algorithms 3 and 4',
    url: 'https://arxiv.org/abs/1604.00981',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'statistical',
  maxStaleness: '0',
  evaluates: 'the replica, which all ranks share when they score it',
  bytesPerStep: '2n to and from the server',
  formulas: { bytesPerStep: ({ n }) => 2 * n, maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: [
    'One server holds all parameters, so that a step is of the same ranks for all of them; the paper’s servers each take their own first N.',
    'The global batch is shared out over all N + b ranks: a step learns from the rows of N of them, and the others are not seen again in that epoch.',
    'All ranks come together to score the model, and to end: there they do wait for the slowest.',
    'A lost rank ends the run, which goes on from its checkpoint; the paper’s server would go on with those that are left.',
  ],
  tuning:
    'Raise b when ranks wait for one that is slow (“wait” in the report); lower it when all are as fast: every spare gradient is work that is thrown away.',
  options: {
    spare: option.integer({ default: 1, min: 0, doc: 'b, gradients that a step does not wait for; at least one is always taken' }),
  },
  build: (context, { spare }) =>
    trainingProgram(
      context,
      { evaluates: 'replica', store: { shards: 1, admission: { kind: 'backup', spare } } },
      ...computeGradients(),
      ...pushAndPull(),
      { do: 'agree', by: 'tail' },
    ),
})
