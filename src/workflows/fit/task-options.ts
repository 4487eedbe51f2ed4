import { ConfigError } from '../../base/errors.ts'
import { parseSplit } from '../../estimators/model-selection/split-rule.ts'
import { estimatorClasses } from '../../estimators/choose-estimator.ts'
import type { WorkflowOptions } from './workflow.ts'
import { requireDeviceChoice } from '../../nn/device-choice.ts'

const tasks = {
  ranking: { learns: 'values', model: 'a regressor', heldOut: 'queries', refused: ['weight', 'threshold'] },
  links: { learns: 'classes', model: 'a classifier', heldOut: 'edges', refused: ['weight', 'embed', 'positive', 'threshold'] },
} as const

/** @throws {ConfigError} for an option that does not suit `task`, or a GPU without an encoder */
export function requireTaskOptions(options: WorkflowOptions): void {
  const { task, within, estimator, split, metric } = options
  if (options.better !== undefined && task !== 'ranking')
    throw new ConfigError('better: it applies only to a ranking (add --task ranking, or leave it out)')
  if (within !== undefined && task !== 'ranking') throw new ConfigError('within: it names the queries of a ranking (add the task ranking)')
  if (options.device === 'gpu' && options.embed === undefined)
    throw new ConfigError(
      'device: estimators cannot use a GPU — expected a text encoder in --embed, got none (leave out the device, or train a network with tutti run)',
    )
  requireDeviceChoice('fit', options)
  if (task === undefined) return
  const { learns, model, heldOut, refused } = tasks[task]
  const unused = refused.find((name) => options[name] !== undefined)
  if (unused) throw new ConfigError(`${unused}: it does not apply to the task ${task} (leave it out)`)
  const rule = parseSplit(split)
  if (rule.kind === 'by' ? rule.column !== within : rule.kind !== 'random')
    throw new ConfigError(`split: the task ${task} holds out random ${heldOut} — expected a share such as random:20%, got ${split}`)
  if (estimator !== undefined && !(learns in estimatorClasses(estimator)))
    throw new ConfigError(`estimator: the task ${task} needs ${model} — expected one such as hist-gradient-boosting, got ${estimator}`)
  if (task === 'ranking' && /^ndcg/i.test(metric ?? ''))
    throw new ConfigError('metric: the search compares predicted grades — expected rmse, mae or r2 (leave it out; NDCG is always reported)')
}
