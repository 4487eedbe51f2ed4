import type { Kernels } from '../../base/kernels/kernels.ts'
import type { F32, I32 } from '../../base/memory/dtype.ts'
import { word } from '../../base/rng.ts'
import type { BatchBuffers } from '../buffers/buffers.ts'
import type { Allocate } from '../../base/memory/allocate.ts'
import { gridPlanes, numGridPlanes } from '../../data/media/targets/grid-planes.ts'
import { unlabelled } from '../../data/rows/unlabelled.ts'

/** Random changes to training images, as plain data. Test images are not changed. */
export interface AugmentationSpec {
  /** Mirrors an image horizontally with probability 0.5 (default: false). */
  readonly flip?: boolean
  /** Shifts each image by up to this many pixels along both axes, and fills the gap with a stored 0 (default: 0). */
  readonly shift?: number
  /** Multiplies the levels of each image by a factor between 1 / `light` and `light`, and tints it a little (default: 1). */
  readonly light?: number
  /** Moves the target with its image: a `mask` with one class per pixel, or the grid of `boxes` of a collection (default: none). */
  readonly target?: 'mask' | 'boxes'
}

/** The planes of a target, the value of an uncovered cell, and the plane whose sign changes in a mirror. */
const targetForms = {
  mask: { planes: 1, blank: unlabelled, signed: -1 },
  boxes: { planes: numGridPlanes, blank: 0, signed: gridPlanes.x },
} as const

/** The pixels along one side of a cell of the target. Undefined if its `length` values do not cover the image evenly. */
export function targetStride(
  target: keyof typeof targetForms,
  [, height = 0, width = 0]: readonly number[],
  length: number,
): number | undefined {
  const stride = Math.sqrt((targetForms[target].planes * height * width) / length)
  return Number.isInteger(stride) && height % stride === 0 && width % stride === 0 ? stride : undefined
}

/** The random stream for augmentation. */
const augmentationStream = 90
/** Each colour also changes by itself, by up to this power of `light`. */
const tintShare = 0.25

/** Augments the images of a batch. The changes depend only on the seed, the epoch and the row, not on the rank. */
export class Augmentation {
  readonly #spec: AugmentationSpec
  readonly #shape: readonly [number, number, number]
  readonly #seed: number
  /** For each image of the last batch: whether it is mirrored, and how far it moves down and right. */
  readonly moves: I32
  readonly #scratch: F32

  /** @param shape - The channels, height and width of an image. A clip also has frames, which all move alike @param rows - The batch size */
  constructor(spec: AugmentationSpec, shape: readonly number[], seed: number, rows: number, allocate: Allocate) {
    this.#spec = spec
    this.#shape = [shape.slice(0, -2).reduce((a, b) => a * b), shape.at(-2)!, shape.at(-1)!]
    this.#seed = seed
    this.moves = allocate('int32', 3 * rows, 'moves of images')
    this.#scratch = allocate('float32', this.#shape[1] * this.#shape[2], 'one plane of an image')
  }

  /** @param blank - The value of a stored 0 after normalisation @param withFeatures - False if a device moves the images */
  apply(kernels: Kernels, batch: BatchBuffers, epoch: number, blank: number, withFeatures = true): void {
    const { flip, target } = this.#spec
    // A target can only move by whole cells.
    const stride = target ? targetStride(target, this.#shape, batch.target.length / batch.rows.length)! : 1
    const shift = Math.floor((this.#spec.shift ?? 0) / stride)
    const places = 2 * shift + 1
    batch.rows.forEach((row, i) => {
      const drawn = (j: number): number => word(this.#seed, augmentationStream, row, 4 * epoch + j)
      this.moves[3 * i] = flip ? drawn(0) >>> 31 : 0
      this.moves[3 * i + 1] = stride * ((drawn(1) % places) - shift)
      this.moves[3 * i + 2] = stride * ((drawn(2) % places) - shift)
    })
    if (withFeatures) kernels.flipShift(batch.features as Float32Array, this.#shape, this.moves, blank, this.#scratch)
    if (target) this.#moveTargets(batch.target, target, stride)
    if (!this.suitsDevice) this.#changeLight(batch, epoch, blank)
  }

  /** A device can only move images. */
  get suitsDevice(): boolean {
    return this.#spec.light === undefined
  }

  #changeLight({ features, rows }: BatchBuffers, epoch: number, black: number): void {
    const [channels, height, width] = this.#shape
    for (const [i, row] of rows.entries()) {
      const bytes = word(this.#seed, augmentationStream, row, 4 * epoch + 3)
      const drawn = (byte: number): number => ((bytes >>> (8 * byte)) & 255) / 127.5 - 1
      for (let channel = 0; channel < channels; channel++) {
        const factor = this.#spec.light! ** (drawn(0) + (channels === 3 ? tintShare * drawn(1 + channel) : 0))
        const start = (i * channels + channel) * height * width
        for (let at = start; at < start + height * width; at++) features[at] = black + factor * (features[at]! - black)
      }
    }
  }

  #moveTargets(values: BatchBuffers['target'], target: keyof typeof targetForms, stride: number): void {
    const { planes, blank, signed } = targetForms[target]
    const height = this.#shape[1] / stride
    const width = this.#shape[2] / stride
    const before = this.#scratch
    for (let plane = 0, at = 0; at < values.length; plane++) {
      const move = 3 * Math.floor(plane / planes)
      const isMirrored = this.moves[move] === 1
      const down = this.moves[move + 1]! / stride
      const right = this.moves[move + 2]! / stride
      const sign = isMirrored && plane % planes === signed ? -1 : 1
      for (let cell = 0; cell < height * width; cell++) before[cell] = sign * values[at + cell]!
      for (let y = 0 - down; y < height - down; y++)
        for (let x = 0 - right; x < width - right; x++)
          values[at++] = y >= 0 && y < height && x >= 0 && x < width ? before[y * width + (isMirrored ? width - 1 - x : x)]! : blank
    }
  }
}
