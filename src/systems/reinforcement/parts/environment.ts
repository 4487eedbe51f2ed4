import { present } from '../../../base/present.ts'
import type { Rng } from '../../../base/rng.ts'

/**
 * An environment, as in Gymnasium. `terminated` means that the task has ended, so no more reward follows. `truncated` means a time limit.
 * An action is the number of a choice, or a `Float32Array` if the actions are continuous.
 */
export interface Environment<Action = number> {
  readonly terminated: boolean
  readonly truncated: boolean
  /**
   * All numbers that change, such as positions and counters. `par-learn` saves and overwrites them, so that a resumed run continues its
   * episode, and an evaluation sees the environment as it is now (default: both get a new environment).
   */
  readonly state?: Float64Array
  /** In a game, each player's reward for the last step (default: all players earn the reward that `step` returns). */
  readonly rewards?: Float32Array
  /** Starts an episode and writes its first observation. */
  reset(into: Float32Array): void
  /** Writes the next observation and returns the reward. */
  step(action: Action, into: Float32Array): number
  /** A picture of the current state, for animations (default: a picture of the observation). */
  draw?(): readonly Figure[]
}

/** A part of a picture. The picture is a unit square with (0, 0) at its top left. `color` is an SVG colour, such as `#4269d0`. */
export type Figure = { readonly color: string } & (
  | { readonly kind: 'rect'; readonly x: number; readonly y: number; readonly width: number; readonly height: number }
  | { readonly kind: 'circle'; readonly x: number; readonly y: number; readonly radius: number }
  | { readonly kind: 'line'; readonly x1: number; readonly y1: number; readonly x2: number; readonly y2: number; readonly width: number }
)

/** The description of an environment that agents need. */
export interface EnvironmentInfo {
  readonly id: string
  /** The task, in a few words. */
  readonly title?: string
  /** Shape of an observation: `[values]`, or `[channels, height, width]`. */
  readonly observation: readonly number[]
  /** The number of actions, which are numbered from 0. With `bounds`, it is the number of values in one action. */
  readonly actions: number
  /** The range of each value of a continuous action (default: the actions are discrete). */
  readonly bounds?: { readonly low: readonly number[]; readonly high: readonly number[] }
  /** The number of players of a game; see {@link GameSpec} (default: it is not a game, and has one agent). */
  readonly players?: number
  /** Mean return at which it counts as solved. */
  readonly solvedAt?: number
  /** The number of episodes per evaluation. Lower it if episodes are expensive (default: 100). */
  readonly evaluationEpisodes?: number
  /** Whether a run first plays with random actions, and scales observations, actions and rewards that are far from 1 (default: true). */
  readonly rescale?: boolean
}

/** Describes an environment and creates instances. Workers import it from its file. */
export interface EnvironmentSpec<Action = number> extends EnvironmentInfo {
  make(random: Rng): Environment<Action>
}

/**
 * A game, in which all players act at once, as in the parallel form of PettingZoo. `observation` and `actions` describe one player.
 * `reset` and `step` write the observations of all players, one after the other. All players use one model, so each observation must end
 * with the number of its player, as a one-hot vector. `step` takes one action per player, and returns the reward of the first player.
 */
export interface GameSpec extends EnvironmentSpec<Float32Array> {
  readonly players: number
}

/** An environment with discrete or continuous actions. */
export type AnyEnvironmentSpec = EnvironmentSpec<number | Float32Array>

/** Only the fields of a description that are data. */
export function infoOf(environment: EnvironmentInfo): EnvironmentInfo {
  const { id, observation, actions, title, bounds, players, solvedAt, evaluationEpisodes, rescale } = environment
  return present({ id, observation, actions, title, bounds, players, solvedAt, evaluationEpisodes, rescale })
}

/** The number of values in an observation. */
export function widthOf({ observation }: Pick<EnvironmentInfo, 'observation'>): number {
  return observation.reduce((a, b) => a * b, 1)
}

/** The number of values in an action: 1 if the actions are discrete. */
export function actionWidthOf({ actions, bounds }: EnvironmentInfo): number {
  return bounds === undefined ? 1 : actions
}

/** Describes the observations and actions, for messages and comparisons. */
export function spacesOf({ observation, actions, bounds }: EnvironmentInfo): string {
  return `observations [${observation.join(', ')}] and ${actions} ${bounds === undefined ? 'discrete' : 'continuous'} ${actions === 1 ? 'action' : 'actions'}`
}
