/** The field `agent` of a system: which environments it accepts, and which model it needs. */
import type { Model } from '../../../nn/model.ts'
import { actorCritic } from '../../../nn/models/actor-critic.ts'
import { dqn } from '../../../nn/models/dqn.ts'
import type { State } from '../../../engine/roles/role.ts'
import type { StateBody } from '../../../nn/models/state-body.ts'
import type { EnvironmentInfo } from './environment.ts'
import { tableNetwork } from './learning/q-table.ts'

/** A kind of environment. `one-hot` has discrete actions and few enough states for a table, which takes the place of a model. */
export type EnvironmentKind = 'discrete' | 'continuous' | 'one-hot' | 'games'

/**
 * What `train` must know about a system that learns by acting.
 *
 * The model has the input `state` and one output. The first `actions` columns of the output are the scores of the discrete actions, or the
 * continuous action. A recurrent model also has the input `memory` [m], and its last m columns are the next memory.
 */
export interface AgentForm<Options = Readonly<Record<string, unknown>>> {
  readonly accepts: readonly EnvironmentKind[]
  /** The model if the user gives none. @param body - The hidden layers that the user wants, as in `--model mlp:64,64` */
  model(environment: EnvironmentInfo, options: Options, body?: StateBody): Model
  /** For a table that grows during the run: the model of the result. */
  grownModel?(environment: EnvironmentInfo, learned: State): Model
  /** The number of output columns without the memory, and what they mean. */
  outputs(environment: EnvironmentInfo, options: Options): { readonly count: number; readonly meaning: string }
  /** Whether its model knows nothing of the bounds of continuous actions, and explores about −1 to 1 (default: false). */
  readonly hasUnboundedActions?: boolean
  /** Whether the model may be recurrent (default: false). */
  takesMemory?(options: Options): boolean
  /** Replaces defaults of the system's options, for example for images. Options that the user or a workload sets still win; they are `set`. */
  defaults?(environment: EnvironmentInfo, set: Partial<Options>, workers: number): Partial<Options>
  /** The default number of steps between two evaluations, for a system that learns from few steps. */
  readonly evaluateEvery?: number
  /** For a system that evaluates without `Exam`: its option that `evaluationEpisodes` sets. */
  readonly episodesOption?: string
  /** Whether one worker can learn although the system has several roles (default: each role needs a worker). */
  readonly worksAlone?: boolean
  /** The fewest workers of each role that these options need (default: one for each role). */
  needs?(options: Options): Readonly<Record<string, number>>
  /** The fewest workers, if these options let a worker take several roles. `needs` then only gives the default. */
  fewest?(options: Options): number | undefined
}

/** An actor-critic for discrete actions. */
export const policyAgent = {
  accepts: ['discrete'],
  model: ({ observation, actions }: EnvironmentInfo, _options?: unknown, body: StateBody = {}): Model =>
    actorCritic({ state: observation, actions, body, shared: false }),
  outputs: ({ actions }: EnvironmentInfo) => ({ count: actions + 1, meaning: 'a score for each action, and a value (nn.actorCritic)' }),
} as const satisfies AgentForm

/** A network of action values. */
export const valueAgent = {
  accepts: ['discrete'],
  model: ({ observation, actions }: EnvironmentInfo, _options?: unknown, body: StateBody = {}): Model =>
    dqn({ state: observation, actions, body }),
  outputs: ({ actions }: EnvironmentInfo) => ({ count: actions, meaning: 'a value for each action (nn.dqn)' }),
} as const satisfies AgentForm

/** A table of action values. */
export const tableAgent = {
  accepts: ['one-hot'],
  model: tableNetwork,
  outputs: ({ actions }: EnvironmentInfo) => ({ count: actions, meaning: 'a value for each action' }),
} as const satisfies AgentForm

/** The forms of systems that declare only `learns`. */
const byLearns: Readonly<Record<string, AgentForm>> = { policy: policyAgent, 'action-values': valueAgent, 'action-table': tableAgent }

/** The form of a system, or undefined if it learns from rows. */
export function agentFormOf({ agent, learns }: { readonly agent?: AgentForm; readonly learns?: string }): AgentForm | undefined {
  return agent ?? byLearns[learns ?? '']
}

/** The kind of an environment. Only a table can tell whether the observations are one-hot, so the result is never `one-hot`. */
export function kindOf({ bounds, players }: EnvironmentInfo): EnvironmentKind {
  if (players !== undefined) return 'games'
  return bounds === undefined ? 'discrete' : 'continuous'
}

/** Whether a system can learn in an environment. */
export function acceptsEnvironment({ accepts }: AgentForm, environment: EnvironmentInfo): boolean {
  const kind = kindOf(environment)
  return accepts.includes(kind) || (kind === 'discrete' && accepts.includes('one-hot'))
}

/** Whether the observations are images, `[channels, height, width]`. */
export function seesImages({ observation }: EnvironmentInfo): boolean {
  return observation.length === 3
}
