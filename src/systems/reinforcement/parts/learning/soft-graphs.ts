/**
 * The models and gradient graphs of soft actor-critic. Both graphs have the input `noise`, with standard normal numbers ε.
 *
 *   a = tanh(μ + σ ε)        log π = Σ −ε²/2 − log σ − log √(2π) − log(1 − a²)
 *
 * Critics see actions from −1 to 1, and entropies are measured in these units too.
 */
import { GraphBuilder, type Value } from '../../../../nn/graph/builder.ts'
import { type Graph, gradientPrefix, outputNamed, parameterPrefix } from '../../../../nn/graph/graph.ts'
import { inferenceForm } from '../../../../nn/forms.ts'
import { concat, dense, flatten, relu } from '../../../../nn/layers/index.ts'
import { squashedGaussian, type SquashedGaussianOptions } from '../../../../nn/layers/squashed-gaussian.ts'
import { Model, model } from '../../../../nn/model.ts'
import { type StateBody, stateFeatures } from '../../../../nn/models/state-body.ts'
import { init } from '../../../../nn/parameter.ts'
import { outputWidthOf } from '../acting/greedy-play.ts'
import type { EnvironmentInfo } from '../environment.ts'
import { outputGradients } from './gradient-graph.ts'

type Bounds = NonNullable<EnvironmentInfo['bounds']>

/** The graphs name the parameters of the critics and of their targets with these prefixes, and those of the policy as usual. */
export const criticPrefix = 'critic:'
export const targetPrefix = 'target:'

/** The parameter log α. It is stored and updated with those of the critics. */
export const logTemperature = 'logTemperature'

const weights = { init: init.glorotUniform() }

/** The default policy. */
export function softPolicy(state: readonly number[], body: StateBody, head: SquashedGaussianOptions): Model {
  return model('soft-policy', { state }, ({ state: x }) =>
    squashedGaussian(stateFeatures(x, body, '', weights), { name: 'policy', ...head }),
  )
}

/** Two critics for a policy, with two layers of `units` each. The output is `[batch, 2]`. @param temperature - The first α */
export function twinCritics(policy: Model, units: number, temperature: number): Model {
  const state = policy.inputs['state'] as readonly number[]
  const critics = model('critics', { state, action: [outputWidthOf(policy) / 3] }, ({ state: x, action }) => {
    const critic = (name: string): Value => {
      const seen = state.length === 3 ? stateFeatures(x, {}, name, weights) : state.length === 1 ? x : flatten(x)
      const first = relu(dense(concat([seen, action], 1), units, { name: `${name}d1`, ...weights }))
      return dense(relu(dense(first, units, { name: `${name}d2`, ...weights })), 1, { name: `${name}out`, ...weights })
    }
    return concat([critic('q1.'), critic('q2.')], 1)
  })
  const alpha = { name: logTemperature, shape: [1], init: init.constant(Math.log(temperature)), decay: false }
  return new Model({ ...critics.toJSON(), parameters: [...critics.parameters, alpha] })
}

/**
 * The gradients of mean ½ Σ_i (Q_i(x, a) − y)² and of mean −log α · (log π′ + `entropy`), with a′ from the policy at x′ and
 *
 *   y = R + Γ (min_i Q_i⁻(x′, a′) − α log π′)
 *
 * The inputs are the fields of a transition. The output `error` is Q_i − y, `[batch, 2]`.
 * @param entropy - The target entropy; undefined keeps α as it is
 */
export function criticGraph(policy: Model, critics: Model, { low, high }: Bounds, batch: number, entropy: number | undefined): Graph {
  const g = new SoftBuilder(policy, critics)
  const [state, next] = [g.states('state'), g.states('next')]
  const { action, logDensity } = g.sample(next)
  const soft = g.op('sub', g.least(g.critics(next, action, targetPrefix)), g.op('mul', g.temperature(), logDensity))
  const y = g.op('add', g.column('reward', 1), g.op('mul', g.column('discount', 1), soft))
  const centred = g.op('sub', g.column('action', low.length), g.constant(low.map((least, i) => (high[i] + least) / 2)))
  const values = g.critics(state, g.op('mul', centred, g.constant(low.map((least, i) => 2 / (high[i] - least)))), criticPrefix)
  const error = g.op('sub', values, y)
  g.builder.output('error', error)
  outputGradients(weightsOf(critics), values, g.scale(error, 1 / batch), criticPrefix)
  const surplus = g.builder.add('reduceSum', [g.op('add', logDensity, g.constant([entropy ?? 0]))], { dims: [0] })
  g.builder.output(gradientPrefix + logTemperature, g.scale(surplus, entropy === undefined ? 0 : -1 / batch))
  return g.builder.build()
}

/** The gradient of mean α log π − min_i Q_i(x, a) for the policy, with a from the policy at `state`. */
export function policyGraph(policy: Model, critics: Model, batch: number): Graph {
  const g = new SoftBuilder(policy, critics)
  const state = g.states('state')
  const { action, logDensity } = g.sample(state)
  const loss = g.op('sub', g.op('mul', g.temperature(), logDensity), g.least(g.critics(state, action, criticPrefix)))
  outputGradients(weightsOf(policy), loss, g.builder.add('fill', [], { value: 1 / batch, shape: loss.shape }))
  return g.builder.build()
}

function weightsOf({ parameters }: Model): Model['parameters'] {
  return parameters.filter(({ name, update = 'optimizer' }) => update === 'optimizer' && name !== logTemperature)
}

/** The expressions that both graphs use. Values of one number per row are `[batch, 1]`. */
class SoftBuilder {
  readonly builder = new GraphBuilder()
  readonly #policy: Model
  readonly #critics: Model

  constructor(policy: Model, critics: Model) {
    this.#policy = policy
    this.#critics = critics
  }

  op(name: 'add' | 'sub' | 'mul' | 'exp' | 'log' | 'square' | 'tanh', ...inputs: Value[]): Value {
    return this.builder.add(name, inputs, {})
  }

  scale(x: Value, factor: number): Value {
    return this.builder.add('scale', [x], { factor })
  }

  constant(values: readonly number[]): Value {
    return this.builder.add('constant', [], { values, shape: [values.length], dtype: 'float32' })
  }

  column(name: string, width: number): Value {
    return this.builder.input(name, ['batch', width], 'float32')
  }

  states(name: string): Value {
    return this.builder.input(name, ['batch', ...(this.#policy.inputs['state'] as readonly number[])], 'float32')
  }

  temperature(): Value {
    return this.op('exp', this.builder.input(criticPrefix + logTemperature, [1], 'float32'))
  }

  critics(state: Value, action: Value, prefix: string): Value {
    return this.#apply(this.#critics, { state, action }, prefix)
  }

  /** The smaller of two columns. */
  least(values: Value): Value {
    const most = this.builder.add('reduceMax', [this.scale(values, -1)], { dims: [1] })
    return this.scale(this.builder.add('reshape', [most], { shape: ['batch', 1] }), -1)
  }

  /** Draws an action from −1 to 1. */
  sample(state: Value): { action: Value; logDensity: Value } {
    const output = this.#apply(this.#policy, { state }, parameterPrefix)
    const actions = Number(output.shape[1]) / 3
    const [mean, logStd] = [1, 2].map((part) => this.#third(output, part, actions))
    const noise = this.column('noise', actions)
    const action = this.op('tanh', this.op('add', mean, this.op('mul', this.op('exp', logStd), noise)))
    // The small number keeps the logarithm finite where tanh rounds to ±1.
    const squeeze = this.op('log', this.op('sub', this.constant([1 + 1e-6]), this.op('square', action)))
    const normal = this.op('sub', this.constant([-0.5 * Math.log(2 * Math.PI)]), this.scale(this.op('square', noise), 0.5))
    const sum = this.builder.add('reduceSum', [this.op('sub', normal, this.op('add', logStd, squeeze))], { dims: [1] })
    return { action, logDensity: this.builder.add('reshape', [sum], { shape: ['batch', 1] }) }
  }

  /** If the policy ends by joining its thirds, this skips the join, so that the greedy action is not computed. */
  #third(output: Value, part: number, actions: number): Value {
    const last = this.builder.node(output.id)
    const joined = last?.op === 'concat' ? last.inputs.map((id) => this.builder.value(id)) : []
    if (joined.length === 3 && joined.every(({ shape }) => shape[1] === actions)) return joined[part]
    return this.builder.add('slice', [output], { dim: 1, start: part * actions, end: (part + 1) * actions })
  }

  /** Adds the nodes of a model, with its parameters as inputs whose names start with `prefix`. */
  #apply(applied: Model, inputs: Readonly<Record<string, Value>>, prefix: string): Value {
    const graph = inferenceForm(applied.graph)
    const values = new Map(Object.entries(inputs))
    for (const { name, shape, dtype } of graph.inputs)
      if (!values.has(name)) values.set(name, this.builder.input(prefix + name.slice(parameterPrefix.length), shape, dtype))
    const known = (id: string): Value => values.get(id) as Value
    for (const node of graph.nodes) values.set(node.id, this.builder.add(node.op, node.inputs.map(known), node.attrs))
    return known(outputNamed(graph, 'output').value)
  }
}
