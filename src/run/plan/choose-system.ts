import { ConfigError, PeerLostError } from '../../base/errors.ts'
import { warn, warningScope } from '../../base/warn.ts'
import { readConfig } from '../../engine/records/run-folder.ts'
import { hasOpenWorkers } from '../../fabric/host-choice.ts'
import { forgetHosts } from '../../fabric/hosts/ready-hosts.ts'
import { systems } from '../../systems/index.ts'
import { savedWorkers } from '../launch/auto-workers.ts'
import { givenWorkers } from '../launch/spread.ts'
import type { TrainSpec } from '../options/spec.ts'
import { learnsAsOne, type Prepared, preparedFor, trainsNetworks } from './candidates.ts'
import { advisedSystems, choiceOf, type ChosenSystem } from './choice.ts'
import { isOnHosts, placementsOf, spreadFor } from './placements.ts'
import { type PlanOptions, planPlaced, withRunWorkers } from './plan.ts'

/**
 * Finds the fastest system that runs on the fabric, fits into memory, and learns the same as one worker.
 * @throws {ConfigError} if no system can train the model
 */
export async function chooseSystem(given: TrainSpec, options: PlanOptions = {}): Promise<ChosenSystem> {
  using _warnings = warningScope()
  const { system: _, ...rest } = given
  const kept = savedSystem(rest)
  if (kept !== undefined) return { system: kept, reason: `auto: ${kept}, as in the run that is resumed` }
  if (rest.workers === 1 || (rest.workers === undefined && !isOnHosts(rest))) return alone
  const prepared = preparedFor(rest)
  const spec = await withRunWorkers(rest, prepared)
  if (!hasOpenWorkers(spec) && (givenWorkers(spec) ?? 1) === 1) return alone
  try {
    return await fastestSystem(spec, prepared, options)
  } catch (error) {
    if (!(error instanceof PeerLostError) || spec.restarts === 0) throw error
    warn(`${error.message}; the hosts are measured again`)
    forgetHosts()
    return await fastestSystem(spec, prepared, options)
  }
}

const alone: ChosenSystem = { system: 'solo', reason: 'auto: solo, for one worker' }

/** A new measurement could give another system, which may not accept the checkpoint. Only `solo` is replaced if workers are added. */
function savedSystem(spec: TrainSpec): string | undefined {
  const saved = spec.resume !== undefined && savedWorkers(spec) ? readConfig(spec.resume)?.system : undefined
  return saved === 'solo' ? undefined : saved
}

async function fastestSystem(spec: TrainSpec, prepared: Prepared, options: PlanOptions): Promise<ChosenSystem> {
  const onHosts = isOnHosts(spec)
  const placements = onHosts ? await placementsOf(spec, options.signal) : [spreadFor(spec)]
  if (placements[0]!.workers === 1) return { system: 'bsp', reason: 'auto: bsp, for any number of workers' }
  const advised = onHosts || spec.network ? advisedSystems : []
  const considered = Object.values(systems).filter((each) => trainsNetworks(each) && (learnsAsOne(each) || advised.includes(each.id)))
  const plan = await planPlaced({ ...spec, systems: considered }, prepared, placements, options)
  const chosen = choiceOf(plan)
  if (chosen) return chosen
  // `fsdp` usually needs the least memory.
  const refused = plan.leftOut.find(({ system, reason }) => system === 'fsdp' && reason.startsWith('memory:')) ?? plan.leftOut[0]
  const fix = refused?.reason.startsWith('memory:') ? 'add hosts or memory, or use a smaller model or batch; ' : ''
  throw new ConfigError(
    `auto: no system can train this — ${refused?.system}: ${refused?.reason} (${fix}tutti plan --all lists the reason for each system)`,
  )
}
