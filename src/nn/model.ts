import { ConfigError, DTypeError, ShapeError } from '../base/errors.ts'
import { GraphBuilder } from './graph/builder.ts'
import { checkGraph, formatShape, type Graph, isBatchDim } from './graph/graph.ts'
import { didYouMean } from '../base/nearest-name.ts'
import { type Kind, kinds, requireKind, requireOptions, shown } from '../base/option-checks.ts'
import { upgraded } from '../stored/format.ts'
import { networkFormat } from '../stored/onnx.ts'
import type { ParameterSpec } from './parameter.ts'
import { drawModel } from './picture.ts'
import type { StateDict } from './state-dict.ts'
import { flopsPerSample, parameterCounts, summarise } from './summary.ts'
import { type CarriedSpec, isTensor, shownTensor, type Tensor, Trace } from './trace.ts'

/** The shape of one sample of an input. Add a dtype if it is not float32: `{ shape: [35], dtype: 'int32' }` for tokens. */
export type InputSpec = readonly number[] | { readonly shape: readonly number[]; readonly dtype: 'float32' | 'int32' }

/** The sample shapes of all inputs, by name. */
export type InputShapes = Readonly<Record<string, InputSpec>>

/** Returns the shape and dtype of an input. */
export function inputType(input: InputSpec): { readonly shape: readonly number[]; readonly dtype: 'float32' | 'int32' } {
  return 'dtype' in input ? input : { shape: input, dtype: 'float32' }
}

/** A model as JSON, without the derived counts. */
export interface ModelJSON {
  readonly format: 'tutti-model'
  readonly version: 1
  readonly name: string
  readonly inputs: InputShapes
  readonly graph: Graph
  readonly parameters: readonly ParameterSpec[]
  /** Absent if the model has no carried states. */
  readonly carried?: readonly CarriedSpec[]
  /** Set if the model was imported from PyTorch. */
  readonly stateDict?: StateDict
}

/**
 * A named forward graph and the specifications of its parameters, without their values. A model is immutable plain data, and two models are
 * equal if their JSON is equal. It is sent to other threads and hosts as JSON; see {@link modelFromJSON}.
 */
export class Model<I extends InputShapes = InputShapes> {
  readonly name: string
  /** Shape of one sample of each input. */
  readonly inputs: I
  /**
   * The forward graph. Its inputs are the model's inputs, `param:<name>` for each parameter and `carry:<name>` for each carried state. Its
   * outputs are `output` and `carried:<name>`.
   */
  readonly graph: Graph
  /** The parameters, in the order in which the layers were called. */
  readonly parameters: readonly ParameterSpec[]
  /** States that are carried from one batch to the next, as inputs `carry:<name>` (initially zeros) and outputs `carried:<name>`. */
  readonly carried: readonly CarriedSpec[]
  /** The original names and shapes of the parameters, if the model was imported from PyTorch. */
  declare readonly stateDict?: StateDict
  /** Number of trained and frozen parameter values, without running statistics. {@link Model.summary} lists them separately. */
  readonly numParameters: number
  /** Floating-point operations of the forward pass for one sample (matrix products and convolutions). Training costs about three times as much. */
  readonly flopsPerSample: number

  constructor(json: Omit<ModelJSON, 'inputs' | 'format' | 'version'> & { readonly inputs: I }) {
    this.name = json.name
    this.inputs = json.inputs
    this.graph = json.graph
    this.parameters = json.parameters
    this.carried = json.carried ?? []
    if (json.stateDict) this.stateDict = json.stateDict
    const { trained, frozen } = parameterCounts(json)
    this.numParameters = trained + frozen
    this.flopsPerSample = flopsPerSample(json.graph)
  }

  /** Returns a table with each layer's output shape, parameters, and operations and activation bytes per sample, followed by totals. */
  summary(): string {
    return summarise(this)
  }

  /** Returns an SVG diagram of the layers and their connections, from top to bottom. It adapts to a light or dark theme. */
  picture(): string {
    return drawModel(this)
  }

  toJSON(): ModelJSON {
    const { name, inputs, graph, parameters, carried, stateDict } = this
    return {
      format: 'tutti-model',
      version: 1,
      name,
      inputs,
      graph,
      parameters,
      ...(carried.length === 0 ? {} : { carried }),
      ...(stateDict && { stateDict }),
    }
  }
}

/**
 * Builds a model by calling `build` once with symbolic inputs. Shapes are checked during the call, and errors name the layer.
 *
 * @param name - Used in reports and files
 * @param inputs - Shape of one sample of each input: `{ image: [1, 28, 28] }` gives `[batch, 1, 28, 28]`
 * @param build - The forward pass, from the inputs to the output
 * @throws {ShapeError} SHAPE if the input of a layer has the wrong shape
 * @throws {ConfigError} CONFIG for duplicate names, invalid options or unused inputs, or if `build` returns no tensor
 * @example
 * ```ts
 * const perceptron = nn.model('perceptron', { x: [4] }, ({ x }) => nn.dense(nn.relu(nn.dense(x, 64)), 2))
 * ```
 */
export function model<const I extends InputShapes>(
  name: string,
  inputs: I,
  build: (inputs: { readonly [K in keyof I]: Tensor }) => Tensor,
): Model<I> {
  requireKind('model', 'name', modelName, name)
  requireKind(name, 'inputs', kinds.object, inputs)
  requireKind(name, 'build', buildFunction, build)
  const builder = new GraphBuilder()
  const trace = new Trace(builder)
  const symbols = Object.entries(inputs).map(([input, spec]) => {
    const { shape, dtype } = checkedInput(name, input, spec)
    return [input, builder.input(input, ['batch', ...shape], dtype)] as const
  })
  if (symbols.length === 0) throw new ConfigError(`${name}: the model has no input — expected at least one`)
  const output: Tensor = build(namedInputs(name, Object.fromEntries(symbols)) as { readonly [K in keyof I]: Tensor })
  if (!isTensor(output)) {
    const hint = output === undefined ? ' (is a return missing?)' : ''
    throw new ConfigError(`${name}: the function returned no output — expected the tensor of a layer, got ${shownTensor(output)}${hint}`)
  }
  if (!isBatchDim(output.shape[0])) {
    throw new ShapeError(`${name}: the output has no row per sample — expected [batch, …], got ${formatShape(output.shape)}`)
  }
  builder.output('output', output)
  trace.requireCarriedOut(name)
  const graph = builder.build()
  const read = new Set([...graph.nodes.flatMap((node) => node.inputs), output.id])
  const unread = symbols.find(([input]) => !read.has(input))
  if (unread !== undefined) {
    throw new ConfigError(
      `${name}: the input ${unread[0]} is never read — expected the output to depend on it (use the input, or remove it)`,
    )
  }
  return new Model({ name, inputs, graph, parameters: trace.parameters, carried: trace.carried })
}

const modelName: Kind = { expected: 'a non-empty string', fits: (value) => typeof value === 'string' && value.trim() !== '' }
const buildFunction: Kind = { expected: 'a function from inputs to the output', fits: (value) => typeof value === 'function' }
/** Names that the training graph uses for its own inputs and outputs. */
export const ownInputs = ['output', 'loss', 'correct', 'target', 'weight', 'divisor']

function checkedInput(model: string, input: string, spec: unknown): ReturnType<typeof inputType> {
  if (/[:#]/.test(input) || input.trim() === '' || ownInputs.includes(input)) {
    throw new ConfigError(
      `${model}: an input cannot be named ${input.trim() === '' ? shown(input) : input} — expected a name without : and # that the training graph does not use`,
    )
  }
  const {
    shape,
    dtype = 'float32',
    ...others
  } = (Array.isArray(spec) || !kinds.object.fits(spec) ? { shape: spec } : spec) as {
    readonly shape?: unknown
    readonly dtype?: 'float32' | 'int32'
  }
  const where = `${model}: the input ${input}`
  requireOptions(where, others, { shape: true, dtype: true })
  if (!Array.isArray(shape)) {
    const hint = typeof shape === 'number' ? ` (write [${shape}])` : ''
    throw new ShapeError(
      `${where} has an invalid shape — expected the shape of one sample, such as [1, 28, 28], got ${shown(shape)}${hint}`,
    )
  }
  if (shape.some((dim) => !Number.isInteger(dim) || dim < 1)) {
    throw new ShapeError(`${where} has an invalid shape — expected positive integers, without the batch, got ${shown(shape)}`)
  }
  if (dtype !== 'float32' && dtype !== 'int32')
    throw new DTypeError(`${where} has an unsupported dtype — expected float32 or int32, got ${shown(dtype)}`)
  return { shape, dtype }
}

/** Wraps the inputs so that reading an unknown one throws a helpful error. */
function namedInputs(model: string, inputs: Readonly<Record<string, Tensor>>): Readonly<Record<string, Tensor>> {
  return new Proxy(inputs, {
    get(own, input) {
      if (typeof input === 'symbol' || Object.hasOwn(own, input)) return own[input as string]
      const names = Object.keys(own)
      throw new ConfigError(`${model}: the model has no input ${input} — expected ${names.join(', ')}${didYouMean(input, names)}`)
    },
  })
}

/** Rebuilds a model from its JSON. @throws {ConfigError} CONFIG if the JSON is not a model, or has a newer version */
export function modelFromJSON(json: ModelJSON): Model {
  if (json?.format !== networkFormat.kind)
    throw new ConfigError(`model: the JSON is not a tutti model — expected format ${networkFormat.kind}, got ${json?.format}`)
  const content = upgraded<ModelJSON>(networkFormat, json, 'the model')
  checkGraph(content.graph)
  return new Model(content)
}
