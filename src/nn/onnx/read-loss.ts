import { DataError, TuttiError } from '../../base/errors.ts'
import { warn } from '../../base/warn.ts'
import { isBatchDim } from '../graph/graph.ts'
import { lossOfRows } from '../own-loss.ts'
import type { Network } from './network.ts'

const perRow = "a loss needs one value per row: use reduction='none', and never sum or average over the batch"

/**
 * Adds the output `loss` of a file to its graph.
 * @param readNodes - Reads the nodes that only the loss needs
 * @param isRequired - Otherwise an unusable loss is left out with a warning, because the model can still predict
 * @throws {DataError} if a required loss cannot be read, or mixes rows
 */
export function readLoss(network: Network, readNodes: () => void, isRequired: boolean): void {
  try {
    readNodes()
    const result = network.get('loss')
    if (result?.kind !== 'computed') throw new DataError('it does not depend on the inputs — expected a loss, got a constant')
    network.builder.output('loss', lossOfRows(result.value))
  } catch (error) {
    if (!(error instanceof TuttiError)) throw error
    const reason = error.message.replace(/^import: /, '')
    const text = /reduction=|unsupported operators/.test(reason) ? reason : `${reason} (${perRow})`
    if (isRequired) throw new DataError(`import: the output loss cannot be used: ${text}`, {}, error)
    warn(`import: the output loss is left out: ${text}`)
  }
}

/** Adds the output that a model predicts once it has been trained with its loss. If that cannot be read, the model keeps predicting the loss. */
export function readPrediction(network: Network, readNodes: () => void, name: string): void {
  try {
    readNodes()
  } catch (error) {
    if (!(error instanceof TuttiError)) throw error
    warn(`import: the output ${name} is left out: ${error.message.replace(/^import: /, '')}`)
  }
  const result = network.get(name)
  if (result?.kind === 'computed' && result.value.dtype === 'float32' && isBatchDim(result.value.shape[0]))
    network.builder.output('prediction', result.value)
}
