/** Gives the ONNX graph of a text model the single input `tokens`, which all other text models have. */
import { progression } from '../onnx/fold.ts'
import { known, knownList } from '../onnx/operand.ts'
import type { FileGraph, FileNode } from '../onnx/proto.ts'

/** A row has the tokens of the encoder, and then those of the decoder. A model may lack one of the two. */
interface TokenLayout {
  readonly encoderSteps?: number
  readonly decoderSteps?: number
  readonly padding: number
  readonly firstPosition?: number
}

/** The ONNX number of that type. */
const int64 = 7

export const hasInput = ({ inputs }: FileGraph, name: string): boolean => inputs.some((input) => input.name === name)

/** The graph with nodes that compute its old inputs from `tokens`. */
export function readingTokens(graph: FileGraph, layout: TokenLayout): FileGraph {
  const { encoderSteps = 0, decoderSteps = 0, padding, firstPosition = 0 } = layout
  const hasBoth = encoderSteps > 0 && decoderSteps > 0
  const prefix = hasBoth ? 'decoder_' : ''
  const halves = [
    node('Slice', ['tokens', 'tokens:start', 'tokens:middle', 'tokens:axes'], 'input_ids'),
    node('Slice', ['tokens', 'tokens:middle', 'tokens:end', 'tokens:axes'], 'decoder_input_ids'),
  ]
  const encoderMask = [
    node('Equal', ['input_ids', 'tokens:padding'], 'tokens:isPadding'),
    node('Not', ['tokens:isPadding'], 'tokens:isText'),
    node('Cast', ['tokens:isText'], 'attention_mask', { to: int64 }),
  ]
  const derived = [
    ...(hasBoth ? halves : [node('Identity', ['tokens'], 'input_ids')]),
    ...(encoderSteps > 0 ? encoderMask : []),
    node('Mod', [`${prefix}input_ids`, 'tokens:one'], 'tokens:zeros'),
    // A decoder never looks ahead, so its mask has only ones.
    ...(decoderSteps > 0 ? [node('Add', ['tokens:zeros', 'tokens:one'], `${prefix}attention_mask`)] : []),
    // A single text has only the first type.
    node('Identity', ['tokens:zeros'], 'token_type_ids'),
    node('Add', ['tokens:zeros', 'tokens:positions'], 'position_ids'),
  ]
  const [width, positions] = [encoderSteps + decoderSteps, decoderSteps || encoderSteps]
  const constants = {
    'tokens:start': knownList([0]),
    'tokens:middle': knownList([encoderSteps]),
    'tokens:end': knownList([width]),
    'tokens:axes': knownList([1]),
    'tokens:padding': known('int64', [], [padding]),
    'tokens:one': known('int64', [], [1]),
    'tokens:positions': known('int64', [1, positions], progression(firstPosition, positions, 1)),
  }
  return {
    ...graph,
    inputs: [{ name: 'tokens', elementType: int64, shape: [graph.inputs[0]!.shape[0] ?? '', width] }],
    nodes: [...derived.filter(({ outputs: [name = ''] }) => name.startsWith('tokens:') || hasInput(graph, name)), ...graph.nodes],
    initializers: new Map([...graph.initializers, ...Object.entries(constants)]),
  }
}

function node(op: string, inputs: readonly string[], output: string, attributes: Readonly<Record<string, number>> = {}): FileNode {
  return { op, domain: '', name: `/tokens/${op}`, inputs, outputs: [output], attributes: new Map(Object.entries(attributes)) }
}
