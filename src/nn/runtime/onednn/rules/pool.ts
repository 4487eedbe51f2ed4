/** Pooling and its gradients. */
import type { PoolAttributes } from '../../../graph/ops/attributes.ts'
import type { Recorder } from '../../partition/recorder.ts'
import type { Descriptor } from '../operations.ts'
import type { Primitive, Resources } from '../resources.ts'
import { type DnnRule, type EmitContext, inputsOf, isImage, type RememberedPool } from './rule.ts'

type Method = 'maximum' | 'mean'

/** The key of a forward pooling. `what` is the input shape for average pooling, and the input value for max pooling. */
function keyOf(method: Method, what: string, { kernel, stride, padding }: PoolAttributes): string {
  return JSON.stringify([method, what, kernel, stride, padding])
}

function operationOf(method: Method, { kernel, stride, padding }: PoolAttributes) {
  return { method, kernel, stride, padding, dilation: kernel.map(() => 0) }
}

function forward(resources: Resources, method: Method, src: Descriptor, dst: readonly number[], attrs: PoolAttributes, training: boolean) {
  return resources.primitive({ kind: 'pooling', training, src, dst: resources.any(dst), ...operationOf(method, attrs) })
}

/** Records the forward pooling, and returns what its gradient needs. @param result - The value to write, if it is needed */
function runForward(record: Recorder, primitive: Primitive, image: string, result?: string): RememberedPool {
  const descriptor = primitive.query('workspace')
  const workspace = descriptor === undefined ? undefined : record.temporary(descriptor)
  const [src, order] = [record.read(image, primitive.query('src') ?? 0n), primitive.query('dst') ?? 0n]
  record.run(primitive, { src, workspace, dst: result === undefined ? record.temporary(order) : record.write(result, order) })
  return { primitive, workspace }
}

function emitPool(context: EmitContext<'maxPool'> | EmitContext<'avgPool'>, method: Method): void {
  const { node, record, resources, pools, usedBy } = context
  const [image] = inputsOf(node)
  const training = method === 'mean' || usedBy(image, 'maxPoolGradient', 0)
  const primitive = forward(resources, method, record.orderOf(image), node.shape.map(Number), node.attrs, training)
  const remembered = runForward(record, primitive, image, node.id)
  const what = method === 'mean' ? record.shapeOf(image).join() : image
  pools.set(keyOf(method, what, node.attrs), remembered)
}

function emitGradient(
  { node, record, resources }: EmitContext<'maxPoolGradient'> | EmitContext<'avgPoolGradient'>,
  method: Method,
  upstream: string,
  { primitive: pool, workspace }: RememberedPool,
): void {
  const primitive = resources.primitive({
    kind: 'pooling-gradient',
    src: pool.query('src') ?? 0n,
    dst: pool.query('dst') ?? 0n,
    hint: pool.operation,
    ...operationOf(method, node.attrs),
  })
  record.run(primitive, {
    diffDst: record.read(upstream, primitive.query('diffDst') ?? 0n),
    workspace,
    diffSrc: record.write(node.id, primitive.query('diffSrc') ?? 0n),
  })
}

const supports = (_: unknown, shapes: readonly (readonly number[])[]): boolean => shapes.every(isImage)

/** Inputs: image. */
export const maxPool: DnnRule<'maxPool'> = { supports, emit: (context) => emitPool(context, 'maximum') }

/** Inputs: image. */
export const avgPool: DnnRule<'avgPool'> = { supports, emit: (context) => emitPool(context, 'mean') }

/** Inputs: image, dL/dy. If the forward pooling is not in this graph, it runs again to find the positions of the maxima. */
export const maxPoolGradient: DnnRule<'maxPoolGradient'> = {
  supports,
  emit(context) {
    const { node, record, resources, pools } = context
    const [image, upstream] = inputsOf(node)
    const pool = pools.getOrInsertComputed(keyOf('maximum', image, node.attrs), () =>
      runForward(record, forward(resources, 'maximum', record.orderOf(image), record.shapeOf(upstream), node.attrs, true), image),
    )
    emitGradient(context, 'maximum', upstream, pool)
  },
}

/** Inputs: dL/dy. */
export const avgPoolGradient: DnnRule<'avgPoolGradient'> = {
  supports,
  emit(context) {
    const { node, record, resources, pools } = context
    const [upstream] = inputsOf(node)
    const shape = node.shape.map(Number)
    const known = pools.get(keyOf('mean', shape.join(), node.attrs))?.primitive
    const primitive = known ?? forward(resources, 'mean', resources.imageOrder(shape), record.shapeOf(upstream), node.attrs, true)
    emitGradient(context, 'mean', upstream, { primitive, workspace: undefined })
  },
}
