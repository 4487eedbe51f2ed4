/** The oneDNN operations that tutti uses, as plain records. `v2.ts` and `v3.ts` translate them to calls of the C interface. */

/** Address of a native object. */
export type Pointer = bigint

/** Address of a memory descriptor, which holds a shape, a dtype and a layout. */
export type Descriptor = Pointer

/** A window, with one number per spatial dimension. In oneDNN, `dilation` counts the gaps between filter elements, so 0 means none. */
export interface Window {
  readonly stride: readonly number[]
  readonly dilation: readonly number[]
  readonly padding: readonly number[]
}

/** Element-wise functions. The gradients of `gelu`, `geluTanh` and `silu` read the function's input; all others read its output. */
export type Activation = 'relu' | 'tanh' | 'sigmoid' | 'linear' | 'gelu' | 'geluTanh' | 'silu'

/** Flags of a normalisation. */
export interface NormFlags {
  /** Mean and variance are inputs, not computed. */
  readonly globalStatistics: boolean
  readonly scale: boolean
  readonly shift: boolean
  /** A ReLU follows. Its mask goes into the workspace, from which the gradient reads it. */
  readonly relu?: boolean
}

/** Uses γ and β, and computes the statistics from the input. */
export const withScaleAndShift: NormFlags = { globalStatistics: false, scale: true, shift: true }

interface Convolved extends Window {
  readonly src: Descriptor
  readonly weights: Descriptor
  readonly dst: Descriptor
  /** For a gradient: prefers Winograd's algorithm. Only oneDNN 2 has it for x86. */
  readonly winograd?: boolean
}

/** A pooling, or its gradient. */
export interface Pooled extends Window {
  readonly kernel: readonly number[]
  readonly method: 'maximum' | 'mean'
  readonly src: Descriptor
  readonly dst: Descriptor
}

/** An operation whose input and result have the same descriptor, as have their gradients. */
interface Alike {
  readonly data: Descriptor
}

interface Activated extends Alike {
  readonly activation: Activation
  readonly alpha: number
}

interface RowNormalised extends Alike {
  /** The descriptor of the mean and the variance, which have one value per row. */
  readonly statistics: Descriptor
  readonly epsilon: number
}

interface Normalised extends Alike {
  readonly epsilon: number
  readonly flags: NormFlags
}

/** One operation. Backward operations take the descriptor of the forward operation (`hint`). */
export type Operation =
  | (Convolved & { readonly kind: 'convolution'; readonly bias: Descriptor | null; readonly training: boolean })
  | (Convolved & { readonly kind: 'convolution-data'; readonly hint: Pointer })
  | (Convolved & { readonly kind: 'convolution-weights'; readonly bias: Descriptor | null; readonly hint: Pointer })
  | (Pooled & { readonly kind: 'pooling'; readonly training: boolean })
  | (Pooled & { readonly kind: 'pooling-gradient'; readonly hint: Pointer })
  | (Activated & { readonly kind: 'eltwise'; readonly beta: number })
  | (Activated & { readonly kind: 'eltwise-gradient'; readonly hint: Pointer })
  | (Alike & { readonly kind: 'binary'; readonly operator: 'add' | 'mul' | 'sub' | 'div'; readonly right: Descriptor })
  | (Alike & { readonly kind: 'softmax'; readonly dim: number })
  | (Alike & { readonly kind: 'softmax-gradient'; readonly dim: number; readonly hint: Pointer })
  | (RowNormalised & { readonly kind: 'layer-norm' })
  | (RowNormalised & { readonly kind: 'layer-norm-gradient'; readonly hint: Pointer })
  | (Normalised & { readonly kind: 'normalisation'; readonly training: boolean })
  | (Normalised & { readonly kind: 'normalisation-gradient'; readonly hint: Pointer })
  | {
      readonly kind: 'matmul'
      /** Whether to pack the operands block by block instead of copying them first. */
      readonly packs: boolean
      readonly src: Descriptor
      readonly weights: Descriptor
      readonly bias: Descriptor | null
      readonly dst: Descriptor
    }

/** Propagation kinds, which have the same numbers in both versions. */
export const propagation = { training: 64, inference: 96, backward: 128 } as const

/** The propagation kind of a forward operation. */
export const propagationOf = (op: { readonly training: boolean }): number => (op.training ? propagation.training : propagation.inference)

/** Algorithms with the same number in both versions. */
export const algorithms = {
  convolution: 1,
  winograd: 2,
  maximum: 511,
  mean: 767,
  add: 131_056,
  mul: 131_057,
  div: 131_060,
  sub: 131_061,
  softmax: 196_608,
} as const

/**
 * The backward algorithms that read an activation's output, which have the same numbers in both versions. Other activations use the number
 * of their forward algorithm.
 */
export const gradientAlgorithms: Readonly<Partial<Record<Activation, number>>> = { relu: 256, tanh: 257, sigmoid: 260 }

/** The memory descriptors that can be queried from a primitive descriptor. */
export const queries = {
  src: 129,
  diffSrc: 130,
  weights: 131,
  diffWeights: 132,
  dst: 133,
  diffDst: 134,
  workspace: 135,
  scratchpad: 136,
} as const

/** The argument ids of primitives. */
export const args = {
  src: 1,
  src1: 2,
  dst: 17,
  weights: 33,
  bias: 41,
  mean: 49,
  variance: 50,
  scale: 51,
  shift: 52,
  workspace: 64,
  scratchpad: 80,
  diffSrc: 129,
  diffDst: 145,
  diffWeights: 161,
  diffBias: 169,
  diffScale: 255,
  diffShift: 256,
} as const

/** Name of an argument. */
export type ArgumentName = keyof typeof args
