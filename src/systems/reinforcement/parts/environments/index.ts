import { ConfigError } from '../../../../base/errors.ts'
import { importWorkerFile, type WorkerExport } from '../../../../engine/job/worker-file.ts'
import type { AnyEnvironmentSpec } from '../environment.ts'
import { games } from '../games/index.ts'
import { acrobot } from './acrobot.ts'
import { cartPole, cartPoleNoVelocity } from './cart-pole.ts'
import { catchBall } from './catch.ts'
import { cliffWalk } from './cliff-walk.ts'
import { gridNamed, listedGrids } from './grids.ts'
import { blockingMaze, maze } from './mazes.ts'
import { memoryChain } from './memory-chain.ts'
import { minAtar } from './minatar/index.ts'
import { mountainCar, mountainCarContinuous } from './mountain-car.ts'
import { pendulum } from './pendulum.ts'
import { cliffWalking, frozenLake, frozenLake8x8, taxi } from './toy-text.ts'

/** Environments of this package, by id. */
export const environments: Readonly<Record<string, AnyEnvironmentSpec>> = Object.fromEntries(
  [
    cartPole,
    cartPoleNoVelocity,
    acrobot,
    mountainCar,
    mountainCarContinuous,
    pendulum,
    catchBall,
    memoryChain,
    frozenLake,
    frozenLake8x8,
    cliffWalking,
    taxi,
    cliffWalk,
    maze,
    blockingMaze,
    ...listedGrids,
    ...minAtar,
    ...games,
  ].map((spec) => [spec.id, spec]),
)

/** The environment of this package with an id, including grid worlds of other sizes. @throws {ConfigError} if that size is invalid */
export function builtInEnvironment(id: string): AnyEnvironmentSpec | undefined {
  return Object.hasOwn(environments, id) ? environments[id] : gridNamed(id)
}

/** How a job names an environment: by id, or an export of a user's file. */
export type EnvironmentReference = string | WorkerExport

/** Whether a value describes an environment. */
export function isEnvironmentSpec(value: unknown): value is AnyEnvironmentSpec {
  if (typeof value !== 'object' || value === null) return false
  const { id, observation, actions, make } = value as Partial<AnyEnvironmentSpec>
  return typeof id === 'string' && Array.isArray(observation) && Number.isInteger(actions) && typeof make === 'function'
}

/** Resolves the environment of a job. @throws {ConfigError} if it does not exist */
export async function findEnvironment(reference: EnvironmentReference | undefined): Promise<AnyEnvironmentSpec> {
  const found = typeof reference === 'object' ? await exportedBy(reference) : builtInEnvironment(reference ?? '')
  if (isEnvironmentSpec(found)) return found
  throw new ConfigError(
    `environment: ${JSON.stringify(reference) ?? 'none was named'} — expected one of ${Object.keys(environments).join(', ')}`,
  )
}

async function exportedBy(reference: WorkerExport): Promise<unknown> {
  const module = await importWorkerFile(reference, 'environment: its file')
  return module[reference.export]
}
