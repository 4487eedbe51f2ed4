/** The default networks for recordings, images and clips. Each has a body for its input, and layers named `head.…` for its target. */
import type { InputName } from '../../data/media/collection.ts'
import type { Labels } from '../../data/media/targets/target-kind.ts'
import { add, concat, conv2d, dense, dropout, max, mean, reshape, transpose } from '../layers/index.ts'
import { model, type Model } from '../model.ts'
import type { ConvUnit } from './conv-unit.ts'
import type { Tensor } from '../trace.ts'
import { pixelHead } from './pixel-head.ts'

/** Each body returns its features at one or more resolutions, with the coarsest last. */
const bodies: Readonly<Record<InputName, (x: Tensor, unit: ConvUnit) => Tensor[]>> = {
  /** The bands become channels, so the result is `[batch, channels, 1, frames / 3]`. Each step hears about 1.9 s. */
  audio(frames, unit) {
    const width = 64
    const first = unit(frames, 16, [3, 5], { stride: [2, 3], padding: [1, 2] })
    const second = unit(first, 32, 3, { stride: [2, 1], padding: 1 })
    let h = unit(second, width, [Number(second.shape[2]), 1])
    for (const spacing of [1, 2, 4, 8]) h = add(h, unit(h, width, [1, 5], { dilation: [1, spacing], padding: [0, 2 * spacing] }))
    return [dropout(h, 0.1)]
  },
  image(pixels, unit) {
    const levels: Tensor[] = []
    for (const [level, width] of [16, 32, 48, 64, 96].entries()) {
      const half = unit(levels.at(-1) ?? pixels, width, 3, { stride: 2, padding: 1 })
      levels.push(level < 2 ? half : add(half, unit(half, width, 3, { padding: 1 })))
    }
    return levels
  },
  video: (clip, unit) => [
    [16, 32, 48, 64].reduce((h, width, level) => unit(h, width, 3, { stride: [level === 0 ? 1 : 2, 2, 2], padding: 1 }), clip),
  ],
}

/** Without this lead of the blank, a network may learn to repeat its last letter through the silence, until it has forgotten which one. */
const blankLogit = 3

function head(levels: readonly Tensor[], labels: Labels, unit: ConvUnit): Tensor {
  const features = levels.at(-1)!
  const { kind, classes } = labels
  if (kind === 'mask' || kind === 'boxes') return pixelHead(levels, labels, unit)
  if (kind === 'text') {
    const letters = conv2d(features, classes.length + 1, 1, { name: 'head.letters' })
    const values = [blankLogit, ...classes.map(() => 0)]
    const start = letters.builder.add('constant', [], { values, shape: [values.length], dtype: 'float32' }, 'head.start')
    return add(transpose(reshape(letters, [values.length, Number(letters.shape[3])]), [0, 2, 1]), start)
  }
  const places = [...features.shape.keys()].slice(2)
  return dense(concat([mean(features, places), max(features, places)], 1), Math.max(1, classes.length), { name: 'head' })
}

/** @param shape - The shape of one decoded file */
export function mediaNetwork(name: string, input: InputName, shape: readonly number[], labels: Labels, unit: ConvUnit): Model {
  return model(name, { [input]: shape }, (inputs) => head(bodies[input](inputs[input]!, unit), labels, unit))
}
