import { capital } from '../../base/text/format.ts'
import { type AnyWorkload, metricOfWorkload, takes, type WorkloadOptions } from '../../experiments/workloads/workload.ts'
import { ConfigError } from '../../base/errors.ts'
import { requireReachable } from '../../nn/metrics.ts'
import { schedule } from '../../nn/schedule.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import { present } from '../../base/present.ts'
import { type OptimizerName, optimizers } from './optimizers.ts'
import { type RunSettings, spreadOf, type TrainingSettings, trainingNames, trainingOf } from './run-options.ts'
import { flagOf } from '../../workflows/flags.ts'
import type { AnySystem } from '../../systems/define.ts'
import type { OwnSettings } from '../../workflows/run/own-settings.ts'
import { forWorkflow } from './workflow-flags.ts'

/** Converts the settings of `tutti run` to options of `runWorkload`. @throws {ConfigError} for a flag that the workload does not accept */
export function workloadOptions(settings: RunSettings, workload: AnyWorkload): WorkloadOptions {
  const { seed, rows, set } = settings
  const [until, train] = [untilOf(settings, workload), trainOverrides(settings, workload)]
  return { ...spreadOf(settings), ...present({ seed, rows, systemOptions: set && Object.fromEntries(set), until, train }) }
}

/** When to stop. Undefined means the workload's default. */
export function untilOf({ epochs, steps, until }: TrainingSettings, workload: AnyWorkload): WorkloadOptions['until'] {
  requireTaken(workload, { 'until.epochs': epochs, 'until.metric': until })
  if (until !== undefined && workload.kind !== 'statistic') {
    const metric = workload.kind === 'agent' ? 'return' : metricOfWorkload(workload)
    if (![metric, `test${capital(metric)}`].includes(until.metric))
      throw new ConfigError(`--until: ${workload.id} has no metric ${until.metric} — expected ${metric}, such as ${metric}=${until.value}`)
    if (workload.kind === 'deep') requireReachable(metricOfWorkload(workload), until.value, workload.recipe.loss)
  }
  const chosen = present({ epochs, steps, metric: until?.value })
  return Object.keys(chosen).length === 0 ? undefined : chosen
}

/** The options of `train` that override the workload. Undefined if no training flag was given. */
export function trainOverrides(settings: TrainingSettings, workload: AnyWorkload): WorkloadOptions['train'] {
  const given = present(Object.fromEntries(trainingNames.map((name) => [name, settings[name]])))
  if (Object.keys(given).length === 0) return undefined
  requireTaken(workload, given)
  if (workload.kind !== 'deep') return given as WorkloadOptions['train']
  const { optimizer, learningRate, momentum, weightDecay, schedule: shape, warmup, patience } = settings
  const changes = present({ learningRate, momentum, weightDecay })
  const { recipe } = workload
  const base = shape ?? recipe.schedule
  const asked = optimizer && usualOptimizer(optimizer, learningRate, recipe.optimizer)
  const options = present({
    ...trainingOf(settings),
    gradClipNorm: settings.gradClipNorm === 'none' ? undefined : settings.gradClipNorm,
    optimizer: Object.keys(changes).length === 0 ? asked : changedOptimizer(asked ?? recipe.optimizer, changes, optimizer),
    schedule: warmup === undefined ? shape : schedule.warmup(warmup, base),
    earlyStopping: patience === undefined ? undefined : { patience },
  })
  // An explicit undefined overrides the clipping of the workload.
  return settings.gradClipNorm === 'none' ? { ...options, gradClipNorm: undefined } : options
}

/**
 * An optimiser with its default options. sgd and lars have no default learning rate, so they need the flag, unless the workload uses the
 * same optimiser.
 */
function usualOptimizer(kind: OptimizerName, learningRate: number | undefined, ofRecipe: OptimizerSpec): OptimizerSpec {
  if (kind !== 'sgd' && kind !== 'lars') return optimizers[kind]()
  if (learningRate === undefined && ofRecipe.kind === kind) return ofRecipe
  if (learningRate === undefined)
    throw new ConfigError(`--optimizer: ${kind} has no default learning rate — expected --learning-rate, such as 0.01`)
  return optimizers[kind]({ learningRate })
}

function changedOptimizer(
  optimizer: OptimizerSpec,
  changes: Readonly<Record<string, number>>,
  name: string = optimizer.kind,
): OptimizerSpec {
  const unknown = Object.keys(changes).filter((name) => !(name in optimizer))
  if (unknown.length > 0) throw new ConfigError(`${flagOf(unknown[0]!)}: ${name} has no such option`)
  return { ...optimizer, ...changes }
}

/**
 * @param given - The values by their library names
 * @throws {ConfigError} naming the flags that the workload does not accept
 */
function requireTaken(workload: AnyWorkload, given: Readonly<Record<string, unknown>>): void {
  const foreign = Object.keys(given).filter((name) => given[name] !== undefined && !takes(workload, name))
  if (foreign.length === 0) return
  if (workload.kind === 'deep') throw new ConfigError(`${flagOf(foreign[0]!)}: does not apply — ${workload.id} trains no agent`)
  const how = workload.kind === 'agent' ? 'trains an agent' : 'is not a network'
  const fix = foreign.includes('device') ? 'leave the flag out' : 'use --steps for its length, and --set for options of the system'
  throw new ConfigError(`${foreign.map(flagOf).join(', ')}: does not apply — ${workload.id} ${how} (${fix})`)
}

/** The settings of `tutti run --data`, as options of the workflow that reads the file and makes its workload. */
export function ownSettingsOf(settings: RunSettings, system?: AnySystem): OwnSettings {
  const { system: _, until: _until, steps, epochs, globalBatchSize, loss, partition, optimizer: name, ...others } = forWorkflow(settings)
  // Only the kind of the optimiser matters here. It decides the default model.
  const optimizer = name && usualOptimizer(name, 1, optimizers.adam())
  const train = present({ globalBatchSize, loss, partition, optimizer })
  const systemOptions = settings.set && Object.fromEntries(settings.set)
  return { ...others, ...present({ system, systemOptions }), until: present({ steps, epochs }), train } as OwnSettings
}
