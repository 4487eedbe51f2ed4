/**
 * The layers for masks and boxes, on our own body or on a pretrained ResNet. They add coarse features to ever finer ones.
 * @see Lin et al., Feature pyramid networks for object detection, CVPR 2017
 */
import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Labels } from '../../data/media/targets/target-kind.ts'
import { withoutLoss } from '../forms.ts'
import { GraphBuilder } from '../graph/builder.ts'
import { parameterPrefix } from '../graph/graph.ts'
import { prune } from '../graph/prune.ts'
import { add, conv2d, upsample } from '../layers/index.ts'
import { inputType, Model } from '../model.ts'
import type { ConvUnit } from './conv-unit.ts'
import { init } from '../parameter.ts'
import type { Weighted } from '../replace-head.ts'
import { stateOfKept } from '../state-dict.ts'
import { type Tensor, Trace } from '../trace.ts'

/** The channels at 1/2, 1/4, 1/8 and 1/16 of the size of the image. */
const widths = [16, 32, 48, 48]
/** Few cells have an object, so their logits begin near this value. */
const rareLogit = -3

/** A mask has 1/2 of the size of the image, and the grid of boxes 1/8. @param levels - The features at 1/2 to 1/32 of that size */
export function pixelHead(levels: readonly Tensor[], { kind, classes }: Labels, convNorm: ConvUnit): Tensor {
  const unit = (x: Tensor, width: number, kernel: 1 | 3, name: string): Tensor =>
    convNorm(x, width, kernel, { name: `head.${name}`, padding: kernel >> 1 })
  let h = levels[4]!
  for (const level of kind === 'mask' ? [3, 2, 1, 0] : [3, 2]) {
    const width = widths[level]!
    const narrowed = (x: Tensor, name: string): Tensor => (x.shape[1] === width ? x : unit(x, width, 1, `${name}${level}`))
    const raised = upsample(narrowed(h, 'coarse'), 2, { name: `head.raise${level}` })
    h = unit(add(raised, narrowed(levels[level]!, 'fine'), { name: `head.join${level}` }), width, 3, `mix${level}`)
  }
  if (kind === 'mask') return conv2d(h, classes.length, 1, { name: 'head.out' })
  const last = { name: 'head.out', init: init.normal(0.01) }
  const values = [...classes.map(() => rareLogit), 0, 0, 1, 1]
  const start = h.builder.add('constant', [], { values, shape: [values.length, 1, 1], dtype: 'float32' }, 'head.start')
  return add(conv2d(unit(h, widths[2]!, 3, 'boxes'), values.length, 1, last), start, { name: 'head.start' })
}

/** Replaces the head of a convolutional classifier. The new parameters have no values yet. @throws {ConfigError} for another network */
export function withPixelHead({ model, values }: Weighted, labels: Labels, unit: ConvUnit): Weighted {
  const graph = withoutLoss(model.graph)
  const [, height = 0, width = 0] = inputType(Object.values(model.inputs)[0]!).shape
  const headAt = graph.nodes.findIndex(({ layer }) => layer?.startsWith('head.'))
  const ofBody = headAt < 0 ? graph.nodes : graph.nodes.slice(0, headAt)
  const levels = [2, 4, 8, 16, 32].map((stride) => {
    const found = ofBody.findLast(({ shape }) => shape.length === 4 && shape[2] === height / stride && shape[3] === width / stride)
    if (found) return { name: `level${stride}`, value: found.id, shape: found.shape, dtype: found.dtype }
    const fix = 'use a ResNet, with an image size that is a multiple of 32'
    throw new ConfigError(faultText(`run: ${model.name} cannot get a head for pixels`, `features at 1/${stride} of the image`, 'none', fix))
  })
  const body = prune({ ...graph, outputs: levels })
  const kept = model.parameters.filter(({ name }) => body.inputs.some((input) => input.name === parameterPrefix + name))
  const builder = GraphBuilder.from(body)
  const trace = new Trace(builder)
  const features = levels.map(({ value }) => builder.value(value))
  builder.output('output', pixelHead(features, labels, unit))
  return {
    model: new Model({
      ...model.toJSON(),
      ...stateOfKept(model, kept),
      graph: builder.build(),
      parameters: [...kept, ...trace.parameters],
    }),
    values: Object.fromEntries(kept.map(({ name }) => [name, values[name]!])),
  }
}
