/** `config.json`, whose version holds for the whole record of a run. */
import type { Format, Plain } from './format.ts'
import { rulesOf030, rulesOf040, rulesOf050 } from './row-rules.ts'

export const recordFormat: Format = {
  kind: 'tutti-run',
  version: 2,
  fields: ['format', 'recordVersion'],
  migrations: [withRowRules, withEpochs, withSeparateBodies, withoutFlagOfRelease].map((migrate) => ({ upTo: 1, migrate })),
}

function withRowRules({ preparationVersion = 1, ...config }: Plain): Plain {
  return { ...config, rowRules: [rulesOf030, rulesOf040][preparationVersion - 1] ?? rulesOf050 }
}

/** Since 0.5.0, a workload gives `sblast` at least 30 epochs. Each epoch is one step. */
function withEpochs(config: Plain): Plain {
  const steps = config['preflight']?.steps
  return config['system'] === 'sblast' && steps < 30 ? { ...config, recipe: { epochs: steps } } : config
}

/** In 0.2.0, which had no option `stepSpread`, the policy and the critic did not share a body for images. */
function withSeparateBodies(config: Plain): Plain {
  const { system, systemOptions } = config
  if (!['rl-a3c', 'rl-impala'].includes(system) || systemOptions?.stepSpread !== undefined) return config
  return { ...config, systemOptions: { ...systemOptions, shareBody: false } }
}

/** 0.5.0 marked the flags of its fits. */
function withoutFlagOfRelease(config: Plain): Plain {
  const { options } = config
  if (!options?.fit?.flags) return config
  const { isUntyped: _, ...flags } = options.fit.flags
  return { ...config, options: { ...options, fit: { ...options.fit, flags } } }
}

/**
 * A planned configuration as version 1 had it. The comparisons of that version found their runs by its hash.
 * @param programHash - That of a stored run, because the systems with roles now have another one
 */
export function asFirstConfig({ format: _, ...config }: Plain, programHash: string): Plain {
  const { shareBody: __, ...systemOptions } = config['systemOptions']
  return { ...config, recordVersion: 1, systemOptions, programHash }
}
