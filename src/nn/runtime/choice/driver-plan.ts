/**
 * The backend choice for a graph, as plain data. It is made once, sent to the other workers and passed to `compile`. The same
 * choice gives bit-identical results on machines of the same type.
 */
export interface DriverPlan {
  /** `xla` runs on a GPU. */
  readonly driver: 'onnxruntime' | 'onednn' | 'xla'
  /** With oneDNN, the formulations of the measured matrix products, by {@link productKey}. For other products, `kernel-table.ts` decides. */
  readonly products?: Products
  /** With oneDNN and XLA, the format of the operands of large products and convolutions (default: `float32`). */
  readonly precision?: Precision
  /** With XLA, whether the backward pass computes the activations again (default: if they may not fit into the GPU). */
  readonly recompute?: boolean
}

/** The backends of the CPU. */
export type CpuDriver = Exclude<DriverPlan['driver'], 'xla'>

/**
 * Number formats. Operands are rounded to 11 significant bits with `tf32`, which only a GPU has, and to 8 with `bfloat16`. Their products
 * are still summed in float32. With `bfloat16`, a GPU also stores activations and frozen weights in that format.
 */
export const precisions = ['float32', 'tf32', 'bfloat16'] as const

/** Name of a number format. */
export type Precision = (typeof precisions)[number]

/** The number formats of the CPU. */
export type CpuPrecision = Exclude<Precision, 'tf32'>

/** Formulations by product key. */
export type Products = Readonly<Record<string, Formulation>>

/**
 * Ways to compute a matrix product. With `copied`, oneDNN first copies the whole operands into its preferred layout. With `packed`, it
 * packs them block by block. With `onnxruntime`, ONNX Runtime computes the product.
 */
export const formulations = ['copied', 'packed', 'onnxruntime'] as const

/** Name of a way to compute a product. */
export type Formulation = (typeof formulations)[number]

/**
 * Identifies a product by the shapes and transposes of its operands. A recurrent layer is identified by the shape of its weights only, so
 * that evaluation and training use the same formulation for any batch size.
 */
export function productKey({ op, attrs }: { readonly op: string; readonly attrs: object }, shapes: readonly (readonly number[])[]): string {
  const [a, b, bias] = shapes.map((shape) => shape.join('×'))
  if (!('transposeA' in attrs && 'transposeB' in attrs)) return `${op} ${b}`
  return `${op} ${a}${attrs.transposeA ? 'ᵀ' : ''} · ${b}${attrs.transposeB ? 'ᵀ' : ''}${bias === undefined ? '' : ' + bias'}`
}

/** Validates a backend choice that was read from a file or a message. */
export function isDriverPlan(value: unknown): value is DriverPlan {
  const { driver, products, precision = 'float32' } = (value ?? {}) as { readonly [K in keyof DriverPlan]?: unknown }
  if (!precisions.some((name) => name === precision)) return false
  if (driver !== 'onnxruntime' && driver !== 'onednn' && driver !== 'xla') return false
  if (products === undefined) return true
  if (typeof products !== 'object' || products === null) return false
  return Object.values(products).every((name) => formulations.some((formulation) => formulation === name))
}
