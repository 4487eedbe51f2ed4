/** Divides the options of `fit` and `train` into those for the sites and those for the coordinator. */
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import type { SpreadOptions, TrainSpec } from '../../run/options/spec.ts'
import type { AnySystem } from '../../systems/define.ts'
import { findSystem, isOwnSystem } from '../../systems/index.ts'
import { defaultOptions, offeredSystem } from '../shared/offered.ts'
import type { Training } from '../shared/training.ts'
import type { RecordSpec } from './launch-sites.ts'
import { defaultsOf } from './site-defaults.ts'
import type { SiteTable } from './site-table.ts'
import { workerOptionNames } from '../../base/worker-option-names.ts'

/** The sites are the workers, and their owners set their limits. Scores come from the method `score` of the table. */
const foreignOptions = [
  ...workerOptionNames.filter((name) => name !== 'restarts' && name !== 'timeoutMs'),
  ...['network', 'faults', 'partition'],
  ...[
    'memory',
    'passes',
    'intraOpThreads',
    'driver',
    'backend',
    'device',
    'precision',
    'recompute',
    'costs',
    'microBatches',
    'lastBatch',
    'warmUpSteps',
  ],
  ...['validation', 'earlyStopping', 'keepBest', 'evaluateEvery', 'augmentation'],
]

/** @throws {ConfigError} for an option that does not apply between sites */
export function recordSpec(spec: SpreadOptions): RecordSpec {
  const foreign = foreignOptions.find((name) => ![undefined, 'auto'].includes(Reflect.get(spec, name)))
  if (foreign)
    throw new ConfigError(`sites: the option ${foreign} does not apply to the rows of a group (leave it out)`, { option: foreign })
  const { out, resume, overwrite, restarts, timeoutMs } = spec
  return present({ out, resume, overwrite, restarts, timeoutMs })
}

/** A lost site costs little more than this much work, in seconds. */
const checkpointSeconds = 10

type Given = Pick<TrainSpec, 'resume' | 'seed' | 'systemOptions' | 'checkpointEverySeconds'>

/** @throws {ConfigError} unless the sites offer the system */
export function commonTraining(spec: Given, named: string | AnySystem, { sizes, selection }: SiteTable): Omit<Training, 'job'> {
  const found = findSystem(named)
  if (!isOwnSystem(found)) throw new ConfigError(`sites: ${found.id} is not built in, and no code is sent to a site`)
  const system = offeredSystem(found.id)
  const systemOptions = {
    ...defaultOptions(system, sizes.length, selection.leastCount, defaultsOf(spec.resume)),
    ...present(spec.systemOptions ?? {}),
  }
  const { seed = 1, checkpointEverySeconds = checkpointSeconds } = spec
  return { system: system.id, systemOptions: systemOptions as Training['systemOptions'], seed, checkpointEverySeconds }
}
