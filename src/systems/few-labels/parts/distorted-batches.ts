import { ConfigError } from '../../../base/errors.ts'
import { GraphBuilder } from '../../../nn/graph/builder.ts'
import { elementsPerSample, outputNamed } from '../../../nn/graph/graph.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F32 } from '../../../base/memory/dtype.ts'
import { inputType } from '../../../nn/model.ts'
import { inferenceGraph, trainingGraph } from '../../../nn/training-graph.ts'
import { u } from '../../../base/rng.ts'
import type { Bound } from '../../../nn/runtime/executable.ts'
import { hasLibrary } from '../../../nn/runtime/onednn/library.ts'
import { fillMasks } from '../../../engine/buffers/masks.ts'
import { type Learning, type LearningMemory, layOutLearning } from '../../../engine/roles/local-training.ts'
import { type Network, trainedLength } from '../../../engine/roles/network.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { ImageDistortion, type ImageShape, numDraws, type Strength } from './distort-image.ts'

/** One image of a step. Its distortion depends only on the step and `place`, its position in the global batch. */
export interface Sample {
  place: number
  row: number
  strength: Strength
  label: number
  /** The factor of its loss. Samples with 0 are skipped. */
  weight: number
  /** The probability of `label`, after {@link DistortedBatches.guess}. */
  certainty: number
}

/** The arrays of {@link DistortedBatches}. */
export interface DistortedMemory extends LearningMemory {
  /** The sum of the gradients of several micro-batches. */
  readonly total: F32
}

const distortionStreams = { weak: 6110, strong: 6111 } as const

/** The shape of the images, from the dataset or else from the model. @throws {ConfigError} if the task is not to classify images */
function imageShapeOf(who: string, { model, loss, rowShape = [] }: Learning): ImageShape {
  if (loss !== 'cross-entropy') throw new ConfigError(`${who}: learns only classes — expected the loss cross-entropy, got ${loss}`)
  const input = inputType(Object.values(model.inputs)[0])
  const shape = [rowShape, input.shape].find(({ length }) => length === 2 || length === 3)
  if (shape && input.dtype === 'float32') return (shape.length === 2 ? [1, ...shape] : shape) as unknown as ImageShape
  throw new ConfigError(
    `${who}: the rows are not images — expected rows of shape [channels, height, width], got [${rowShape.join(', ')}] (for a table, use SelfTrainingClassifier or LabelSpreading)`,
  )
}

/** Allocates the arrays for micro-batches of `learning.batchSize` images. @throws {ConfigError} if the model or the rows do not suit */
export function layOutDistorted(who: string, learning: Learning, allocate: Allocate): DistortedMemory {
  imageShapeOf(who, learning)
  const memory = layOutLearning(learning, allocate)
  return { ...memory, total: allocate('float32', trainedLength(memory.layout), 'sum of gradients') }
}

/** Runs a network on any number of distorted images, in micro-batches. */
export class DistortedBatches {
  readonly #site: Site<DistortedMemory>
  readonly #network: Network
  readonly #learning: Learning
  readonly #distortion: ImageDistortion
  readonly #draws = new Float64Array(numDraws)
  readonly #loss = new Float32Array(1)
  readonly #scores: F32
  /** Whether the model itself ends with a softmax. */
  readonly #hasSoftmax: boolean
  /** The backends are not timed, because a choice that varies between runs would change the rounding. */
  readonly #backend = hasLibrary() ? 'onednn' : 'onnxruntime'
  #forward: Bound | undefined
  #backward: Bound | undefined

  constructor(site: Site<DistortedMemory>, network: Network, learning: Learning, flip: boolean) {
    const { model, batchSize } = learning
    const output = outputNamed(model.graph, 'output')
    this.#site = site
    this.#network = network
    this.#learning = learning
    this.#distortion = new ImageDistortion(imageShapeOf(model.name, learning), flip, site.data.shift)
    this.#scores = new Float32Array(batchSize * elementsPerSample(output.shape))
    this.#hasSoftmax = GraphBuilder.from(model.graph).node(output.value)?.op === 'softmax'
  }

  /** Sets `label` and `certainty` of each sample to the prediction for its weakly distorted image. */
  *guess(samples: readonly Sample[], step: number): Task {
    const { batchSize, model } = this.#learning
    const scores = this.#scores
    const classes = scores.length / batchSize
    this.#forward ??= yield* this.#network.bind(inferenceGraph(model), batchSize, { ...this.#input, output: scores }, this.#backend)
    for (let first = 0; first < samples.length; first += batchSize) {
      const count = Math.min(batchSize, samples.length - first)
      for (let i = 0; i < count; i++) this.#load(samples[first + i], i, step, 'weak')
      yield this.#forward.run()
      for (let i = 0, at = 0; i < count; i++, at += classes) {
        let best = at
        for (let c = at + 1; c < at + classes; c++) if (scores[c] > scores[best]) best = c
        let sum = 0
        for (let c = at; c < at + classes; c++) sum += Math.exp(scores[c] - scores[best])
        samples[first + i].label = best - at
        samples[first + i].certainty = this.#hasSoftmax ? scores[best] : 1 / sum
      }
    }
  }

  /** Writes the gradient of Σ weight·cross-entropy to the network. @returns that sum */
  *differentiate(samples: readonly Sample[], step: number): Task<number> {
    const { memory, kernels, seed } = this.#site
    const { batch, masks, gradients, total } = memory
    const { batchSize } = this.#learning
    this.#backward ??= yield* this.#bindBackward()
    total.fill(0)
    let loss = 0
    for (let next = 0; next < samples.length;) {
      let count = 0
      for (; next < samples.length && count < batchSize; next++)
        if (samples[next].weight > 0) this.#load(samples[next], count++, step, samples[next].strength)
      if (count === 0) break
      batch.weight.fill(0, count)
      fillMasks(masks, kernels, seed, step, batch.rows)
      yield this.#backward.run()
      kernels.axpy(1, gradients, total)
      loss += this.#loss[0]
    }
    gradients.set(total)
    return loss
  }

  get #input(): Readonly<Record<string, F32>> {
    return { [Object.keys(this.#learning.model.inputs)[0]]: this.#site.memory.batch.features as F32 }
  }

  #bindBackward(): Task<Bound> {
    const { batch, masks } = this.#site.memory
    const { model, loss, batchSize } = this.#learning
    const named = Object.fromEntries(masks.map(({ name, values }) => [name, values]))
    const arrays = { ...this.#input, ...named, target: batch.target, weight: batch.weight, divisor: Float32Array.of(1), loss: this.#loss }
    return this.#network.bind(trainingGraph(model, loss), batchSize, arrays, this.#backend)
  }

  /** Puts a distorted image at position `i` of the micro-batch. */
  #load({ place, row, label, weight }: Sample, i: number, step: number, strength: Strength): void {
    const { data, memory, seed } = this.#site
    const { features, width, scale, shift } = data
    const { batch } = memory
    const images = batch.features as F32
    for (let j = 0, from = row * width, to = i * width; j < width; j++) images[to++] = features[from++] * scale + shift
    for (let j = 0; j < numDraws; j++) this.#draws[j] = 2 * u(seed, distortionStreams[strength], step, place * numDraws + j) - 1
    this.#distortion.apply(images, i, strength, this.#draws)
    batch.rows[i] = place
    batch.target[i] = label
    batch.weight[i] = weight
  }
}
