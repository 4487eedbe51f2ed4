/** Writes small ONNX files from a list of nodes. */
import onnxProto from 'onnx-proto'

const { onnx } = onnxProto

/** A node: operator, names of inputs and outputs, attributes, domain. */
type Attributes = Readonly<Record<string, number | string | readonly number[] | { readonly float: number } | { readonly int: number }>>
export type FileNode = readonly [
  op: string,
  inputs: readonly string[],
  outputs: readonly string[],
  attributes?: Attributes,
  domain?: string,
]

export interface File {
  readonly nodes: readonly FileNode[]
  readonly inputs?: Readonly<Record<string, readonly (number | string)[]>>
  readonly inputType?: number
  readonly weights?: Readonly<Record<string, readonly [shape: readonly number[], data: readonly number[]]>>
  readonly integers?: Readonly<Record<string, readonly number[]>>
  readonly opset?: number
  /** Default `y`. */
  readonly outputs?: readonly string[]
}

/** Bytes of a file whose output is `y`. */
export function file({
  nodes,
  inputs = { x: ['N', 4] },
  inputType = 1,
  weights = {},
  integers = {},
  opset = 17,
  outputs = ['y'],
}: File): Uint8Array {
  const kinds = onnx.AttributeProto.AttributeType
  return onnx.ModelProto.encode({
    irVersion: 8,
    opsetImport: [
      { domain: '', version: opset },
      { domain: 'ai.onnx.ml', version: 3 },
    ],
    graph: {
      name: 'small',
      node: nodes.map(([opType, input, output, attributes = {}, domain = '']) => ({
        opType,
        domain,
        input: [...input],
        output: [...output],
        attribute: Object.entries(attributes).map(([name, value]) => {
          if (typeof value === 'string') return { name, type: kinds.STRING, s: Buffer.from(value) }
          if (typeof value === 'number') return { name, type: kinds.INT, i: value }
          // These two are tensors with one element.
          if ('float' in value) return { name, type: kinds.TENSOR, t: { dims: [1], dataType: 1, floatData: [value.float] } }
          if ('int' in value) return { name, type: kinds.TENSOR, t: { dims: [1], dataType: 7, int64Data: [value.int] } }
          return domain === '' ? { name, type: kinds.INTS, ints: [...value] } : { name, type: kinds.FLOATS, floats: [...value] }
        }),
      })),
      input: Object.entries(inputs).map(([name, shape]) => ({
        name,
        type: {
          tensorType: {
            elemType: inputType,
            shape: { dim: shape.map((extent) => (typeof extent === 'number' ? { dimValue: extent } : { dimParam: extent })) },
          },
        },
      })),
      output: outputs.map((name) => ({ name })),
      initializer: [
        ...Object.entries(weights).map(([name, [dims, data]]) => ({ name, dims: [...dims], dataType: 1, floatData: [...data] })),
        ...Object.entries(integers).map(([name, data]) => ({ name, dims: [data.length], dataType: 7, int64Data: [...data] })),
      ],
    },
  }).finish()
}
