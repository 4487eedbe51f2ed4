/** The metadata and the input that all reinforcement learning systems share, and the cost of their computations on `virtual`. */
import { ConfigError } from '../../../base/errors.ts'
import { type Model, type ModelJSON, modelFromJSON } from '../../../nn/model.ts'
import type { Bound } from '../../../nn/runtime/executable.ts'
import { goOn } from '../../../engine/roles/learned.ts'
import { Network, type NetworkMemory } from '../../../engine/roles/network.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import type { AnyEnvironmentSpec, EnvironmentInfo } from './environment.ts'
import { type EnvironmentReference, findEnvironment } from './environments/index.ts'
import { gymEnvironment } from './gym/gym-environment.ts'
import { guarded } from './guarded-environment.ts'
import { type Scales, scaledEnvironment } from './units/scales.ts'

/** The metadata of a system that learns by acting, unless it says otherwise. */
export const learnsByActing = {
  family: 'reinforcement',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'statistical',
  metric: { name: 'return', better: 'higher' },
  rows: 'none',
} as const

/** The input that `train` gives a system with an `agent`. */
export interface AgentInput {
  /** An environment in Python comes with its description, so that a worker needs no extra process to learn its spaces. */
  readonly environment: EnvironmentReference | EnvironmentInfo
  readonly model: ModelJSON
  /** The conversion of the environment's units, if it needs one. */
  readonly scales?: Scales
  /** The number of players, if the environment is a game. */
  readonly players?: number
  /** The number of environment steps between two evaluations. */
  readonly evaluateEvery: number
  /** The episodes of a full and of a quick evaluation, and the return at which the run stops. */
  readonly agentEvaluation: { readonly episodes: number; readonly quickEpisodes: number; readonly target?: number }
}

/** The input of an agent, from `site.input`. @throws {ConfigError} if the system was started without an environment */
export function agentInput(input: object): AgentInput {
  if ('model' in input) return input as AgentInput
  throw new ConfigError("fit: the system learns by acting, not from rows — expected train({ environment: 'cart-pole', system, … })")
}

/** The model in `site.input`. */
export const modelOf = (input: object): Model => modelFromJSON(agentInput(input).model)

/** The network of a model. In a resumed run, it has the parameters and the optimiser state of the checkpoint. */
export function networkOf({ input, kernels, seed, resumed }: Site, memory: NetworkMemory, model = modelOf(input)): Network {
  const network = new Network(model, memory, kernels, seed)
  goOn(network, resumed)
  return network
}

/** The environment in `site.input`. */
export function* environmentOf(input: object): Task<AnyEnvironmentSpec> {
  const { environment, scales } = agentInput(input)
  if (typeof environment !== 'object') return (yield findEnvironment(environment)) as AnyEnvironmentSpec
  const own = 'id' in environment ? gymEnvironment(environment) : guarded((yield findEnvironment(environment)) as AnyEnvironmentSpec)
  return scales ? scaledEnvironment(own, scales) : own
}

/** The seconds per pass and per row on the clock of `virtual`. One core takes about this long for two layers of 64 units. */
const pass = { call: 15e-6, row: 0.75e-6 }

/** The options with which a system may state times on `virtual`. */
export type SimulatedTimes = Site['options'] &
  Partial<Readonly<Record<'actorRowMs' | 'learnerRowMs' | 'learnerCallMs' | 'stepMs' | 'stepSpread', number>>>

/** A worker, as far as the cost of its passes depends on it. */
type Timed = Pick<Site, 'advance'> & Partial<Pick<Site<unknown, SimulatedTimes>, 'role' | 'options'>>

/** The simulated seconds of a forward pass. The options `actorRowMs`, `learnerRowMs` and `learnerCallMs` can state other machines. */
export function passSeconds({ role, options }: Timed, rows: number): number {
  const rowMs = options?.[role === 'actor' ? 'actorRowMs' : 'learnerRowMs']
  const callMs = role === 'actor' ? undefined : options?.learnerCallMs
  return (callMs ? callMs / 1000 : pass.call) + rows * (rowMs ? rowMs / 1000 : pass.row)
}

/**
 * Wraps a pass over `rows` states so that it also advances the clock of `virtual`.
 * @param share - The cost in forward passes: 1, or 3 with gradients and an update
 * @param more - Extra seconds per call, for example for a slow environment
 */
export function timed(site: Timed, bound: Bound, rows: number, share = 1, more = 0): () => Task {
  const { advance } = site
  const seconds = share * passSeconds(site, rows) + more
  return function* (): Task {
    yield bound.run()
    advance(seconds)
  }
}

/** The purpose of the random numbers for the times of steps. */
const stepTimes = 77

/**
 * Wraps the forward pass of an actor, so that the clock of `virtual` also advances by one step of its environments. That takes `stepMs`.
 * With `stepSpread`, each environment takes a log-normal time with this mean, and the actor waits for the slowest one.
 */
export function actingPass(site: Site<unknown, SimulatedTimes>, forward: Bound, environments: number): () => Task {
  const { stepMs = 0, stepSpread: sigma = 0 } = site.options
  if (stepMs === 0 || sigma === 0) return timed(site, forward, environments, 1, stepMs / 1000)
  const pass = timed(site, forward, environments)
  const random = site.rng(stepTimes, site.firstStep)
  return function* (): Task {
    yield* pass()
    let slowest = Number.NEGATIVE_INFINITY
    for (let e = 0; e < environments; e++) slowest = Math.max(slowest, random.normal())
    site.advance((stepMs / 1000) * Math.exp(sigma * slowest - (sigma * sigma) / 2))
  }
}
