/** The parts of a job that differ on a GPU. */
import { createHash } from 'node:crypto'
import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { type ParameterLayout, withFrozenApart } from '../../engine/parameters/layout.ts'
import { passesOverZeros } from '../../engine/parameters/update-rule.ts'
import { needsHost } from '../../engine/program/needs-host.ts'
import { updatesAtOnce } from '../../engine/program/one-step.ts'
import type { Program } from '../../engine/program/program.ts'
import { isSpread } from '../../engine/sharding/parameter-shard.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { Training } from './check-combination.ts'

/** @param tables - The embedding tables of which a batch uses only some rows */
export function planOnGpu(
  training: Training,
  program: Program,
  layout: ParameterLayout,
  tables: readonly string[],
  optimizer: OptimizerSpec,
): Pick<TrainJob, 'program' | 'layout' | 'isOneStep' | 'onDevices'> {
  const { spec, settings } = training
  const { workers } = training.spread
  if (spec.recompute && Object.keys(program.pieces ?? {}).length > 1) {
    const fix = 'use microBatches, or the option recompute of gpipe'
    throw new ConfigError(
      faultText('train: recompute does not work with this system', 'one that keeps a step whole, such as bsp', 'one that cuts it', fix),
    )
  }
  // L-BFGS needs the loss for its line search.
  const isOneStep = optimizer.kind !== 'lbfgs' && updatesAtOnce(program, workers)
  // A device updates single rows only within the program that has computed their gradients.
  const candidates = isOneStep && settings.microBatches === 1 ? layout.ranges.filter(({ name }) => tables.includes(name)) : []
  const sparseTables = candidates.filter((range) => passesOverZeros(optimizer, range)).map(({ name }) => name)
  const keepsApart = spec.model instanceof TrainedModel && !isSpread(program, workers)
  return {
    program: { ...program, sparseTables },
    layout: keepsApart ? withFrozenApart(layout) : layout,
    ...(isOneStep && { isOneStep }),
    ...(mayExchangeOnDevices(training, program, optimizer) && {
      onDevices: { isForced: spec.exchange === 'device', trustsNetwork: spec.trustedNetwork === true },
    }),
  }
}

/** @throws {ConfigError} if the user has chosen `device`, and the run needs the host */
function mayExchangeOnDevices({ spec, spread, system }: Training, program: Program, optimizer: OptimizerSpec): boolean {
  if (spread.workers === 1 || spec.exchange === 'host') return false
  const isSimulated = spread.fabric === 'virtual' || spec.network !== undefined
  const obstacle = isSimulated ? 'a simulated network' : optimizer.kind === 'lbfgs' ? 'L-BFGS' : needsHost(program)
  if (obstacle === undefined || spec.exchange !== 'device') return obstacle === undefined
  const what = `train: ${system.id} cannot exchange on the GPUs, because ${obstacle} needs the host`
  throw new ConfigError(faultText(what, 'the exchange auto or host', 'device', 'leave the option out'))
}

/** Reading all values of a large model would take seconds, and any further training changes these too. */
const hashedAtEachEnd = 256

/** Tells a resumed run whether it has the frozen parameters that a checkpoint lacks. Undefined if the model has none. */
export function frozenHashOf({ model, values }: TrainedModel): string | undefined {
  const frozen = model.parameters.filter(({ update }) => update === 'nothing').flatMap(({ name }) => values[name] ?? [])
  const hash = createHash('sha256')
  for (const own of frozen) hash.update(Float32Array.of(...own.slice(0, hashedAtEachEnd), ...own.slice(-hashedAtEachEnd)))
  return frozen.length === 0 ? undefined : hash.digest('hex').slice(0, 16)
}
