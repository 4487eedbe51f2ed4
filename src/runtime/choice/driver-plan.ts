/**
 * The backend choice for a graph, as plain data. It is measured once, cached, sent to the other workers and passed to `compile`. The same
 * choice gives bit-identical results on machines of the same type.
 */
export interface DriverPlan {
  readonly driver: 'onnxruntime' | 'onednn'
  /** With oneDNN, the formulations of the measured matrix products, by {@link productKey}. For other products, their size decides. */
  readonly products?: Products
}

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
  const { driver, products } = (value ?? {}) as { readonly driver?: unknown; readonly products?: unknown }
  if (driver !== 'onnxruntime' && driver !== 'onednn') return false
  if (products === undefined) return true
  if (typeof products !== 'object' || products === null) return false
  return Object.values(products).every((name) => formulations.some((formulation) => formulation === name))
}
