import { ConfigError } from '../../base/errors.ts'
import { shown } from '../../base/option-checks.ts'
import type { DType } from '../../base/memory/dtype.ts'
import type { Graph, GraphInput, GraphOutput, Node, Shape, TensorType } from './graph.ts'
import type { OpAttributes, OpName } from './ops/attributes.ts'
import { ruleOf } from './ops/table.ts'
import { ancestorsOf } from './prune.ts'

/** An immutable value in a graph that is being built. Layers take and return such values. */
export interface Value extends TensorType {
  /** Input name or node id. */
  readonly id: string
  readonly builder: GraphBuilder
}

/** Builds a graph node by node; every node's shape is checked when it is added. */
export class GraphBuilder {
  readonly #inputs = new Map<string, GraphInput>()
  readonly #nodes: Node[] = []
  readonly #byId = new Map<string, Node>()
  readonly #outputs: GraphOutput[] = []
  readonly #known = new Map<string, TensorType>()
  #next = 0

  /** Starts from the inputs and nodes of an existing graph. Values keep their names. */
  static from(graph: Pick<Graph, 'inputs' | 'nodes'>): GraphBuilder {
    const builder = new GraphBuilder()
    for (const input of graph.inputs) builder.input(input.name, input.shape, input.dtype)
    for (const node of graph.nodes) {
      builder.#append(node)
      builder.#next = Math.max(builder.#next, Number(node.id.slice(1)) + 1)
    }
    return builder
  }

  /** Nodes so far, in topological order. */
  get nodes(): readonly Node[] {
    return this.#nodes
  }

  /** The node with this id; undefined for inputs. */
  node(id: string): Node | undefined {
    return this.#byId.get(id)
  }

  #append(node: Node): void {
    this.#nodes.push(node)
    this.#byId.set(node.id, node)
    this.#known.set(node.id, node)
  }

  /** Adds an input. @throws {ConfigError} CONFIG if the name is taken */
  input(name: string, shape: Shape, dtype: DType): Value {
    if (this.#known.has(name) || name.startsWith('#')) {
      throw new ConfigError(`graph: the input name ${name} cannot be used — expected an unused name that does not start with #`)
    }
    const input: GraphInput = { name, shape: [...shape], dtype }
    this.#inputs.set(name, input)
    this.#known.set(name, input)
    return this.value(name)
  }

  /** Looks up a value by name. @throws {ConfigError} CONFIG if it does not exist */
  value(id: string): Value {
    const type = this.#known.get(id)
    if (type === undefined) throw new ConfigError(`graph: unknown value ${id} — expected an input or a node of this graph`)
    return { id, builder: this, shape: type.shape, dtype: type.dtype }
  }

  /**
   * Applies an operator.
   * @throws {ShapeError} SHAPE naming the layer when the inputs do not fit
   */
  add<O extends OpName>(op: O, inputs: readonly Value[], attrs: OpAttributes[O], layer?: string): Value {
    const where = layer ?? op
    for (const input of inputs) {
      if (!(input?.builder instanceof GraphBuilder)) {
        throw new ConfigError(`${where}: an input is not a value of a graph — expected the result of a layer, got ${shown(input)}`)
      }
      if (input.builder !== this) {
        throw new ConfigError(`${where}: an input belongs to another graph — expected values that were made inside the same model function`)
      }
    }
    const rule = ruleOf(op)
    const [fewest, most] = rule.arity
    if (inputs.length < fewest || inputs.length > most) {
      throw new ConfigError(`${where}: ${op} has the wrong number of inputs — expected ${fewest} to ${most}, got ${inputs.length}`)
    }
    const type = rule.infer(inputs, attrs, { layer: where })
    const id = `#${this.#next++}`
    const node = {
      id,
      op,
      inputs: inputs.map((input) => input.id),
      attrs,
      shape: type.shape,
      dtype: type.dtype,
      ...(layer === undefined ? {} : { layer }),
    } as Node
    this.#append(node)
    return this.value(id)
  }

  /** Names a value as an output. */
  output(name: string, value: Value): void {
    this.#outputs.push({ name, value: value.id, shape: value.shape, dtype: value.dtype })
  }

  /** Returns the graph with all inputs, but only the nodes that an output depends on. */
  build(): Graph {
    const { nodes } = ancestorsOf(this.#nodes, this.#outputs)
    return { inputs: [...this.#inputs.values()], nodes, outputs: [...this.#outputs] }
  }
}
