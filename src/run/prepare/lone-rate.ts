import { note } from '../../base/warn.ts'
import type { Recipe } from '../../systems/define.ts'

/** With at least this many rows each, or at most this many workers, the built-in workloads are stable at their full rate. */
const stable = { rows: 8, workers: 4 } as const

/**
 * The optimiser of workers that step alone. The noise of SGD grows with the learning rate divided by the rows of a step, so a rate that
 * suits the global batch makes a worker with few rows diverge. The lower rate keeps the noise of four workers. Adam scales its steps itself.
 */
export function loneOptimizer({ optimizer, globalBatchSize }: Recipe, workers: number): Recipe['optimizer'] {
  const neededRows = stable.rows * workers
  if (optimizer.kind !== 'sgd' || workers <= stable.workers || globalBatchSize >= neededRows) return optimizer
  const learningRate = (optimizer.learningRate * stable.workers) / workers
  note(
    `The learning rate is ${Number(learningRate.toPrecision(3))} instead of ${optimizer.learningRate}, because each of the ${workers} workers steps alone with fewer than ${stable.rows} rows. To keep the rate, use a global batch of ${neededRows} rows.`,
  )
  return { ...optimizer, learningRate }
}
