import { throwIfAborted } from '../../base/abort.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { unlabelled } from '../../data/rows/unlabelled.ts'
import { compileByLength } from '../compile-by-length.ts'
import type { LossName } from '../losses.ts'
import { type MetricName, metricOf } from '../metrics.ts'
import { evaluationGraph } from '../training-graph.ts'
import { rowForm, rowKindOf } from './model-rows.ts'
import type { TrainedModel } from './trained-model.ts'
import type { DeviceChoice } from '../device-choice.ts'
import type { Graph } from '../graph/graph.ts'
import type { Model } from '../model.ts'
import type { CompileWith } from '../runtime/device/for-predictions.ts'
import { evaluationArrays } from './evaluation-arrays.ts'
import { gpuBatchSize } from './gpu-batch-size.ts'

const cpuBatchSize = 16

/** Some rows as the input of a network, with their targets. */
export interface LabelledBlock {
  readonly rows: number
  readonly inputs: ArrayLike<number>
  readonly targets: ArrayLike<number>
}

interface Scoring extends DeviceChoice {
  readonly loss: LossName
  readonly metric: MetricName
  readonly signal: AbortSignal
}

/** Computes the loss and the metric of a network with one input, as its training does. */
export async function scoreNetwork(
  { model, values, table }: TrainedModel,
  blocks: AsyncIterable<LabelledBlock> | Iterable<LabelledBlock>,
  { loss, metric, signal, device, precision }: Scoring,
): Promise<{ readonly loss: number; readonly metric: number }> {
  const { padding } = rowForm(model, table)
  const graphOf = (each: Model): Graph => evaluationGraph(each, loss, metric)
  const gpu = device === 'gpu' && (await import('../runtime/device/for-predictions.ts'))
  const batchSize = gpu ? gpuBatchSize(graphOf(model), rowKindOf(table)) : cpuBatchSize
  const compileWith: CompileWith = (chosen) => compileByLength(model, graphOf, padding, { batchSize, ...chosen })
  await using executable = await (gpu ? gpu.compileForPredictions(Object.values(values) as F32[], compileWith, precision) : compileWith({}))
  const arrays = evaluationArrays(executable, values)
  const bound = executable.bind(arrays)
  // The last batch repeats its rows, so that the rows without weight are valid, too.
  const fill = (name: string, given: ArrayLike<number>): void =>
    arrays[name]?.set(Array.from(arrays[name], (_, at) => given[at % given.length]!))
  const tallies = new Float64Array(arrays['tally']?.length ?? 0)
  let [sum, weight] = [0, 0]
  for await (const { rows, inputs, targets } of blocks)
    for (const { start, end } of cutRange({ start: 0, end: rows }, batchSize)) {
      const ofBatch = (all: ArrayLike<number>): number[] => {
        const width = all.length / rows
        return Array.from({ length: (end - start) * width }, (_, at) => all[start * width + at]!)
      }
      const labels = ofBatch(targets).map((value) => (loss === 'cross-entropy' ? Math.max(unlabelled, value) : value))
      fill(Object.keys(model.inputs)[0]!, ofBatch(inputs))
      fill('target', labels)
      arrays['weight']!.fill(0).fill(1, 0, end - start)
      await bound.run()
      throwIfAborted(signal)
      sum += arrays['loss']![0]!
      weight += loss === 'cross-entropy' ? labels.filter((label) => label !== unlabelled).length : end - start
      for (const at of tallies.keys()) tallies[at]! += arrays['tally']![at]!
    }
  return { loss: sum / weight, metric: metricOf(metric).value(sum / weight, tallies, weight) }
}
