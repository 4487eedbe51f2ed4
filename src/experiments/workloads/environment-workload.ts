/** Any environment as a workload, whose id is the name of the environment. */
import { isModuleFile } from '../../base/files/module-file.ts'
import type { EnvironmentInfo } from '../../systems/reinforcement/parts/environment.ts'
import { builtInEnvironment } from '../../systems/reinforcement/parts/environments/index.ts'
import { isGymId } from '../../systems/reinforcement/parts/gym/gym-id.ts'
import { defaultSteps, defaultSystemsOf } from '../../run/agents/agent-defaults.ts'
import { environmentNamed } from '../../run/user-code/environment-reference.ts'
import type { AgentWorkload } from './workload.ts'

/** @param name - An id or a file, as for `train` @throws {ConfigError} if there is no such environment */
export async function environmentWorkload(name: string): Promise<AgentWorkload> {
  const { environment } = await environmentNamed(name)
  return { ...workloadOf(name, environment), ...(environment.solvedAt !== undefined && { until: environment.solvedAt }) }
}

/**
 * Like {@link environmentWorkload}, but it loads no file and starts no Python. Such environments get the default systems for discrete
 * actions. Undefined if the name is not that of an environment.
 */
export function workloadOfName(name: string): AgentWorkload | undefined {
  if (typeof name !== 'string') return undefined
  const environment = isGymId(name) || isModuleFile(name) ? { id: name, observation: [], actions: 0 } : builtInEnvironment(name)
  return environment && workloadOf(name, environment)
}

/** The return at which a workload stops by default. */
export async function targetOf({ until, data }: AgentWorkload): Promise<number | undefined> {
  return until ?? (await environmentNamed(data)).environment.solvedAt
}

function workloadOf(name: string, environment: EnvironmentInfo): AgentWorkload {
  return {
    kind: 'agent',
    id: name,
    title: environment.title ?? environment.id,
    data: name,
    dataOptions: {},
    defaultSystems: defaultSystemsOf(environment),
    maxSteps: defaultSteps,
    systemOptions: {},
    source: 'none',
  }
}
