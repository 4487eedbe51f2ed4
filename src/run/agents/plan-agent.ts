import { present } from '../../base/present.ts'
import { defaultSystem } from '../../systems/default-system.ts'
import { ConfigError } from '../../base/errors.ts'
import { Model } from '../../nn/model.ts'
import type { StateBody } from '../../nn/models/state-body.ts'
import { type Kind, kinds, required, requireKind, requireOptions } from '../../base/option-checks.ts'
import type { AgentInput } from '../../systems/reinforcement/parts/agent.ts'
import { type AgentForm, acceptsEnvironment, seesImages } from '../../systems/reinforcement/parts/agent-form.ts'
import { type EnvironmentInfo, type EnvironmentSpec, spacesOf, widthOf } from '../../systems/reinforcement/parts/environment.ts'
import { resolveOptions, type AnySystem, type RoleSystem } from '../../systems/define.ts'
import { findSystem } from '../../systems/index.ts'
import { readManifest, refusalOf } from '../../engine/checkpoint/checkpoint.ts'
import { environmentNamed, type FoundEnvironment } from '../user-code/environment-reference.ts'
import { defaultSteps, defaultSystemsOf } from './agent-defaults.ts'
import { planRoles, type RolePlan } from '../plan-roles.ts'
import { givenWorkers, spreadOf, workersOf } from '../launch/spread.ts'
import { spreadOptions } from '../options/known-options.ts'
import type { RunOptions, SpreadOptions } from '../options/spec.ts'
import { type AgentSystem, agentSystem, fewestWorkers, requireEveryRole, requireFit, systemsWhose } from './check-agent.ts'
import { resumedOptions } from '../resumed-options.ts'

type Options = Readonly<Record<string, unknown>>

/** The options of `train` for an agent. Without `workers`, each role of the system gets one worker. */
export interface AgentSpec extends SpreadOptions {
  /** An id from `tutti environment`, such as `cart-pole`, or a file that exports a custom environment, such as `./my-environment.ts`. */
  readonly environment: string
  /** The system (default: `rl-a3c` with one worker and `rl-impala` with more; `rl-ppo` for continuous actions; `rl-mappo` for games). */
  readonly system?: string | AnySystem
  /**
   * The agent's network, or only its hidden layers, such as `{ hidden: [128, 128] }` (default: the system's network for the shape of the
   * observations).
   */
  readonly model?: Model | StateBody
  /**
   * When to stop: after `steps` environment steps of all workers together (default: 1000000), or when the mean return of an evaluation
   * reaches `return`.
   */
  readonly until?: { readonly steps?: number; readonly return?: number }
  /** Steps between evaluations (default: 10000, and more for images). */
  readonly evaluateEvery?: number
  /**
   * Episodes per evaluation. By default, an evaluation plays 10 episodes, but 100 if it may reach `until.return` or is the last one. For
   * large images, the numbers are 3 and 10.
   */
  readonly evaluationEpisodes?: number
  /** Time between checkpoints, in seconds (default: 60). */
  readonly checkpointEverySeconds?: number
}

const known = {
  ...spreadOptions,
  environment: required(kinds.text),
  model: true,
  until: kinds.object,
  evaluateEvery: kinds.count,
  evaluationEpisodes: kinds.count,
  checkpointEverySeconds: kinds.notNegative,
} as const

/** An evaluation plays all its episodes at once, so their number limits its memory. */
const mostEvaluationEpisodes = 10_000

const modelKind: Kind = {
  expected: 'a model (nn.actorCritic, nn.dqn, …), or hidden layers such as { hidden: [64, 64] }',
  fits: (value) => value instanceof Model || (value instanceof Object && value.constructor === Object),
}

/** Everything that is decided about an agent's run before the workers start. */
export interface AgentPlan extends RolePlan {
  readonly model: Model
  readonly environment: EnvironmentSpec
  readonly agent: AgentForm
}

/** Checks the options and builds the job. @throws {ConfigError} if an option is invalid */
export async function planAgent(spec: AgentSpec, options: RunOptions = {}): Promise<AgentPlan> {
  requireOptions('train', spec, known)
  const { until = {} } = spec
  requireOptions('until', until, { steps: kinds.count, return: kinds.number })
  const found = await environmentNamed(spec.environment)
  const chosen = findSystem(spec.system ?? defaultSystem(defaultSystemsOf(found.environment), { ...spec, workers: workersOf(spec) }))
  const { agent } = agentSystem(chosen, found.environment)
  const plan = await planWith(spec, options, found, chosen as RoleSystem, agent)
  const resume = plan.job.checkpoint?.resume
  if (resume === undefined) return plan
  const spaces = spacesWithBounds(found.environment)
  const { spaces: saved = spaces } = readManifest(resume).state
  if (saved !== spaces) throw refusalOf(resume)('an environment with', saved, spaces, 'start a new run')
  return plan
}

const isFile = (reference: FoundEnvironment['reference']): boolean => typeof reference === 'object' && 'sha256' in reference

/** The facts about an environment that must not change during a run. */
function spacesWithBounds(environment: EnvironmentInfo): string {
  const { bounds, players } = environment
  const range = bounds ? ` from ${bounds.low.join(', ')} to ${bounds.high.join(', ')}` : ''
  return `${spacesOf(environment)}${range}${players ? ` for ${players} players` : ''}`
}

async function planWith(
  spec: AgentSpec,
  { workload }: RunOptions,
  { reference, environment }: FoundEnvironment,
  chosen: RoleSystem,
  agent: AgentForm,
): Promise<AgentPlan> {
  const system = { ...chosen, agent }
  const { steps: maxSteps = defaultSteps, return: target } = spec.until ?? {}
  const set = present(spec.systemOptions ?? {})
  const episodes = spec.evaluationEpisodes !== undefined && agent.episodesOption && { [agent.episodesOption]: spec.evaluationEpisodes }
  const defaults = { ...agent.defaults?.(environment, set, workersOf(spec)), ...resumedOptions(chosen, spec.resume) }
  const options = resolveOptions(system, { ...defaults, ...episodes, ...set })
  const workers = givenWorkers(spec) ?? fewestWorkers(system, options)
  requireEveryRole(system, workers, options)
  const model = modelFor(system, environment, options, spec.model)
  requireFit(model, system, environment, options)
  const players = environment.players === undefined ? {} : { players: environment.players }
  const input: AgentInput = { environment: reference, model: model.toJSON(), ...players, ...evaluationOf(spec, agent, environment) }
  const recorded = { maxSteps, environment: environment.id, evaluateEvery: input.evaluateEvery }
  const spaces = spacesWithBounds(environment)
  const plan = await planRoles(chosen, spec, {
    ...{ spread: spreadOf({ ...spec, workers }, system), options, input, maxSteps, remembered: { spaces } },
    // The user may repair the file before the run resumes.
    matched: isFile(reference) ? { ...input, environment: spaces } : input,
    ...(target !== undefined && { stopAt: { metric: target, better: 'higher' } }),
    described: {
      workload: workload ?? `${system.id}/${environment.id}`,
      samplesPerStep: 1,
      options: { ...recorded, ...(target !== undefined && { until: { return: target } }) },
    },
  })
  return { ...plan, model, environment, agent }
}

/** Whether a system learns a table instead of a network. */
export const learnsTable = (agent: AgentForm): boolean => agent.accepts.includes('one-hot') || agent.grownModel !== undefined

function modelFor({ id, agent }: AgentSystem, environment: EnvironmentInfo, options: Options, given: AgentSpec['model']): Model {
  if (given === undefined) return agent.model(environment, options)
  requireKind('train', 'model', modelKind, given)
  if (learnsTable(agent)) {
    const got = given instanceof Model ? given.name : 'hidden layers'
    const others = systemsWhose((form) => acceptsEnvironment(form, environment) && !learnsTable(form))
    throw new ConfigError(`train: ${id} learns a table — expected no model, got ${got} (for a network, use one of ${others})`)
  }
  if (given instanceof Model) return given
  const built = (body: StateBody): Model => agent.model(environment, options, body)
  if (JSON.stringify(built({ kind: 'mlp', hidden: [1] })) === JSON.stringify(built({ kind: 'mlp', hidden: [2] })))
    throw new ConfigError(`train: ${id} chooses its hidden layers itself — expected a whole model, or none`)
  // Without a kind, images would get convolutions instead of these layers.
  return built(given.hidden === undefined ? given : { kind: 'mlp', ...given })
}

/** How often and how long to evaluate. Images make steps slower and episodes longer. */
function evaluationOf(spec: AgentSpec, agent: AgentForm, environment: EnvironmentInfo): Omit<AgentInput, 'environment' | 'model'> {
  const isLarge = seesImages(environment) && widthOf(environment) >= 10_000
  const episodes = spec.evaluationEpisodes ?? environment.evaluationEpisodes ?? (isLarge ? 10 : 100)
  if (episodes > mostEvaluationEpisodes)
    throw new ConfigError(`train: evaluationEpisodes — expected at most ${mostEvaluationEpisodes}, got ${episodes}`)
  const quickEpisodes = spec.evaluationEpisodes ?? Math.min(episodes, Math.max(3, Math.ceil(episodes / 10)))
  const target = spec.until?.return
  return {
    evaluateEvery: spec.evaluateEvery ?? (isLarge ? 250_000 : seesImages(environment) ? 50_000 : (agent.evaluateEvery ?? 10_000)),
    agentEvaluation: { episodes, quickEpisodes, ...(target !== undefined && { target }) },
  }
}
