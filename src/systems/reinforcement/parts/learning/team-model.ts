/** The networks of `rl-mappo`: the actor, which is the policy, and the actor with a critic, which is used only for training. */
import { parameterPrefix } from '../../../../nn/graph/graph.ts'
import { add, concat, dense, flatten, mul, reshape, slice } from '../../../../nn/layers/index.ts'
import { inputType, type Model, model } from '../../../../nn/model.ts'
import { type StateBody, stateFeatures } from '../../../../nn/models/state-body.ts'
import { init } from '../../../../nn/parameter.ts'
import { type Tensor, traceOf } from '../../../../nn/trace.ts'
import { type EnvironmentInfo, widthOf } from '../environment.ts'
import { applyGraph } from './gradient-graph.ts'

/** The options that shape the networks of a team. */
export interface TeamSettings {
  /** Whether the critic sees the observations of all players, or only the player's own. */
  readonly critic: 'central' | 'independent'
  /** Whether all players use the same weights. */
  readonly sharing: boolean
}

/** The name of the default actor without `sharing`. */
export const separateActors = 'separate-actors'

/** The default actor, which gives a score for each action of one player. */
export function teamActor(game: EnvironmentInfo, { sharing }: Pick<TeamSettings, 'sharing'>, body: StateBody = {}): Model {
  return model(sharing ? 'actor' : separateActors, { state: game.observation }, ({ state }) => {
    const actor = (name: string): Tensor => head(state, name, body, game.actions, 0.01)
    return sharing ? actor('actor') : ofPlayer(state, game.players ?? 1, (player) => actor(`actor-${player}`))
  })
}

/**
 * Adds a value to the output of an actor. With a central critic, the input is a row of `withJointView`. The actor reads only the player's
 * own observation, which comes first, and has no parameter in common with the critic.
 */
export function withCritic(actor: Model, players: number, { critic, sharing }: TeamSettings): Model {
  const observation = inputType(actor.inputs.state).shape
  const width = widthOf({ observation })
  return model(`${actor.name}-critic`, { state: [critic === 'central' ? players * width : width] }, ({ state }) => {
    const own = critic === 'central' ? slice(state, 1, 0, width) : state
    const scores = applyModel(actor, observation.length > 1 ? reshape(own, observation) : own)
    const value = (name: string): Tensor => head(state, name, {}, 1, 1)
    return concat([scores, sharing ? value('team-critic') : ofPlayer(own, players, (player) => value(`team-critic-${player}`))], 1)
  })
}

/** Hidden layers and an output layer, with orthogonal weights. @param gain - The scale of the output layer */
function head(state: Tensor, name: string, body: StateBody, outputs: number, gain: number): Tensor {
  const features = stateFeatures(state, { activation: 'tanh', ...body }, `${name}.`, { init: init.orthogonal(Math.SQRT2) })
  return dense(features, outputs, { name: `${name}.out`, init: init.orthogonal(gain) })
}

/** Computes the networks of all players, and selects one by the player's number at the end of the observation. */
function ofPlayer(observation: Tensor, players: number, network: (player: number) => Tensor): Tensor {
  const values = flatten(observation)
  const marks = Number(values.shape[1]) - players
  const selected = Array.from({ length: players }, (_, i) => mul(network(i), slice(values, 1, marks + i, marks + i + 1)))
  return selected.reduce((sum, each) => add(sum, each))
}

/** Copies the nodes and parameters of a model into the model that is being built, and returns its output for the input `state`. */
function applyModel({ graph, parameters }: Model, state: Tensor): Tensor {
  const own = parameters.map((spec) => [parameterPrefix + spec.name, traceOf(state).parameter(spec)] as const)
  return applyGraph(state.builder, graph, [['state', state], ...own])
}
