/** Bindings for oneDNN 2, in which the caller allocates descriptors and `…_init` functions fill them. */
import { koffi } from '../../../base/memory/koffi.ts'
import type { Binding, Declare } from './library.ts'
import { created } from '../created.ts'
import { implementationNames, packing, wantsPacking } from './implementation.ts'
import { anyLayout, dataTypes, declareAll, dims, poolOf, poolParameters, type Signatures, windowOf, windowParameters } from './dims.ts'
import { algorithms, gradientAlgorithms, propagation, propagationOf, withScaleAndShift } from './operations.ts'
import type { Activation, NormFlags, Operation, Pointer } from './operations.ts'

/** Upper bounds for the sizes of descriptors in version 2. In 2.6, they need 696 and at most 15,344 bytes. */
const memoryDescriptorBytes = 1024
const operationBytes = 32_768

const activations: Readonly<Record<Activation, number>> = {
  relu: 31,
  tanh: 47,
  sigmoid: 175,
  linear: 127,
  gelu: 48,
  geluTanh: 207,
  silu: 223,
}

function normFlags({ globalStatistics, scale, shift, relu }: NormFlags): number {
  return (globalStatistics ? 1 : 0) | (scale ? 8 : 0) | (shift ? 16 : 0) | (relu ? 4 : 0)
}

/** @param engine - The engine that the primitives run on */
export function bindVersion2(declare: Declare, engine: Pointer): Binding {
  const byTag = declare('int dnnl_memory_desc_init_by_tag(void *out, int rank, void *dims, int type, int tag)')
  const byStrides = declare('int dnnl_memory_desc_init_by_strides(void *out, int rank, void *dims, int type, void *strides)')
  const create = declare('int dnnl_primitive_desc_create(void *out, void *operation, void *attr, void *engine, void *hint)')
  const append = declare('int dnnl_post_ops_append_eltwise(void *postOps, float scale, int algorithm, float alpha, float beta)')
  const appendSum = declare('int dnnl_post_ops_append_sum(void *postOps, float scale)')
  const within = declare('int dnnl_memory_desc_init_submemory(void *out, void *parent, void *dims, void *offsets)')
  const iterate = declare('int dnnl_primitive_desc_iterator_create(void *out, void *operation, void *attr, void *engine, void *hint)')
  const next = declare('int32_t dnnl_primitive_desc_iterator_next(void *iterator)')
  const fetch = declare('void *dnnl_primitive_desc_iterator_fetch(void *iterator)')
  const destroyIterator = declare('int dnnl_primitive_desc_iterator_destroy(void *iterator)')
  const destroy = declare('int dnnl_primitive_desc_destroy(void *descriptor)')
  const nameOf = implementationNames(declare)
  const init = declareAll(declare, signatures, (name, parameters) => `int dnnl_${name}_desc_init(void *out, ${parameters})`)
  // One buffer is enough, because calls are sequential and the library copies it.
  const scratch = new Uint8Array(operationBytes)
  return {
    asksForShift: true,
    describe(shape, strides, type) {
      return structure((out) => {
        if (strides === undefined) byTag(out, shape.length, dims(shape), dataTypes[type], anyLayout)
        else byStrides(out, shape.length, dims(shape), dataTypes[type], dims(strides))
      })
    },
    part: (whole, shape, offsets) => structure((out) => within(out, whole, dims(shape), dims(offsets))),
    operation(operation, attributes) {
      init[operation.kind](scratch, ...argumentsOf(operation))
      if (wantsPacking(operation)) {
        const iterator = created((out) => iterate(out, scratch, attributes, engine, null))
        try {
          do {
            const descriptor = fetch(iterator) as Pointer
            if (nameOf(descriptor).includes(packing)) return descriptor
            destroy(descriptor)
          } while (next(iterator) === 0)
        } finally {
          destroyIterator(iterator)
        }
      }
      const described = (): Pointer =>
        created((out) => create(out, scratch, attributes, engine, 'hint' in operation ? operation.hint : null))
      try {
        return described()
      } catch (error) {
        // Winograd kernels exist only for AVX-512, and only for some shapes.
        if (!('winograd' in operation && operation.winograd)) throw error
        init[operation.kind](scratch, ...argumentsOf({ ...operation, winograd: false }))
        return described()
      }
    },
    appendActivation: (postOps, activation, alpha) => void append(postOps, 1, activations[activation], alpha, 0),
    appendSum: (postOps) => void appendSum(postOps, 1),
  }
}

/** Allocates a descriptor. The returned object keeps it from being garbage-collected. */
function structure(init: (out: Uint8Array) => void): ReturnType<Binding['describe']> {
  let kept: Uint8Array | undefined = new Uint8Array(memoryDescriptorBytes)
  init(kept)
  return {
    pointer: koffi.address(kept) as Pointer,
    free() {
      if (kept !== undefined) kept = undefined
    },
  }
}

const signatures: Signatures = {
  convolution: ['dilated_convolution_forward', `int prop, int alg, void *src, void *weights, void *bias, void *dst, ${windowParameters}`],
  'convolution-data': ['dilated_convolution_backward_data', `int alg, void *src, void *weights, void *dst, ${windowParameters}`],
  'convolution-weights': [
    'dilated_convolution_backward_weights',
    `int alg, void *src, void *weights, void *bias, void *dst, ${windowParameters}`,
  ],
  pooling: ['pooling_v2_forward', `int prop, int alg, void *src, void *dst, ${poolParameters}`],
  'pooling-gradient': ['pooling_v2_backward', `int alg, void *src, void *dst, ${poolParameters}`],
  eltwise: ['eltwise_forward', 'int prop, int alg, void *data, float alpha, float beta'],
  'eltwise-gradient': ['eltwise_backward', 'int alg, void *diff, void *data, float alpha, float beta'],
  binary: ['binary', 'int alg, void *left, void *right, void *dst'],
  matmul: ['matmul', 'void *src, void *weights, void *bias, void *dst'],
  softmax: ['softmax_v2_forward', 'int prop, int alg, void *src, void *dst, int dim'],
  'softmax-gradient': ['softmax_v2_backward', 'int alg, void *diffSrc, void *diffDst, void *dst, int dim'],
  'layer-norm': ['layer_normalization_forward', 'int prop, void *data, void *statistics, float epsilon, uint32_t flags'],
  'layer-norm-gradient': [
    'layer_normalization_backward',
    'int prop, void *diff, void *data, void *statistics, float epsilon, uint32_t flags',
  ],
  normalisation: ['batch_normalization_forward', 'int prop, void *data, float epsilon, uint32_t flags'],
  'normalisation-gradient': ['batch_normalization_backward', 'int prop, void *diff, void *data, float epsilon, uint32_t flags'],
}

/** The values for the parameters in {@link signatures}. */
function argumentsOf(op: Operation): unknown[] {
  switch (op.kind) {
    case 'convolution':
      return [propagationOf(op), algorithms.convolution, op.src, op.weights, op.bias, op.dst, ...windowOf(op)]
    case 'convolution-data':
      return [op.winograd ? algorithms.winograd : algorithms.convolution, op.src, op.weights, op.dst, ...windowOf(op)]
    case 'convolution-weights':
      return [op.winograd ? algorithms.winograd : algorithms.convolution, op.src, op.weights, op.bias, op.dst, ...windowOf(op)]
    case 'pooling':
      return [propagationOf(op), algorithms[op.method], op.src, op.dst, ...poolOf(op)]
    case 'pooling-gradient':
      return [algorithms[op.method], op.src, op.dst, ...poolOf(op)]
    case 'eltwise':
      return [propagation.training, activations[op.activation], op.data, op.alpha, op.beta]
    case 'eltwise-gradient':
      return [gradientAlgorithms[op.activation] ?? activations[op.activation], op.data, op.data, op.alpha, 0]
    case 'binary':
      return [algorithms[op.operator], op.data, op.right, op.data]
    case 'matmul':
      return [op.src, op.weights, op.bias, op.dst]
    case 'softmax':
      return [propagation.training, algorithms.softmax, op.data, op.data, op.dim]
    case 'softmax-gradient':
      return [algorithms.softmax, op.data, op.data, op.data, op.dim]
    case 'layer-norm':
      return [propagation.training, op.data, op.statistics, op.epsilon, normFlags(withScaleAndShift)]
    case 'layer-norm-gradient':
      return [propagation.backward, op.data, op.data, op.statistics, op.epsilon, normFlags(withScaleAndShift)]
    case 'normalisation':
      return [propagationOf(op), op.data, op.epsilon, normFlags(op.flags)]
    case 'normalisation-gradient':
      return [propagation.backward, op.data, op.data, op.epsilon, normFlags(op.flags)]
  }
}
