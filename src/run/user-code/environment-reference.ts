import { existsSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { ConfigError } from '../../base/errors.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { integerIn, type Kind, kinds, requireKind } from '../../base/option-checks.ts'
import type { AgentInput } from '../../systems/reinforcement/parts/agent.ts'
import { type AnyEnvironmentSpec, widthOf } from '../../systems/reinforcement/parts/environment.ts'
import { builtInEnvironment, environments, isEnvironmentSpec } from '../../systems/reinforcement/parts/environments/index.ts'
import { describeGym, gymEnvironment } from '../../systems/reinforcement/parts/gym/gym-environment.ts'
import { isGymId } from '../../systems/reinforcement/parts/gym/gym-id.ts'
import { prepareUserModule } from './user-module.ts'

/** An environment, and how workers find it: by id, by its description, or by file, hash and export. */
export interface FoundEnvironment {
  readonly reference: AgentInput['environment']
  readonly environment: AnyEnvironmentSpec
}

/**
 * @param name - The id of a built-in environment, `gym:` and an id of Gymnasium, or a file such as `./my-environment.ts`
 * @throws {ConfigError} if there is no such environment
 */
export async function environmentNamed(name: string): Promise<FoundEnvironment> {
  const own = builtInEnvironment(name)
  if (own !== undefined) return { reference: name, environment: own }
  if (isGymId(name)) {
    const info = await describeGym(name)
    return { reference: info, environment: gymEnvironment(info) }
  }
  if (/^[./\\]|\.([mc]?[jt]s|tsx)$/.test(name) || (/[/\\]/.test(name) && existsSync(name))) return environmentIn(name)
  const expected = ' — expected an id that tutti environment lists, gym:ID, or a file such as ./my-environment.ts'
  throw new ConfigError(`environment: no environment ${name}${suggestionFor(name) || expected}`)
}

/** Also recognises Gymnasium's spelling, such as `CartPole-v1`, and an id without its family, such as `breakout`. */
function suggestionFor(name: string): string {
  const ids = Object.keys(environments)
  const plain = name.replace(/-v\d+$/, '').replaceAll(/(?<=[a-z])(?=[A-Z])/g, '-')
  return didYouMean(ids.find((id) => id.endsWith(`/${plain.toLowerCase()}`)) ?? plain, ids)
}

async function environmentIn(file: string): Promise<FoundEnvironment> {
  const { path, sha256 } = await prepareUserModule(file)
  const exported = (await import(pathToFileURL(path).href).catch((error: unknown) => {
    throw new ConfigError(`environment: ${file} cannot be loaded — ${String(error).split('\n')[0]}`, { file })
  })) as Readonly<Record<string, object>>
  // One description may be exported under two names, such as its own and `default`.
  const names = Object.keys(exported).filter((key, i, all) => all.findIndex((other) => exported[other] === exported[key]) === i)
  const complete = names.filter((key) => isEnvironmentSpec(exported[key]))
  const found =
    complete.length > 0 ? complete : names.filter((key) => ['make', 'observation'].some((field) => field in Object(exported[key])))
  if (found.length !== 1 || found[0] === undefined) {
    const got = found.join(', ') || names.join(', ') || 'no exports'
    throw new ConfigError(
      `environment: ${file} does not say which it is — expected one export { id, observation, actions, make }, got ${got}`,
    )
  }
  const environment = exported[found[0]] as object
  requireEnvironmentSpec(`environment ${file}`, environment)
  return { reference: { path, sha256, export: found[0] }, environment }
}

/** The largest sizes of a custom environment. */
const most = { observation: 1_000_000, actions: 65_536, players: 64, evaluationEpisodes: 10_000 } as const

const optional = ({ expected, fits }: Kind): Kind => ({ expected, fits: (value) => value === undefined || fits(value) })

const shape: Kind = {
  expected: `a shape of positive integers, such as [4] or [channels, height, width], with at most ${most.observation} values`,
  fits: (value) =>
    Array.isArray(value) && value.length > 0 && value.every(kinds.count.fits) && widthOf({ observation: value }) <= most.observation,
}

function boundsFor({ actions, players }: AnyEnvironmentSpec): Kind {
  if (players !== undefined) return { expected: 'none, because the actions of a game are discrete', fits: () => false }
  const isSide = (side: unknown): side is number[] => Array.isArray(side) && side.length === actions && side.every(Number.isFinite)
  return {
    expected: `{ low, high }, two arrays with ${actions} finite ${actions === 1 ? 'number' : 'numbers'} each, and low below high`,
    fits: (value) => {
      const { low, high } = Object(value) as Record<string, unknown>
      return isSide(low) && isSide(high) && low.every((limit, i) => limit < high[i]!)
    },
  }
}

/**
 * Checks the fields of a custom environment, without creating an instance.
 * @param where - The start of the error message
 * @throws {ConfigError} naming the first field that is wrong
 */
export function requireEnvironmentSpec(where: string, value: object): asserts value is AnyEnvironmentSpec {
  const spec = value as AnyEnvironmentSpec
  const fields: Readonly<Record<keyof AnyEnvironmentSpec, Kind>> = {
    id: kinds.text,
    title: optional(kinds.text),
    observation: shape,
    actions: integerIn(1, most.actions),
    players: optional(integerIn(2, most.players)),
    bounds: optional(boundsFor(spec)),
    solvedAt: optional(kinds.number),
    evaluationEpisodes: optional(integerIn(1, most.evaluationEpisodes)),
    rescale: optional(kinds.flag),
    make: { expected: 'a function that returns a new environment', fits: (make) => typeof make === 'function' },
  }
  for (const [name, kind] of Object.entries(fields)) requireKind(where, name, kind, spec[name as keyof AnyEnvironmentSpec])
}
