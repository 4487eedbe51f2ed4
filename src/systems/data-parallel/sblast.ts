import { ConfigError } from '../../base/errors.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { optim } from '../../nn/optim.ts'
import { type LbfgsSpec, slotsOf } from '../../nn/optimizer-spec.ts'
import { unitsOf } from '../../engine/rows/batch-source.ts'
import { lbfgsAccepted, lbfgsHasMoved, lbfgsUpdate } from '../../engine/parameters/lbfgs.ts'
import { type Learning, learningIn, type LearningMemory, layOutLearning, LocalTraining } from '../../engine/roles/local-training.ts'
import { networkLayout } from '../../engine/roles/network.ts'
import { Portions } from './parts/portions.ts'
import { type PortionWork, workOnPortions } from './parts/work-on-portions.ts'
import type { Judged, RoleShape, Site, State, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'

type Shape = RoleShape<{ readonly portions: number }>

/**
 * Use this system to train a small network with L-BFGS on workers that differ in speed or may fail.
 *
 * The only batch contains all rows. It is split into many more portions than there are workers.
 *
 *   coordinator:  g ← Σ of the gradients of all portions at w             replicas take one portion at a time
 *                 w ← L-BFGS: the next point along d = −H·g; once a point is accepted, the first of a new direction
 *   replica:      for each portion:  sum ← sum + ∇ℓ(w; portion);  send the sum on request
 *
 * A step is one evaluation of the batch. Near its end, unfinished portions are assigned a second time, and the first result counts.
 */
export const sblast = defineRoleSystem({
  id: 'sblast',
  title: 'Sandblaster L-BFGS',
  family: 'data-parallel',
  module: import.meta.url,
  learns: 'network',
  summary: 'Full-batch L-BFGS. A coordinator assigns small groups of rows, so slow workers hardly delay a step.',
  reference: {
    authors: 'Dean et al.',
    title: 'Large Scale Distributed Deep Networks',
    venue: 'NeurIPS',
    year: 2012,
    place: 'Section 4.2, algorithm 1.2',
    url: 'https://papers.nips.cc/paper/4687-large-scale-distributed-deep-networks',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  repeats: 'no, the last bits may differ, because timing decides which worker sums which portions',
  maxStaleness: '0',
  evaluates: 'the last point that the line search accepted, on the coordinator',
  bytesPerStep:
    'about 3n per replica (a float64 sum, and shards of the point); with up to three replicas, 4n to the coordinator and n back',
  defaultNetwork: 'plain',
  leastEpochs: 30,
  faultOutcome: 3,
  workloads: ['mlp/waveform', 'mlp/mnist', 'lenet-5/mnist'],
  options: {
    portions: option.integer({
      default: 64,
      min: 1,
      doc: 'number of portions of the batch; should be much larger than the number of workers',
    }),
  },
  deviations: [
    'The coordinator stores the parameters and the history, and does the vector algebra. The paper shards these, too. Here a lost replica holds no needed state, and the others only repeat the step.',
    'With at least four replicas, the fast ones are also the servers: each passes on one shard of the parameters, and sums one shard of the gradients. If a server suddenly becomes slow, the current step waits for it.',
    'The coordinator scores each accepted point on the test rows while the replicas wait.',
    'Replicas send their sums on request: servers after their last portion of a batch, and the others also before it.',
  ],
  tuning:
    'An epoch is only one step, so a workload gets at least 30 epochs by default. With 10, 30 and 100, `mlp/waveform` reached 81.7, 85.2 and 84.9 % on seed 100; larger networks need more. Raise `portions` if workers differ much in speed. Lower it if a portion takes less than a few milliseconds. If you pass the optimiser `lbfgs`, its settings are used. Other optimisers are ignored.',
  metric: { name: 'loss', better: 'lower' },
  mayLose: true,
  outboxBytes: 2 ** 23,
  layOut: (shape: Shape, allocate): LearningMemory => layOutLearning(learningOf(shape), allocate),
  /** The vectors of the coordinator: w, g and the L-BFGS history. */
  layOutShared(shape: Shape, allocate): F64 {
    const { length } = networkLayout(learningIn(shape.input).model)
    return allocate('float64', (2 + slotsOf(ruleOf(shape)).length) * length, 'search')
  },
  roleOf: (rank) => (rank === 0 ? 'coordinator' : 'replica'),
  hasCompanion: () => true,
  rows: 'all',
  roles: {
    *coordinator(site) {
      const { training, work, portions: count } = replicaOn(site)
      const { network } = training
      const { kernels } = site.shared
      const search = site.shared.memory as F64
      const rule = ruleOf(site)
      const { length } = work.point
      const vector = (_: unknown, i: number): F64 => search.subarray(i * length, (i + 1) * length)
      const [w, g, ...slots] = Array.from({ length: search.length / length }, vector) as [F64, F64, ...F64[]]
      if (site.resumed) search.set(site.resumed['search:vectors']?.values as F64)
      else w.set(work.point)
      const saved = (): State => ({ 'search:vectors': { shape: [search.length], values: search } })
      const portions = new Portions(site, count, work)
      let judged: Judged | undefined
      for (let step = site.firstStep + 1; step <= site.maxSteps; step++) {
        work.point.set(w)
        const loss = yield* portions.sum(g)
        lbfgsUpdate(kernels, rule, w, g, slots, loss)
        if (judged === undefined || lbfgsHasMoved(slots)) {
          work.point.set(lbfgsAccepted(slots))
          judged = yield* training.score()
        }
        site.report(step, loss, judged)
        if (!(yield* site.save(saved))) break
      }
      yield* portions.close()
      work.point.set(lbfgsAccepted(slots))
      return { state: network.state }
    },

    *replica(site) {
      const { work } = replicaOn(site)
      yield* workOnPortions(site, work)
    },
  },
})

/** The user's L-BFGS settings, or the defaults if the user chose another optimiser. */
function ruleOf({ input }: Shape): LbfgsSpec {
  const { optimizer } = learningIn(input)
  return optimizer.kind === 'lbfgs' ? optimizer : optim.lbfgs()
}

/**
 * Training options that compute only the gradient of one portion.
 * @throws {ConfigError} for clipping and dropout, because a line search needs exact gradients of a fixed function
 */
function learningOf({ options, input, rows }: Shape): Learning {
  const learning = learningIn(input)
  const { model, gradClipNorm, gradClipValue } = learning
  const refuse = (expected: string, got: string): ConfigError =>
    new ConfigError(`sblast: a line search compares losses of one function — expected ${expected}, got ${got}`)
  if (gradClipNorm !== undefined || gradClipValue !== undefined) throw refuse('unclipped gradients', 'gradient clipping')
  if (model.graph.nodes.some(({ op }) => op === 'dropout')) throw refuse('a model without dropout', model.name)
  return { ...learning, optimizer: optim.sgd({ learningRate: 0 }), batchSize: Math.ceil(rows / options.portions) }
}

/** Computes the gradients of portions on this worker. */
function replicaOn(site: Site<LearningMemory, Shape['options']>) {
  const { data, rows: numRows, memory } = site
  const learning = learningOf(site)
  const training = new LocalTraining(site, memory, learning)
  const rows = Int32Array.from({ length: numRows }, (_, row) => row)
  const units = unitsOf(data, rows, numRows)
  const { length } = memory.layout
  const work: PortionWork = {
    point: memory.parameters.subarray(0, length),
    result: memory.gradients.subarray(0, length),
    *compute(portion): Task<number> {
      const own = rows.subarray(portion * learning.batchSize, (portion + 1) * learning.batchSize)
      const loss = yield* training.gradient(own, units)
      site.advance(own.length * site.secondsPerRow)
      return loss
    },
  }
  return { training, work, portions: Math.ceil(numRows / learning.batchSize) }
}
