import { isModuleFile } from '../../../base/files/module-file.ts'
import { ConfigError } from '../../../base/errors.ts'
import { Model } from '../../../nn/model.ts'
import type { AgentSpec } from '../../../run/agents/plan-agent.ts'
import { importUserModule } from '../../../run/user-code/user-module.ts'
import type { AgentWorkload } from '../../../experiments/workloads/workload.ts'
import { hiddenUnitsOf } from '../../../experiments/workloads/own-defaults.ts'
import type { RunOption, RunSettings } from '../../options/run-options.ts'
import { flagOf } from '../../../workflows/flags.ts'

/**
 * The workload with the model of `--model`, if it is given.
 * @throws {ConfigError} if any other of the flags for tables is given
 */
export async function withAgentFlags(
  workload: AgentWorkload,
  { model, ...others }: RunSettings,
  ofTables: readonly RunOption[],
): Promise<AgentWorkload> {
  const foreign = ofTables.filter(({ name }) => name in others).map(({ name }) => flagOf(name))
  if (foreign.length > 0)
    throw new ConfigError(`${foreign.join(', ')}: does not apply — ${workload.id} trains an agent, which reads no table`)
  return model === undefined ? workload : { ...workload, model: await agentModelOf(model) }
}

/** @throws {ConfigError} unless the text is `mlp:64,64`, or a file that exports a model */
async function agentModelOf(text: string): Promise<NonNullable<AgentSpec['model']>> {
  const hidden = hiddenUnitsOf(text)
  if (hidden) return { hidden }
  if (!isModuleFile(text))
    throw new ConfigError(
      `--model: unknown model '${text}' for an agent — expected hidden layer sizes such as mlp:64,64, or your own file such as ./my-model.ts`,
    )
  const exported = await importUserModule(text)
  const found = [exported['default'], ...Object.values(exported)].find((value) => value instanceof Model)
  if (found !== undefined) return found
  const got = Object.keys(exported).join(', ') || 'no exports'
  throw new ConfigError(`--model: ${text} exports no model — expected one such as nn.actorCritic({ state: [4], actions: 2 }), got ${got}`)
}
