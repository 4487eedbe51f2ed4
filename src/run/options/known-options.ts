import { checksOf, kinds } from '../../base/option-checks.ts'
import * as table from './option-table.ts'

/** Options that `train` and `fit` share. */
export const spreadOptions = { ...checksOf(table.spreadOptions), network: kinds.object }
/** Callbacks and cancellation. */
export const run = { ...checksOf(table.runOptions), signal: kinds.signal }
/** Fields of `until`. */
export const endings = checksOf(table.ending)
/** Options of `train`. */
export const trainOptions = { ...checksOf(table.trainSpec), ...spreadOptions }
/** Options of `fit`. They include those of `run`, because estimators take both in one object. */
export const fitOptions = { ...checksOf(table.fitSpec), ...spreadOptions, ...run }
/** Options of `compare`. */
export const compareOptions = {
  ...checksOf(table.compareSpec),
  network: kinds.object,
  until: kinds.object,
  reach: kinds.object,
  train: kinds.object,
}
