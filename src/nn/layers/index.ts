/**
 * Layers are functions from tensors to tensors. They add nodes and parameters to the model that is being built.
 * @packageDocumentation
 */
export { gelu, leakyRelu, relu, relu6, sigmoid, silu, softmax, tanh } from './activations.ts'
export { add, max, mean, mul, scale, sub } from './arithmetic.ts'
export { concat, flatten, reshape, rows, slice, transpose } from './arrange.ts'
export { attend, type AttendOptions, type AttentionMasks, type AttentionOptions, isPadding, multiHeadAttention } from './attention.ts'
export { batchNorm, type BatchNormOptions } from './batch-norm.ts'
export { conv2d, type Conv2dOptions, conv3d, type Conv3dOptions } from './conv.ts'
export { convTranspose2d, type ConvTranspose2dOptions } from './conv-transpose.ts'
export { dense, type DenseOptions } from './dense.ts'
export { dropout } from './dropout.ts'
export { embedding, type EmbeddingOptions, positions } from './embedding.ts'
export { groupNorm, type GroupNormOptions, instanceNorm } from './group-norm.ts'
export { layerNorm, type LayerNormOptions } from './layer-norm.ts'
export { type Edges, type NeighbourOptions, neighbours } from './neighbours.ts'
export type { LayerOptions, Size, Size3, WeightedLayerOptions } from './options.ts'
export { avgPool, globalAvgPool, maxPool, type PoolOptions, upsample } from './pool.ts'
export { gru, lstm, type Recurrence, type RecurrentOptions } from './recurrent.ts'
export { carry, carryOut, parameter, type ParameterOptions, share } from './share.ts'
export { transformerBlock, type TransformerBlockOptions } from './transformer.ts'
