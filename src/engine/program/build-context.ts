import { backwardOrder } from '../../nn/graph/transforms/bucket.ts'
import { sparseRows } from '../../nn/graph/transforms/sparse-rows.ts'
import { frozenTables } from '../../nn/graph/transforms/tables.ts'
import type { LossName } from '../../nn/losses.ts'
import type { Model } from '../../nn/model.ts'
import { parameterLength } from '../../nn/parameter.ts'
import { layerRows } from '../../nn/summary.ts'
import { trainingGraph } from '../../nn/training-graph.ts'
import type { BuildContext } from './parts.ts'

type OptionalFact = 'firstStep' | 'resumedHash' | 'optimizer' | 'clipsGradients' | 'exchangesBeside'

/**
 * Collects the facts about the model and the run that the `build` of a system gets.
 * @param batchRows - The global batch size
 */
export function buildContext(
  model: Model,
  loss: LossName,
  batchRows: number,
  run: Pick<BuildContext, 'worldSize' | 'steps' | 'evaluateEvery' | 'reproducible' | OptionalFact>,
): BuildContext & Required<Omit<BuildContext, OptionalFact>> {
  const graph = trainingGraph(model, loss)
  const ownRows = Math.max(1, Math.floor(batchRows / run.worldSize))
  return {
    ...run,
    globalBatchSize: batchRows,
    model,
    loss,
    graph,
    backwardOrder: backwardOrder(graph),
    parameterSizes: new Map(model.parameters.map((parameter) => [parameter.name, parameterLength(parameter)])),
    tables: [...sparseRows(graph, ownRows).uses.map(({ parameter }) => parameter), ...frozenTables(graph, ownRows)],
    layers: layerRows(model).filter(({ ops }) => ops[0] !== 'input'),
  }
}
