/**
 * A model at work inside a role: flat parameters, graphs compiled for the batch sizes that it is asked for, and the optimiser of the trainer. The same
 * engine as `train`, without its rows, batches and steps.
 * @packageDocumentation
 */
import { gradientPrefix, type Graph, parameterPrefix } from '../../graph/graph.ts'
import type { Kernels } from '../../kernels/kernels.ts'
import type { NumericArray, F32 } from '../../memory/dtype.ts'
import { initialise } from '../../nn/initialise.ts'
import type { Model } from '../../nn/model.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import { inferenceGraph } from '../../nn/training-graph.ts'
import { compile } from '../../runtime/compile.ts'
import type { Bound, Executable } from '../../runtime/executable.ts'
import type { Allocate } from '../../memory/allocate.ts'
import { clipGradient, type ClipLimits } from '../parameters/clip-gradient.ts'
import { layoutParameters, type ParameterLayout, viewsByName } from '../parameters/layout.ts'
import type { State, Task } from './role.ts'
import { applyRule, makeSlots } from '../parameters/update-rule.ts'

/** Flat arrays of a model, laid out alike. */
export interface NetworkMemory {
  readonly layout: ParameterLayout
  readonly parameters: F32
  readonly gradients: F32
  readonly slots: readonly F32[]
}

/** A network as it stood: see {@link Network.snapshot}. */
export interface Snapshot {
  readonly updates: number
  /** Parameters, then the slots of the optimiser. */
  readonly arrays: readonly F32[]
}

/** For `layOut` of a system of roles. @param optimizer - Undefined for a model that only answers */
export function layOutNetwork(model: Model, optimizer: OptimizerSpec | undefined, allocate: Allocate): NetworkMemory {
  const layout = layoutParameters(model.parameters, [model.parameters.flatMap(({ name, update }) => (update === 'nothing' ? [] : [name]))])
  const flat = (label: string): F32 => allocate('float32', layout.wholeLength, label)
  return { layout, parameters: flat('parameters'), gradients: flat('gradients'), slots: optimizer ? makeSlots(optimizer, flat) : [] }
}

/** One for each model of a role. */
export class Network {
  readonly memory: NetworkMemory
  readonly model: Model
  readonly #kernels: Kernels
  /** Steps that the optimiser has taken: part of its state, as the slots are. */
  updates = 0

  constructor(model: Model, memory: NetworkMemory, kernels: Kernels, seed: number) {
    this.model = model
    this.memory = memory
    this.#kernels = kernels
    initialise(model.parameters, seed, viewsByName(memory.layout, memory.parameters))
  }

  /** The forward pass for batches of one size: reads `inputs` in place, writes `output`. */
  forward(batchSize: number, inputs: Readonly<Record<string, NumericArray>>, output: F32): Task<Bound> {
    return this.bind(inferenceGraph(this.model), batchSize, { ...inputs, output })
  }

  /** Any graph of this model's parameters; gradients land in the flat buffer. */
  *bind(graph: Graph, batchSize: number, arrays: Readonly<Record<string, NumericArray>>): Task<Bound> {
    const executable = (yield compile(graph, { batchSize })) as Executable
    const { layout, parameters, gradients } = this.memory
    return executable.bind({
      ...viewsByName(layout, parameters, parameterPrefix),
      ...viewsByName(layout, gradients, gradientPrefix),
      ...arrays,
    })
  }

  /** One step of the optimiser on `parameters` (default: own). */
  update(optimizer: OptimizerSpec, learningRate: number, limits: ClipLimits = {}, parameters = this.memory.parameters): void {
    const { layout, gradients, slots } = this.memory
    clipGradient(this.#kernels, gradients, layout, limits)
    applyRule(this.#kernels, optimizer, layout, parameters, gradients, slots, learningRate, ++this.updates, 0, layout.length)
  }

  /** The parameters by name: what systems that learn a network save, and hand over at their end. */
  get state(): State {
    const { layout, parameters } = this.memory
    const views = viewsByName(layout, parameters)
    return Object.fromEntries(layout.ranges.map(({ name, shape }) => [name, { shape, values: views[name] as F32 }]))
  }

  set state(state: State) {
    const views = viewsByName(this.memory.layout, this.memory.parameters)
    for (const [name, view] of Object.entries(views)) view.set(state[name]?.values ?? [])
  }

  /** A copy of the parameters and of what the optimiser has gathered: plain data. */
  snapshot(): Snapshot {
    const { parameters, slots } = this.memory
    return { updates: this.updates, arrays: [parameters, ...slots].map((array) => array.slice()) }
  }

  /** Goes on from a copy. */
  restore({ updates, arrays }: Snapshot): void {
    const { parameters, slots } = this.memory
    this.updates = updates
    for (const [n, own] of [parameters, ...slots].entries()) own.set(arrays[n] as F32)
  }
}
