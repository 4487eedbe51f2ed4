/** The default networks for recordings, images and clips. Each has a body for its input, and layers named `head.…` for its target. */
import type { InputName } from '../../data/media/collection.ts'
import type { Labels } from '../../data/media/targets/target-kind.ts'
import { add, concat, conv2d, dense, dropout, max, mean, reshape, transpose } from '../layers/index.ts'
import { model, type Model } from '../model.ts'
import { convNorm, convNorm3d } from '../models/conv-norm.ts'
import type { Tensor } from '../trace.ts'
import { pixelHead } from './pixel-head.ts'

/** Each body returns its features at one or more resolutions, with the coarsest last. */
const bodies: Readonly<Record<InputName, (x: Tensor) => Tensor[]>> = {
  /** The bands become channels, so the result is `[batch, channels, 1, frames / 3]`. Each step hears about 1.9 s. */
  audio(frames) {
    const width = 64
    const first = convNorm(frames, 16, [3, 5], { stride: [2, 3], padding: [1, 2] })
    const second = convNorm(first, 32, 3, { stride: [2, 1], padding: 1 })
    let h = convNorm(second, width, [Number(second.shape[2]), 1])
    for (const spacing of [1, 2, 4, 8]) h = add(h, convNorm(h, width, [1, 5], { dilation: [1, spacing], padding: [0, 2 * spacing] }))
    return [dropout(h, 0.1)]
  },
  image(pixels) {
    const levels: Tensor[] = []
    for (const [level, width] of [16, 32, 48, 64, 96].entries()) {
      const half = convNorm(levels.at(-1) ?? pixels, width, 3, { stride: 2, padding: 1 })
      levels.push(level < 2 ? half : add(half, convNorm(half, width, 3, { padding: 1 })))
    }
    return levels
  },
  video: (clip) => [
    [16, 32, 48, 64].reduce(
      (h, width, level) => convNorm3d(h, width, 3, `block${level}`, { stride: [level === 0 ? 1 : 2, 2, 2], padding: 1 }),
      clip,
    ),
  ],
}

function head(levels: readonly Tensor[], labels: Labels): Tensor {
  const features = levels.at(-1)!
  const { kind, classes } = labels
  if (kind === 'mask' || kind === 'boxes') return pixelHead(levels, labels)
  if (kind === 'text') {
    const letters = conv2d(features, classes.length + 1, 1, { name: 'head.letters' })
    return transpose(reshape(letters, [classes.length + 1, Number(letters.shape[3])]), [0, 2, 1])
  }
  const places = [...features.shape.keys()].slice(2)
  return dense(concat([mean(features, places), max(features, places)], 1), Math.max(1, classes.length), { name: 'head' })
}

/** @param shape - The shape of one decoded file */
export function mediaNetwork(name: string, input: InputName, shape: readonly number[], labels: Labels): Model {
  return model(name, { [input]: shape }, (inputs) => head(bodies[input](inputs[input]!), labels))
}
