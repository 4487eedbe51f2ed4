/** Checks that a system, an environment, a model and the number of workers fit together. */
import { counted } from '../../base/text/format.ts'
import { ConfigError } from '../../base/errors.ts'
import type { Model } from '../../nn/model.ts'
import { memoryWidthOf } from '../../systems/reinforcement/parts/acting/greedy-play.ts'
import {
  type AgentForm,
  acceptsEnvironment,
  agentFormOf,
  type EnvironmentKind,
  kindOf,
} from '../../systems/reinforcement/parts/agent-form.ts'
import type { EnvironmentInfo } from '../../systems/reinforcement/parts/environment.ts'
import { systems } from '../../systems/index.ts'
import type { AnySystem, RoleSystem } from '../../systems/define.ts'

type Options = Readonly<Record<string, unknown>>

/** A system that learns by acting. */
export type AgentSystem = RoleSystem & { readonly agent: AgentForm }

const kindNames: Readonly<Record<EnvironmentKind, string>> = {
  discrete: 'discrete actions',
  continuous: 'continuous actions',
  'one-hot': 'one-hot observations',
  games: 'several players',
}

/** @throws {ConfigError} if the system cannot learn in the environment */
export function agentSystem(system: AnySystem, environment: EnvironmentInfo): AgentSystem {
  const agent = agentFormOf(system)
  if (system.kind === 'roles' && agent !== undefined && acceptsEnvironment(agent, environment)) return { ...system, agent }
  const kind = kindOf(environment)
  const others = systemsWhose((form) => form.accepts.includes(kind))
  if (agent === undefined) throw new ConfigError(`train: ${system.id} learns from rows — expected data, or for an environment ${others}`)
  const needs = agent.accepts.map((each) => kindNames[each]).join(' or ')
  throw new ConfigError(`train: ${system.id} needs ${needs}, but ${environment.id} has ${kindNames[kind]} — expected one of ${others}`)
}

/** The ids of the built-in systems whose agent passes a test, for error messages. */
export function systemsWhose(passes: (agent: AgentForm) => boolean): string {
  const found = Object.values(systems).filter((each) => agentFormOf(each) && passes(agentFormOf(each)!))
  return found.map(({ id }) => id).join(', ')
}

/** The roles that get too few workers, and the number of workers that they lack together. */
function missingRoles({ code, agent }: RoleSystem, workers: number, options: Options) {
  const names = Object.keys(code.roles)
  const needs = workers === 1 && agent?.worksAlone ? {} : (agent?.needs?.(options) ?? Object.fromEntries(names.map((name) => [name, 1])))
  const shape = { rows: 0, width: 0, classes: 0, ownRows: 0, worldSize: workers, maxSteps: 1, options, input: {}, isSparse: false }
  const played = Array.from({ length: workers }, (_, rank) => code.roleOf?.(rank, shape) ?? names[0])
  const lackOf = (name: string): number => (needs[name] ?? 0) - played.filter((each) => each === name).length
  const roles = names.filter((name) => lackOf(name) > 0)
  return { roles, count: roles.reduce((sum, name) => sum + lackOf(name), 0), haveSome: roles.some((name) => played.includes(name)) }
}

/** The default number of workers: as few as the roles need. The user must ask for more than 256, which may come from a typo. */
export function fewestWorkers(system: RoleSystem, options: Options): number {
  return Math.min(256, 1 + missingRoles(system, 1, options).count)
}

/** Checks that each role gets its workers, because a learner without enough actors would wait forever. */
export function requireEveryRole(system: RoleSystem, workers: number, options: Options): void {
  const { roles, count, haveSome } = missingRoles(system, workers, options)
  const fewest = system.agent?.fewest?.(options) ?? workers + count
  if (workers < fewest)
    throw new ConfigError(
      `${system.id}: with ${counted(workers, 'worker')}, ${haveSome ? 'too few have' : 'none has'} the role ${roles.join(', ')} — expected at least ${fewest} workers (raise workers)`,
      { unfitWorkers: workers },
    )
}

/** @throws {ConfigError} unless the model has the inputs and outputs that the system needs in this environment */
export function requireFit(model: Model, { id, agent }: AgentSystem, environment: EnvironmentInfo, options: Options): void {
  const { count, meaning } = agent.outputs(environment, options)
  const memory = agent.takesMemory?.(options) === true ? memoryWidthOf(model) : 0
  const own = model.graph.inputs.filter(({ name }) => name in model.inputs)
  const [outputs] = model.graph.outputs.filter(({ name }) => name === 'output').map(({ shape }) => Number(shape[1]))
  const text = (name: string, shape: readonly unknown[]): string => `${name} [${shape.join(', ')}]`
  const expected = [text('state', environment.observation), ...(memory > 0 ? [text('memory', [memory])] : [])]
  const got = own.map(({ name, shape }) => text(name, shape.slice(1)))
  if (got.length === expected.length && expected.every((input) => got.includes(input)) && outputs === count + memory) return
  const columns = `${count + memory}, ${meaning}${memory > 0 ? ', then the next memory' : ''}`
  throw new ConfigError(
    `train: ${model.name} does not fit ${id} on ${environment.id} — expected ${expected.join(', ')} → ${columns}, got ${got.join(', ')} → ${outputs}`,
  )
}
