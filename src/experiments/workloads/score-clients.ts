/** How well one model serves clients with different classes. An average over all test rows hides the clients that it fails. */
import { mean } from '../../base/statistics.ts'
import { upTo } from '../../base/up-to.ts'
import { partition } from '../../data/rows/partition.ts'
import type { ScoreModel } from './workload.ts'
import { deviceOf } from '../../nn/device-choice.ts'

/**
 * The mean accuracy of the worst tenth of the clients. Clients have no test rows, so each is scored on the test rows of all classes,
 * weighted by the classes of its training rows.
 */
export function worstTenth(accuracyOfClass: readonly number[], classesOfClients: readonly (readonly number[])[]): number {
  const scores = classesOfClients.map((classes) => mean(classes.map((label) => accuracyOfClass[label]!)))
  return mean(scores.toSorted((a, b) => a - b).slice(0, Math.ceil(scores.length / 10)))
}

/** Scores the clients of a federated system. Other systems have none. */
export const scoreClients: ScoreModel = async (model, test, run) => {
  const { data, config, partition: spec } = run
  const { clients } = config.systemOptions
  if (typeof clients !== 'number' || spec === undefined || spec.kind === 'shared') return {}
  const [labels, truth] = [data, test].map(({ target }) => target!.values as Int32Array) as [Int32Array, Int32Array]
  const { values } = await model.predict(test, deviceOf(run))
  const width = data.classes!.length
  const accuracyOfClass = upTo(width).map((label) => {
    const outputs = upTo(test.rows).flatMap((row) => (truth[row] === label ? [values.subarray(row * width, (row + 1) * width)] : []))
    return mean(outputs.map((own) => Number(own.indexOf(Math.max(...own)) === label)))
  })
  const { rows } = partition(data, clients, { ...spec, seed: config.seed })
  const classesOfClients = rows.map((own) => Array.from(own, (row) => labels[row]!))
  return { worstClients: worstTenth(accuracyOfClass, classesOfClients) }
}
