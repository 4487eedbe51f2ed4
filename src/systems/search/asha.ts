import { DataError } from '../../base/errors.ts'
import { mlp } from '../../nn/models/mlp.ts'
import { optim } from '../../nn/optim.ts'
import { rng } from '../../base/rng.ts'
import { type Learning, type LearningMemory, layOutLearning, LocalTraining } from '../../engine/roles/local-training.ts'
import type { Snapshot } from '../../engine/roles/network.ts'
import { Pool, runTasks } from '../../engine/roles/pool.ts'
import type { RoleShape, Site, State, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { withSearcher } from './parts/define-search.ts'

/** A task for a worker: one configuration on one rung. It must be plain data. */
interface Trial {
  readonly id: number
  readonly rung: number
  /** Epochs to train, in addition to those of the lower rungs. */
  readonly epochs: number
  readonly learningRate: number
  readonly momentum: number
  readonly weightDecay: number
  /** The parameters and the optimiser state at the end of the previous rung. */
  readonly from?: Snapshot
}

/** The result of a trial. */
interface Scored {
  readonly loss: number
  readonly reached: Snapshot
}

/** Every fourth row is held out to score the trials. */
const heldOut = 4
/** The assumed speed of a worker on `virtual`. It only advances the simulated clock. */
const virtualRowsPerSecond = 1e5

const sgd = optim.sgd({ learningRate: 0.1, momentum: 0.9 })
function learningOf({ width, classes, options }: RoleShape<{ hidden: number; batch: number }>): Learning {
  if (classes === 0) throw new DataError('automl-asha: the target cannot be learned — expected one class per row, got values or no target')
  return {
    model: mlp([width, options.hidden, classes]),
    loss: 'cross-entropy',
    metric: 'accuracy',
    optimizer: sgd,
    batchSize: options.batch,
  }
}

/**
 * Use this system to search many hyperparameter configurations in parallel, and to stop the bad ones early.
 *
 *   get_job:  for k = K−1 … 0:  candidates ← top ⌊|rung k| / η⌋ of rung k that are not promoted
 *                               if there are any: return the best, rung k+1           promotion
 *             return a random configuration, rung 0                                   growth of the lowest rung
 *   a free worker calls get_job(), continues that trial up to r·η^k epochs, and reports its loss on held-out rows
 */
export const asha = defineRoleSystem({
  ...withSearcher,
  id: 'automl-asha',
  title: 'Asynchronous successive halving',
  module: import.meta.url,
  summary:
    'Searches the learning rate, momentum and weight decay of an MLP. Many trials train for a few epochs, and the best continue. Workers never wait for each other.',
  reference: {
    authors: 'Li, Jamieson, Rostamizadeh, Gonina, Ben-tzur, Hardt, Recht, Talwalkar',
    title: 'A System for Massively Parallel Hyperparameter Tuning',
    venue: 'MLSys',
    year: 2020,
    place: 'Algorithm 2',
    url: 'https://arxiv.org/abs/1810.05934',
  },
  repeats: 'not with several workers, because trials finish in any order',
  maxStaleness: 'decisions use only the trials that have finished',
  evaluates: 'the best loss so far, on a held-out quarter of the rows',
  bytesPerStep: '2n (parameters and momentum) for each finished trial, and as much for each promotion',
  recovery: { state: 'journal' },
  workloads: ['tune/waveform'],
  options: {
    eta: option.integer({ default: 3, min: 2, doc: 'η, one of every η trials is promoted' }),
    rungs: option.integer({ default: 4, min: 1, doc: 'K, number of rungs, which train for r, rη, rη², … epochs' }),
    epochs: option.integer({ default: 1, min: 1, doc: 'r, epochs of the lowest rung' }),
    trials: option.integer({ default: 81, min: 1, doc: 'number of random configurations' }),
    hidden: option.integer({ default: 32, min: 1, doc: 'width of the hidden layer' }),
    batch: option.integer({ default: 32, min: 1, doc: 'batch size' }),
  },
  deviations: [
    'The search ends when all configurations have started and no trial can be promoted. In the paper, it ends at a time limit.',
    'A trial that fails three times counts as the worst of its rung.',
  ],
  tuning:
    'Raise `trials` as long as the best loss falls. Raise `epochs` if the best trials of the lowest rung are seldom the best on higher rungs.',
  metric: { name: 'validation loss', better: 'lower' },
  layOut: (shape, allocate): LearningMemory => layOutLearning(learningOf(shape), allocate),
  roles: {
    *searcher(site) {
      const { eta, rungs: K, epochs: r, trials } = site.options
      const rungs = Array.from({ length: K }, (): { trial: Trial; loss: number; promoted: boolean }[] => [])
      let [drawn, back] = [0, 0]
      let best: (Scored & { trial: Trial }) | undefined

      /** Algorithm 2, get_job. */
      function getJob(): Trial | undefined {
        for (let k = K - 2; k >= 0; k--) {
          const rung = rungs[k]
          const candidates = [...rung].sort((a, b) => a.loss - b.loss).slice(0, Math.floor(rung.length / eta))
          const found = candidates.find(({ promoted }) => !promoted)
          if (found === undefined) continue
          found.promoted = true
          return { ...found.trial, rung: k + 1, epochs: r * (eta ** (k + 1) - eta ** k) }
        }
        return drawn < trials ? { id: drawn, rung: 0, epochs: r, ...configuration(site.seed, drawn++) } : undefined
      }
      function record(trial: Trial, loss: number, reached?: Snapshot): void {
        rungs[trial.rung]?.push({ trial: { ...trial, ...(reached && { from: reached }) }, loss, promoted: reached === undefined })
        if (reached && (best === undefined || loss < best.loss)) best = { trial, loss, reached }
        site.report(++back, best?.loss ?? loss)
      }

      const pool = new Pool<Trial, Scored>(site, { retries: 2, run: trialsOn(site) })
      yield* pool.run({
        next: () => (pool.started < site.maxSteps ? getJob() : undefined),
        done: (trial, { loss, reached }) => record(trial, loss, reached),
        failed: (trial) => record(trial, Number.POSITIVE_INFINITY),
      })
      yield* pool.close()
      return best && { state: stateOf(best.trial, best) }
    },

    *worker(site) {
      yield* runTasks(site, trialsOn(site))
    },
  },
})

/** The hyperparameters of trial `id`. They do not depend on the worker that runs it. */
function configuration(seed: number, id: number): Pick<Trial, 'learningRate' | 'momentum' | 'weightDecay'> {
  const random = rng(seed, 5000 + id)
  const between = (low: number, high: number): number => 10 ** (low + (high - low) * random.uniform())
  return { learningRate: between(-4, 0.5), momentum: 1 - between(-2, 0), weightDecay: between(-6, -1) }
}

/** Returns the function that runs trials on this worker. */
function trialsOn(site: Site<LearningMemory, RoleShape<{ hidden: number; batch: number }>['options']>) {
  const training = new LocalTraining(site, site.memory, learningOf(site))
  const { network } = training
  const start = network.snapshot()
  const rows = Int32Array.from({ length: site.rows }, (_, row) => row)
  const learned = rows.filter((row) => row % heldOut > 0)
  const judged = rows.filter((row) => row % heldOut === 0)
  return function* ({ id, rung, epochs, from = start, ...numbers }: Trial): Task<Scored> {
    network.restore(from)
    const order = rng(site.seed, 1e6 + 100 * id + rung)
    yield* training.learn(learned, { epochs, learningRate: numbers.learningRate, optimizer: optim.sgd(numbers), rng: order })
    site.advance((epochs * learned.length) / virtualRowsPerSecond)
    const { loss } = yield* training.judge(site.data, judged)
    return { loss: Number.isNaN(loss) ? Number.POSITIVE_INFINITY : loss, reached: network.snapshot() }
  }
}

/** The result: the id and the loss of the best trial, its hyperparameters and its trained parameters. */
function stateOf({ id, learningRate, momentum, weightDecay }: Trial, { loss, reached }: Scored): State {
  const [parameters = new Float32Array(0)] = reached.arrays
  return {
    best: { shape: [2], values: Float64Array.of(id, loss) },
    configuration: { shape: [3], values: Float64Array.of(learningRate, momentum, weightDecay) },
    parameters: { shape: [parameters.length], values: parameters },
  }
}
