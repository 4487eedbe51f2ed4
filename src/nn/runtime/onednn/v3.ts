/** Bindings for oneDNN 3, in which descriptors are opaque objects that the library creates. */
import type { Binding, Declare } from './library.ts'
import { created } from '../created.ts'
import { implementationNames, packing, wantsPacking } from './implementation.ts'
import { anyLayout, dataTypes, declareAll, dims, poolOf, poolParameters, type Signatures, windowOf, windowParameters } from './dims.ts'
import { algorithms, gradientAlgorithms, propagation, propagationOf, withScaleAndShift } from './operations.ts'
import type { Activation, NormFlags, Operation, Pointer } from './operations.ts'

const activations: Readonly<Record<Activation, number>> = { relu: 32, tanh: 33, sigmoid: 41, linear: 38, gelu: 49, geluTanh: 43, silu: 44 }

function normFlags({ globalStatistics, scale, shift, relu }: NormFlags): number {
  return (globalStatistics ? 1 : 0) | (scale ? 2 : 0) | (shift ? 4 : 0) | (relu ? 8 : 0)
}

/** @param engine - The engine that the primitives run on */
export function bindVersion3(declare: Declare, engine: Pointer): Binding {
  const byTag = declare('int dnnl_memory_desc_create_with_tag(void *out, int rank, void *dims, int type, int tag)')
  const byStrides = declare('int dnnl_memory_desc_create_with_strides(void *out, int rank, void *dims, int type, void *strides)')
  const destroy = declare('int dnnl_memory_desc_destroy(void *descriptor)')
  const within = declare('int dnnl_memory_desc_create_submemory(void *out, void *parent, void *dims, void *offsets)')
  const append = declare('int dnnl_post_ops_append_eltwise(void *postOps, int algorithm, float alpha, float beta)')
  const appendSum = declare('int dnnl_post_ops_append_sum(void *postOps, float scale, int32_t zeroPoint, int type)')
  const next = declare('int32_t dnnl_primitive_desc_next_impl(void *descriptor)')
  const destroyOperation = declare('int dnnl_primitive_desc_destroy(void *descriptor)')
  const nameOf = implementationNames(declare)
  const make = declareAll(declare, signatures, declarationOf)
  const object = (create: (out: BigUint64Array) => void): ReturnType<Binding['describe']> => {
    const pointer = created(create)
    return { pointer, free: () => void destroy(pointer) }
  }
  return {
    asksForShift: false,
    describe(shape, strides, type) {
      return object((out) => {
        if (strides === undefined) byTag(out, shape.length, dims(shape), dataTypes[type], anyLayout)
        else byStrides(out, shape.length, dims(shape), dataTypes[type], dims(strides))
      })
    },
    part: (whole, shape, offsets) => object((out) => within(out, whole, dims(shape), dims(offsets))),
    operation(operation, attributes) {
      const offer = (): Pointer => created((out) => make[operation.kind](out, engine, ...argumentsOf(operation), attributes))
      const descriptor = offer()
      if (!wantsPacking(operation)) return descriptor
      do {
        if (nameOf(descriptor).includes(packing)) return descriptor
      } while (next(descriptor) === 0)
      destroyOperation(descriptor)
      return offer()
    },
    appendActivation: (postOps, activation, alpha) => void append(postOps, activations[activation], alpha, 0),
    appendSum: (postOps) => void appendSum(postOps, 1, 0, 0),
  }
}

const declarationOf = (name: string, parameters: string): string =>
  `int dnnl_${name}_primitive_desc_create(void *out, void *engine, ${parameters}, void *attr)`

const signatures: Signatures = {
  convolution: ['convolution_forward', `int prop, int alg, void *src, void *weights, void *bias, void *dst, ${windowParameters}`],
  'convolution-data': ['convolution_backward_data', `int alg, void *src, void *weights, void *dst, ${windowParameters}, void *hint`],
  'convolution-weights': [
    'convolution_backward_weights',
    `int alg, void *src, void *weights, void *bias, void *dst, ${windowParameters}, void *hint`,
  ],
  pooling: ['pooling_forward', `int prop, int alg, void *src, void *dst, ${poolParameters}`],
  'pooling-gradient': ['pooling_backward', `int alg, void *src, void *dst, ${poolParameters}, void *hint`],
  eltwise: ['eltwise_forward', 'int prop, int alg, void *src, void *dst, float alpha, float beta'],
  'eltwise-gradient': ['eltwise_backward', 'int alg, void *diffSrc, void *diffDst, void *data, float alpha, float beta, void *hint'],
  binary: ['binary', 'int alg, void *left, void *right, void *dst'],
  matmul: ['matmul', 'void *src, void *weights, void *bias, void *dst'],
  softmax: ['softmax_forward', 'int prop, int alg, void *src, void *dst, int dim'],
  'softmax-gradient': ['softmax_backward', 'int alg, void *diffSrc, void *diffDst, void *dst, int dim, void *hint'],
  'layer-norm': ['layer_normalization_forward', 'int prop, void *src, void *dst, void *statistics, float epsilon, uint32_t flags'],
  'layer-norm-gradient': [
    'layer_normalization_backward',
    'int prop, void *diffSrc, void *diffDst, void *src, void *statistics, float epsilon, uint32_t flags, void *hint',
  ],
  normalisation: ['batch_normalization_forward', 'int prop, void *src, void *dst, float epsilon, uint32_t flags'],
  'normalisation-gradient': [
    'batch_normalization_backward',
    'int prop, void *diffSrc, void *diffDst, void *src, float epsilon, uint32_t flags, void *hint',
  ],
}

/** The values for the parameters in {@link signatures}. */
function argumentsOf(op: Operation): unknown[] {
  switch (op.kind) {
    case 'convolution':
      return [propagationOf(op), algorithms.convolution, op.src, op.weights, op.bias, op.dst, ...windowOf(op)]
    case 'convolution-data':
      return [algorithms.convolution, op.src, op.weights, op.dst, ...windowOf(op), op.hint]
    case 'convolution-weights':
      return [algorithms.convolution, op.src, op.weights, op.bias, op.dst, ...windowOf(op), op.hint]
    case 'pooling':
      return [propagationOf(op), algorithms[op.method], op.src, op.dst, ...poolOf(op)]
    case 'pooling-gradient':
      return [algorithms[op.method], op.src, op.dst, ...poolOf(op), op.hint]
    case 'eltwise':
      return [propagation.training, activations[op.activation], op.data, op.data, op.alpha, op.beta]
    case 'eltwise-gradient':
      return [gradientAlgorithms[op.activation] ?? activations[op.activation], op.data, op.data, op.data, op.alpha, 0, op.hint]
    case 'binary':
      return [algorithms[op.operator], op.data, op.right, op.data]
    case 'matmul':
      return [op.src, op.weights, op.bias, op.dst]
    case 'softmax':
      return [propagation.training, algorithms.softmax, op.data, op.data, op.dim]
    case 'softmax-gradient':
      return [algorithms.softmax, op.data, op.data, op.data, op.dim, op.hint]
    case 'layer-norm':
      return [propagation.training, op.data, op.data, op.statistics, op.epsilon, normFlags(withScaleAndShift)]
    case 'layer-norm-gradient':
      return [propagation.backward, op.data, op.data, op.data, op.statistics, op.epsilon, normFlags(withScaleAndShift), op.hint]
    case 'normalisation':
      return [propagationOf(op), op.data, op.data, op.epsilon, normFlags(op.flags)]
    case 'normalisation-gradient':
      return [propagation.backward, op.data, op.data, op.data, op.epsilon, normFlags(op.flags), op.hint]
  }
}
