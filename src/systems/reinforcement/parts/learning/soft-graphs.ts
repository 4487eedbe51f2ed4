/**
 * The models and gradient graphs of soft actor-critic. Both graphs have the input `noise`, with standard normal numbers ε.
 *
 *   a = tanh(μ + σ ε)        log π = Σ −ε²/2 − log σ − log √(2π) − log(1 − a²)
 *
 * Critics see actions from −1 to 1, and entropies are measured in these units too.
 */
import { GraphBuilder, type Value } from '../../../../nn/graph/builder.ts'
import { type Graph, gradientPrefix, parameterPrefix } from '../../../../nn/graph/graph.ts'
import { inferenceForm } from '../../../../nn/forms.ts'
import { concat, dense, flatten, relu } from '../../../../nn/layers/index.ts'
import { squashedGaussian, type SquashedGaussianOptions } from '../../../../nn/layers/squashed-gaussian.ts'
import { Model, model } from '../../../../nn/model.ts'
import { type StateBody, stateFeatures } from '../../../../nn/models/state-body.ts'
import { init } from '../../../../nn/parameter.ts'
import { outputWidthOf } from '../acting/greedy-play.ts'
import type { EnvironmentInfo } from '../environment.ts'
import { applyGraph, arithmeticOf, outputGradients } from './gradient-graph.ts'

type Bounds = NonNullable<EnvironmentInfo['bounds']>

/** The graphs name the parameters of the critics and of their targets with these prefixes, and those of the policy as usual. */
export const criticPrefix = 'critic:'
export const targetPrefix = 'target:'

/** The parameter log α. It is stored and updated with those of the critics. */
export const logTemperature = 'logTemperature'

const weights = { init: init.glorotUniform() }

const stateShape = (policy: Model) => policy.inputs['state'] as readonly number[]

/** The default policy. */
export function softPolicy(state: readonly number[], body: StateBody, head: SquashedGaussianOptions): Model {
  return model('soft-policy', { state }, ({ state: x }) =>
    squashedGaussian(stateFeatures(x, body, '', weights), { name: 'policy', ...head }),
  )
}

/** Two critics for a policy, with two layers of `units` each. The output is `[batch, 2]`. @param temperature - The first α */
export function twinCritics(policy: Model, units: number, temperature: number): Model {
  const state = stateShape(policy)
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
  const builder = new GraphBuilder()
  const { add, sub, mul, scale, constant, input, batchSum } = arithmeticOf(builder)
  const [state, next] = [input('state', ...stateShape(policy)), input('next', ...stateShape(policy))]
  const { action, logDensity } = sample(policy, next)
  const soft = sub(least(applyModel(critics, { state: next, action }, targetPrefix)), mul(temperatureIn(builder), logDensity))
  const y = add(input('reward', 1), mul(input('discount', 1), soft))
  const centred = sub(input('action', low.length), constant(low.map((lowest, i) => (high[i] + lowest) / 2)))
  const taken = mul(centred, constant(low.map((lowest, i) => 2 / (high[i] - lowest))))
  const values = applyModel(critics, { state, action: taken }, criticPrefix)
  const error = sub(values, y)
  builder.output('error', error)
  outputGradients(weightsOf(critics), values, scale(error, 1 / batch), criticPrefix)
  const surplus = batchSum(add(logDensity, constant([entropy ?? 0])))
  builder.output(gradientPrefix + logTemperature, scale(surplus, entropy === undefined ? 0 : -1 / batch))
  return builder.build()
}

/** The gradient of mean α log π − min_i Q_i(x, a) for the policy, with a from the policy at `state`. */
export function policyGraph(policy: Model, critics: Model, batch: number): Graph {
  const builder = new GraphBuilder()
  const { sub, mul, input } = arithmeticOf(builder)
  const state = input('state', ...stateShape(policy))
  const { action, logDensity } = sample(policy, state)
  const loss = sub(mul(temperatureIn(builder), logDensity), least(applyModel(critics, { state, action }, criticPrefix)))
  outputGradients(weightsOf(policy), loss, builder.add('fill', [], { value: 1 / batch, shape: loss.shape }))
  return builder.build()
}

function weightsOf({ parameters }: Model): Model['parameters'] {
  return parameters.filter(({ name, update = 'optimizer' }) => update === 'optimizer' && name !== logTemperature)
}

function temperatureIn(builder: GraphBuilder): Value {
  return builder.add('exp', [builder.input(criticPrefix + logTemperature, [1], 'float32')], {})
}

/** Gives a value of one number per row the shape `[batch, 1]`. */
const column = (x: Value): Value => x.builder.add('reshape', [x], { shape: ['batch', 1] })

/** The smaller of two columns. */
function least(values: Value): Value {
  const { scale } = arithmeticOf(values.builder)
  return scale(column(values.builder.add('reduceMax', [scale(values, -1)], { dims: [1] })), -1)
}

/** Draws an action from −1 to 1. */
function sample(policy: Model, state: Value): { action: Value; logDensity: Value } {
  const { add, sub, mul, scale, apply, constant, input, rowSums } = arithmeticOf(state.builder)
  const output = applyModel(policy, { state }, parameterPrefix)
  const actions = Number(output.shape[1]) / 3
  const [mean, logStd] = [1, 2].map((part) => third(output, part, actions))
  const noise = input('noise', actions)
  const action = apply('tanh', add(mean, mul(apply('exp', logStd), noise)))
  // The small number keeps the logarithm finite where tanh rounds to ±1.
  const squeeze = apply('log', sub(constant([1 + 1e-6]), apply('square', action)))
  const normal = sub(constant([-0.5 * Math.log(2 * Math.PI)]), scale(apply('square', noise), 0.5))
  return { action, logDensity: column(rowSums(sub(normal, add(logStd, squeeze)))) }
}

/** If the policy ends by joining its thirds, this skips the join, so that the greedy action is not computed. */
function third(output: Value, part: number, actions: number): Value {
  const { builder } = output
  const last = builder.node(output.id)
  const joined = last?.op === 'concat' ? last.inputs.map((id) => builder.value(id)) : []
  if (joined.length === 3 && joined.every(({ shape }) => shape[1] === actions)) return joined[part]
  return builder.add('slice', [output], { dim: 1, start: part * actions, end: (part + 1) * actions })
}

/** Adds the nodes of a model, with its parameters as inputs whose names start with `prefix`. */
function applyModel(applied: Model, inputs: Readonly<Record<string, Value>>, prefix: string): Value {
  const { builder } = inputs['state']
  const graph = inferenceForm(applied.graph)
  const values = new Map(Object.entries(inputs))
  for (const { name, shape, dtype } of graph.inputs)
    if (!values.has(name)) values.set(name, builder.input(prefix + name.slice(parameterPrefix.length), shape, dtype))
  return applyGraph(builder, graph, values)
}
