/**
 * What every system of agents is told, and what the clock of `virtual` makes of its work.
 * @packageDocumentation
 */
import { ConfigError } from '../errors.ts'
import { type Model, type ModelJSON, modelFromJSON } from '../nn/model.ts'
import type { Bound } from '../runtime/executable.ts'
import type { Site, Task } from '../train/roles/role.ts'
import type { EnvironmentSpec } from './environment.ts'
import { type EnvironmentReference, findEnvironment } from './environments/index.ts'

type Options = Readonly<Record<string, unknown>>

/** What an agent is told beside the options of its system. */
export interface AgentOptions {
  readonly environment: EnvironmentReference
  readonly model: ModelJSON
  /** Steps of the environment between two exams. */
  readonly evaluateEvery: number
}

/** The agent's part of a job's options. */
export function agentOptions(options: Options): AgentOptions {
  return options as unknown as AgentOptions
}

/** The network that a job names. @throws {ConfigError} for a job without one */
export function modelOf(options: Options): Model {
  const { model } = agentOptions(options)
  if (model !== undefined) return modelFromJSON(model)
  throw new ConfigError("fit: the system learns by acting, not from rows — expected train({ environment: 'cart-pole', system, … })")
}

/** The environment that a job names. */
export function* environmentOf(options: Options): Task<EnvironmentSpec> {
  return (yield findEnvironment(agentOptions(options).environment)) as EnvironmentSpec
}

/** Seconds of a pass, and of each of its rows, on the clock of `virtual`: about what one core takes for two layers of 64 units. */
const pass = { call: 15e-6, row: 0.75e-6 }

/**
 * A pass over `rows` states that moves the clock of `virtual`, too.
 * @param share - 1 for a forward pass, 3 with gradients and the update behind them
 * @param more - seconds that something else takes each time, such as a slow environment
 */
export function timed({ advance }: Pick<Site, 'advance'>, bound: Bound, rows: number, share = 1, more = 0): () => Task {
  return function* (): Task {
    yield bound.run()
    advance(share * (pass.call + rows * pass.row) + more)
  }
}
