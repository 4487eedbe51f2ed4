/** Convolution and its two gradients. */
import type { ConvAttributes } from '../../../graph/ops/attributes.ts'
import type { CpuPrecision } from '../../choice/driver-plan.ts'
import type { Recorder } from '../../partition/recorder.ts'
import type { Activation, Window } from '../operations.ts'
import type { Primitive, Resources } from '../resources.ts'
import { type DnnRule, inputsOf, isImage } from './rule.ts'

/** The shapes of a convolution in oneDNN's format. */
interface Shapes {
  readonly image: readonly number[]
  /** Has a leading group dimension if there is more than one group. */
  readonly filter: readonly number[]
  readonly result: readonly number[]
}

function windowOf({ stride, padding, dilation }: ConvAttributes): Window {
  return { stride, padding, dilation: dilation.map((distance) => distance - 1) }
}

/** @param values - The image, the filter and the result, or their gradients */
function shapesOf(record: Recorder, values: readonly [string, string, string], { groups }: ConvAttributes): Shapes {
  const [image, filter, result] = values.map((value) => record.shapeOf(value)) as [number[], number[], number[]]
  return { image, filter: groups === 1 ? filter : [groups, filter[0]! / groups, ...filter.slice(1)], result }
}

/** With fewer channels, kernels for bfloat16 leave most of each vector empty. */
const fewestRounded = 16

/** The format in which a convolution and its gradients read their operands. */
function precisionOf(resources: Resources, { image, result }: Shapes, { groups }: ConvAttributes): CpuPrecision {
  return Math.min(image[1] as number, result[1] as number) / groups >= fewestRounded ? resources.precision : 'float32'
}

/**
 * Whether the gradients of a convolution use Winograd's algorithm, which needs a quarter of the products. Its rounding errors are larger,
 * so the forward pass never uses it. It pays off only for many channels and pixels, and it needs several copies of the images.
 * @see Lavin, Gray, Fast algorithms for convolutional neural networks, CVPR 2016
 */
function suitsWinograd({ image, filter }: Shapes, { stride, padding, dilation }: ConvAttributes): boolean {
  if (filter.slice(2).join() !== '3,3' || [...stride, ...padding, ...dilation].some((each) => each !== 1)) return false
  const [rows, channels, height, width] = image as readonly [number, number, number, number]
  const [filters, pixels] = [filter[0] as number, rows * height * width]
  const isLarge = Math.min(height, width) >= 7 && pixels >= 768 && Math.min(channels, filters) >= 64 && pixels * channels * filters >= 1e8
  return isLarge && pixels * Math.max(channels, filters) <= 2 ** 23
}

function forward(resources: Resources, shapes: Shapes, attrs: ConvAttributes, hasBias: boolean, activation?: Activation): Primitive {
  const { image, filter, result } = shapes
  const precision = precisionOf(resources, shapes, attrs)
  const bias = hasBias ? resources.plain([result[1] as number]) : null
  const layouts = { src: resources.any(image, precision), weights: resources.any(filter, precision), bias, dst: resources.any(result) }
  // Evaluation and forward-only segments also use the training kernel, so that the results are bit-identical.
  return resources.primitive({ kind: 'convolution', training: true, ...layouts, ...windowOf(attrs) }, { activation })
}

const supports = (_: unknown, shapes: readonly (readonly number[])[]): boolean => shapes.slice(0, 2).every(isImage)

/** Inputs: image, filter, bias. An activation that follows is applied by the same primitive. */
export const conv: DnnRule<'conv'> = {
  anchors: () => true,
  supports,
  emit({ node, record, resources, fusions }) {
    const [image, filter, bias] = node.inputs as [string, string, string?]
    const activation = fusions.activationOf.get(node.id)
    const shapes = shapesOf(record, [image, filter, node.id], node.attrs)
    const precision = precisionOf(resources, shapes, node.attrs)
    const primitive = forward(resources, shapes, node.attrs, bias !== undefined, activation?.op)
    record.run(primitive, {
      src: record.readAs(precision, image, primitive.query('src') ?? 0n),
      weights: record.readAs(precision, filter, primitive.query('weights') ?? 0n, shapes.filter),
      bias: bias === undefined ? undefined : record.readPlain(bias),
      dst: record.write(activation?.id ?? node.id, primitive.query('dst') ?? 0n),
    })
  },
}

/** Inputs: filter, dL/dy. */
export const convInputGradient: DnnRule<'convInputGradient'> = {
  anchors: () => true,
  supports,
  emit({ node, record, resources }) {
    const [filter, upstream] = inputsOf(node)
    const shapes = shapesOf(record, [node.id, filter, upstream], node.attrs)
    const precision = precisionOf(resources, shapes, node.attrs)
    const hint = forward(resources, shapes, node.attrs, false).operation
    const primitive = resources.primitive({
      kind: 'convolution-data',
      src: resources.any(shapes.image),
      weights: resources.any(shapes.filter, precision),
      dst: resources.any(shapes.result, precision),
      hint,
      winograd: precision === 'float32' && suitsWinograd(shapes, node.attrs),
      ...windowOf(node.attrs),
    })
    record.run(primitive, {
      diffDst: record.readAs(precision, upstream, primitive.query('diffDst') ?? 0n),
      weights: record.readAs(precision, filter, primitive.query('weights') ?? 0n, shapes.filter),
      diffSrc: record.write(node.id, primitive.query('diffSrc') ?? 0n),
    })
  },
}

/** Inputs: image, dL/dy. Also computes the gradient of the bias. */
export const convFilterGradient: DnnRule<'convFilterGradient'> = {
  anchors: () => true,
  supports,
  emit({ node, record, resources, fusions }) {
    const [image, upstream] = inputsOf(node)
    const [bias] = fusions.companionsOf.get(node.id) ?? []
    const shapes = shapesOf(record, [image, node.id, upstream], node.attrs)
    const precision = precisionOf(resources, shapes, node.attrs)
    const hint = forward(resources, shapes, node.attrs, bias !== undefined).operation
    const primitive = resources.primitive({
      kind: 'convolution-weights',
      src: resources.any(shapes.image, precision),
      weights: resources.any(shapes.filter),
      bias: bias === undefined ? null : resources.plain(record.shapeOf(bias)),
      dst: resources.any(shapes.result, precision),
      hint,
      winograd: precision === 'float32' && suitsWinograd(shapes, node.attrs),
      ...windowOf(node.attrs),
    })
    record.run(primitive, {
      src: record.readAs(precision, image, primitive.query('src') ?? 0n),
      diffDst: record.readAs(precision, upstream, primitive.query('diffDst') ?? 0n),
      diffWeights: record.write(node.id, primitive.query('diffWeights') ?? 0n, shapes.filter),
      diffBias: bias === undefined ? undefined : record.writePlain(bias),
    })
  },
}
