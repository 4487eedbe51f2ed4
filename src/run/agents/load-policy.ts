import { ConfigError, DataError } from '../../base/errors.ts'
import { Policy } from './policy.ts'
import { loadModel, type TrainedModel } from '../../nn/inference/trained-model.ts'
import { kinds, requireKind, requireOptions } from '../../base/option-checks.ts'
import { memoryWidthOf, outputWidthOf } from '../../systems/reinforcement/parts/acting/greedy-play.ts'
import {
  type AnyEnvironmentSpec,
  type EnvironmentInfo,
  type EnvironmentSpec,
  spacesOf,
} from '../../systems/reinforcement/parts/environment.ts'
import { builtInEnvironment } from '../../systems/reinforcement/parts/environments/index.ts'
import { environmentNamed } from '../user-code/environment-reference.ts'

/**
 * Loads a policy that a run or `policy.save` has written. A file never makes tutti run other code. So unless the environment is built in,
 * name it in `environment` before you evaluate or animate the policy; `act` works without it.
 * @param from - An ONNX file, or a run folder that contains `model.onnx`
 * @param options - The environment to play in, as for `train`. It may differ from that of the training, if it has the same shape.
 * @typeParam Action - `Float32Array` if the actions are continuous
 * @throws {DataError} if the file has no policy; {ConfigError} if the policy does not fit the environment
 */
export async function loadPolicy<Action = number>(from: string, options: { readonly environment?: string } = {}): Promise<Policy<Action>> {
  requireKind('loadPolicy', 'path', kinds.text, from)
  requireOptions('loadPolicy', options, { environment: kinds.text })
  return policyOf(loadModel(from), from, options.environment)
}

/** The policy of a network that was loaded from the path `from`. @param asked - The environment that the caller has named */
export async function policyOf<Action = number>(model: TrainedModel, from: string, asked: string | undefined): Promise<Policy<Action>> {
  const saved = model.table.policy?.environment
  const named = asked === undefined ? undefined : (await environmentNamed(asked)).environment
  const environment = named ?? (saved && (builtInLike(saved) ?? described(saved)))
  if (environment === undefined)
    throw new DataError(`policy: ${from} names no environment — expected a file from an agent's run (or name the environment)`)
  if (saved === undefined ? !canActIn(model, environment) : spacesOf(saved) !== spacesOf(environment))
    throw new ConfigError(
      `policy: ${from} does not fit ${environment.id} — expected a policy for ${spacesOf(environment)}, got ${saved ? `one for ${spacesOf(saved)}` : 'another model'}`,
    )
  return new Policy(model, environment as EnvironmentSpec<Action>)
}

/** A custom environment may have the id of a built-in one, so the spaces must match, too. */
function builtInLike(saved: EnvironmentInfo): AnyEnvironmentSpec | undefined {
  const own = builtInEnvironment(saved.id)
  return own && spacesOf(own) === spacesOf(saved) ? own : undefined
}

/** An environment that is known only by its description. */
function described(saved: EnvironmentInfo): AnyEnvironmentSpec {
  return {
    ...saved,
    make() {
      throw new ConfigError(
        `policy: ${saved.id} is not built in — expected its file or its id in the option environment (--environment in the terminal)`,
      )
    },
  }
}

/** Checks a model whose file does not describe its environment. */
function canActIn({ model }: TrainedModel, { observation, actions }: EnvironmentInfo): boolean {
  const state = model.graph.inputs.find(({ name }) => name === 'state')
  return state?.shape.slice(1).join() === observation.join() && outputWidthOf(model) >= actions + memoryWidthOf(model)
}
