import { blockRange } from '../../base/block-range.ts'
import { rowsThatAre } from '../../data/rows/unlabelled.ts'
import { DataError, DivergedError } from '../../base/errors.ts'
import type { Strength } from './parts/distort-image.ts'
import { DistortedBatches, type DistortedMemory, layOutDistorted, type Sample } from './parts/distorted-batches.ts'
import { hideLabels, labelsPerClass } from './parts/hide-labels.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { learningRateAt } from '../../nn/schedule.ts'
import { word } from '../../base/rng.ts'
import { goOn, learned } from '../../engine/roles/learned.ts'
import { learningIn, LocalTraining, ownLearning } from '../../engine/roles/local-training.ts'
import { trainedLength, trainedPart } from '../../engine/roles/network.ts'
import type { Judged, Site, State, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { fewLabelsSystem } from './parts/few-labels-system.ts'

interface Memory extends DistortedMemory {
  /** The moving average of the trained parameters. */
  readonly average: F32
}

const id = 'ssl-fixmatch'
/** The random stream that draws the rows of a batch. */
const batchStream = 6120
/** The number of evaluations in a run. */
const evaluations = 10
/** The name of the moving average in a checkpoint. The colon keeps it apart from the names of parameters. */
const averageName = 'average:'

/**
 * Use this system to train an image classifier if only a few images have a label.
 *
 *   each step:  B labelled images x with labels y, and μ·B images u of any kind       divided among the workers
 *               q ← softmax(f(weak(u)))                                               without gradient
 *               ℓ ← Σ CE(f(weak(x)), y) / B + λ·Σ [max q ≥ τ]·CE(f(strong(u)), argmax q) / (μ·B)
 *               all-reduce ∇ℓ, update w, and update the moving average of w
 *
 * B is `globalBatchSize`. The trained model is the moving average.
 */
export const fixmatch = defineRoleSystem({
  ...fewLabelsSystem,
  id,
  title: 'FixMatch',
  module: import.meta.url,
  learns: 'network',
  summary: 'A confident prediction for a slightly shifted image becomes the label of a strongly distorted copy.',
  reference: {
    authors: 'Sohn, Berthelot, Li, Zhang, Carlini, Cubuk, Kurakin, Zhang, Raffel',
    title: 'FixMatch: Simplifying Semi-Supervised Learning with Consistency and Confidence',
    venue: 'NeurIPS',
    year: 2020,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/2001.07685',
  },
  rung: 'metric',
  evaluates: 'the moving average of the parameters',
  bytesPerStep: '2·n·(p−1)/p',
  defaultNetwork: 'images',
  workloads: ['cnn/mnist-few'],
  networks: 'image classifiers without batch normalisation',
  options: {
    threshold: option.number({ default: 0.95, min: 0, doc: 'τ, the probability from which a prediction becomes a label' }),
    ratio: option.integer({ default: 4, min: 1, doc: 'μ, number of unlabelled images per labelled image in a step' }),
    weight: option.number({ default: 1, min: 0, doc: 'λ, weight of the loss of the unlabelled images; 0: use only labelled images' }),
    labelled: option.choice(['weak', 'strong'], { default: 'weak', doc: 'the distortion of the labelled images' }),
    flip: option.boolean({ default: false, doc: 'also mirror half of the images; this suits photographs, but not digits or text' }),
    decay: option.number({ default: 0.99, min: 0, max: 1, doc: 'decay of the moving average of the parameters, per step' }),
    labelsPerClass,
  },
  deviations: [
    'The strong distortion is a random affine map and an erased square. The paper uses RandAugment, which also changes colours.',
    'Images below the threshold skip the backward pass, and the others run in micro-batches. So batch normalisation is not supported.',
    'The defaults suit short runs: μ is 4 instead of 7, and the decay is 0.99 instead of 0.999, with a warm-up.',
  ],
  tuning: 'Train longer as long as the score improves. If the score falls, wrong labels reinforce themselves, so raise `threshold`.',
  metric: { name: 'loss', better: 'lower' },
  epochsPerStep: ({ ratio }, rows, input) => (ratio * learningIn(input).batchSize) / rows,
  layOut(shape, allocate): Memory {
    const memory = layOutDistorted(id, ownLearning(shape), allocate)
    return { ...memory, average: allocate('float32', trainedLength(memory.layout), 'moving average') }
  },
  roles: {
    *site(site) {
      const { options, memory, kernels, seed, maxSteps } = site
      const { threshold: τ, ratio: μ, weight: λ } = options
      const { batchSize: B, optimizer, schedule } = learningIn(site.input)
      const labels = hideLabels(site.data.targets, site.classes, options.labelsPerClass, seed)
      const labelled = rowsThatAre('labelled', labels)
      if (labelled.length === 0) throw new DataError(`${id}: no image has a label — expected a few labelled images of each class`)
      const learning = ownLearning(site)
      const training = new LocalTraining(site, memory, learning)
      const { network } = training
      const batches = new DistortedBatches(site, network, learning, options.flip)
      const { gradients, average } = memory
      const w = trainedPart(memory)
      goOn(network, site.resumed)
      average.set(site.resumed?.[averageName].values.subarray(0, w.length) ?? w)
      const saved = (): State => ({ ...learned(network), [averageName]: { shape: [average.length], values: average } })

      const x = ownSamples(site, 0, B, options.labelled, 1 / B)
      const u = ownSamples(site, B, λ === 0 ? 0 : μ * B, 'strong', 0)
      const both = [...x, ...u]
      for (let step = site.firstStep; step < maxSteps; step++) {
        for (const sample of x) {
          sample.row = labelled[word(seed, batchStream, step, sample.place) % labelled.length]
          sample.label = labels[sample.row]
        }
        for (const sample of u) sample.row = word(seed, batchStream, step, sample.place) % site.rows
        yield* batches.guess(u, step)
        for (const sample of u) sample.weight = sample.certainty >= τ ? λ / (μ * B) : 0
        const loss = yield* site.sumOf(yield* batches.differentiate(both, step))
        if (!Number.isFinite(loss))
          throw new DivergedError(
            `${id}: the training diverged in step ${step + 1} — expected a finite loss, got ${loss} (lower the learning rate)`,
          )
        yield* site.sum(gradients)
        network.update(optimizer, learningRateAt(schedule, optimizer.learningRate, step, maxSteps), learning)
        const decay = Math.min(options.decay, (1 + step) / (10 + step))
        kernels.scale(decay, average)
        kernels.axpy(1 - decay, w, average)
        const isDue = (step + 1) % Math.ceil(maxSteps / evaluations) === 0 || step + 1 === maxSteps
        if (!(yield* site.step(loss, saved, isDue ? yield* scoreAverage(site, training, memory) : 'later'))) break
      }
      w.set(average)
      return { state: network.state }
    },
  },
})

/** This worker's part of `count` positions in the global batch, beginning at `first`. */
function ownSamples({ worldSize, rank }: Site, first: number, count: number, strength: Strength, weight: number): Sample[] {
  const { start, end } = blockRange(count, worldSize, rank)
  return Array.from({ length: end - start }, (_, i) => ({ place: first + start + i, row: 0, strength, label: 0, weight, certainty: 0 }))
}

/** Evaluates the moving average on all workers. `total` is free between steps, so it keeps the parameters meanwhile. */
function* scoreAverage(site: Site, training: LocalTraining, memory: Memory): Task<Judged | undefined> {
  const { average, total } = memory
  const parameters = trainedPart(memory)
  total.set(parameters)
  parameters.set(average)
  const judged = yield* training.score(site)
  parameters.set(total)
  return judged
}
