/**
 * Differential privacy protects the rows of the clients, so only the noisy updates may depend on them. Preprocessing, baselines and the
 * files that describe the table use the held-out rows instead, which belong to the server.
 */
import { ConfigError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import { findSystem } from '../../systems/index.ts'
import { rowRulesOf } from '../launch/same-rows.ts'
import type { TrainSpec } from '../options/spec.ts'

/** Whether a run promises differential privacy. A resumed run of an earlier version keeps its preprocessing. */
export function promisesPrivacy({ system, systemOptions = {}, resume }: Pick<TrainSpec, 'system' | 'systemOptions' | 'resume'>): boolean {
  return system !== undefined && system !== 'auto' && findSystem(system).isPrivate?.(systemOptions) === true && rowRulesOf(resume).hidesRows
}

/** @throws {ConfigError} if no rows are held out */
export function openRows(heldOut: Dataset | undefined): Dataset {
  if (heldOut) return heldOut
  throw new ConfigError(
    'privacy: the preprocessing must not learn from the clients — expected held-out rows for it, got none (hold out some rows)',
  )
}

/** The key of an option of `Pipeline.fit`: the rows from which its preprocessing learns, instead of the training rows. */
export const preparedFrom = Symbol('preparedFrom')

export interface OpenOptions {
  readonly [preparedFrom]?: Dataset
}
