import { elementsPerSample } from '../../graph/graph.ts'
import { modelFromJSON } from '../../nn/model.ts'
import { evaluationGraph } from '../../nn/training-graph.ts'
import type { TrainJob } from '../job/job.ts'

/** The number of sums that the metric of a job needs in addition to the loss. */
export function tallyLength({ model, loss, metric }: Pick<TrainJob, 'model' | 'loss' | 'metric'>): number {
  const tally = evaluationGraph(modelFromJSON(model), loss, metric).outputs.find(({ name }) => name === 'tally')
  return tally === undefined ? 0 : elementsPerSample(tally.shape)
}
