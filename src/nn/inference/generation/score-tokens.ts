import { groupBy } from '../../../base/group-by.ts'
import type { F32, NumericArray } from '../../../base/memory/dtype.ts'
import { unlabelled } from '../../../data/rows/unlabelled.ts'
import { roundedLength } from '../../../data/text-length.ts'
import { Predictor, type PredictorOptions } from '../../predictor.ts'
import type { TokenRow } from '../../pretrained/chat/example-rows.ts'
import { takeTurn } from '../../runtime/turn.ts'
import { canShorten, shorten, stepsOf } from '../../shorten.ts'
import { rowForm } from '../model-rows.ts'
import type { TrainedModel } from '../trained-model.ts'
import type { DeviceChoice } from '../../device-choice.ts'
import { compile, type CompileOptions } from '../../runtime/compile.ts'
import { requireTokens, tokenRanges } from '../../token-range.ts'
import { evaluationGraph } from '../../training-graph.ts'
import { evaluationArrays } from '../evaluation-arrays.ts'
import { isLong } from '../few-rows.ts'
import { gpuBatchSize } from '../gpu-batch-size.ts'
import { peekValues } from '../unseen-values.ts'

/** Compiles a language model for rows of at most `length` tokens. `width` is the length to which they must be padded. */
export async function predictorFor(trained: TrainedModel, length: number, options: PredictorOptions): Promise<[Predictor, width: number]> {
  const { model, values, table } = trained
  const width = widthsOf(trained)(length)
  const short = shorten(model, width)
  return [await Predictor.open(short, values, options, rowForm(short, table)), width]
}

function widthsOf({ model, table }: TrainedModel): (length: number) => number {
  const isFixed = table.text!.source !== undefined || !canShorten(model)
  return (length) => (isFixed ? stepsOf(model) : Math.min(stepsOf(model), roundedLength(length)))
}

/** Each width needs its own compilation, so a GPU gets at most three: a power of two for the longest row, its half and its quarter. */
function gpuWidthsOf(trained: TrainedModel, rows: readonly TokenRow[]): (length: number) => number {
  const widthOf = widthsOf(trained)
  const least = powerOfTwo(rows.reduce((longest, { input }) => Math.max(longest, input.length), 1)) / 4
  return (length) => widthOf(Math.max(least, powerOfTwo(length)))
}

const powerOfTwo = (atLeast: number): number => 2 ** Math.ceil(Math.log2(atLeast))

export interface ScoreOptions extends DeviceChoice {
  readonly intraOpThreads: number
  readonly signal?: AbortSignal | undefined
  readonly onProgress?: (event: { readonly done: number; readonly total: number }) => void
}

/** The sum of the cross-entropies of all targets, and their number. The perplexity is exp(loss / tokens). */
export async function scoreTokens(trained: TrainedModel, rows: readonly TokenRow[], options: ScoreOptions) {
  const { intraOpThreads, device, precision, signal, onProgress } = options
  const [{ model, origin, table }, values] = [trained, peekValues(trained)]
  const gpuModule = device === 'gpu' ? await import('../../runtime/device/for-predictions.ts') : undefined
  using gpu = gpuModule && new gpuModule.ModelOnDevice(Object.values(values) as F32[], precision)
  const widthOf = gpu ? gpuWidthsOf(trained, rows) : widthsOf(trained)
  const sums = { loss: 0, tokens: 0 }
  let done = 0
  for (const alike of groupBy(rows, ({ input }) => widthOf(input.length))) {
    const short = shorten(model, widthOf(alike[0].input.length))
    const graph = evaluationGraph(short, 'cross-entropy', 'loss')
    // On the CPU, one row already makes large products, and its scores take much memory.
    const batchSize = gpu ? Math.min(gpuBatchSize(graph, 'texts'), powerOfTwo(alike.length)) : 1
    const onCpu = { intraOpThreads, driver: origin || isLong(short) ? 'auto' : 'onnxruntime' } as const
    const compileWith = (chosen: Partial<CompileOptions>) => compile(graph, { batchSize, ...chosen })
    await using executable = await (gpu ? gpu.compile(compileWith) : compileWith(onCpu))
    const arrays = evaluationArrays(executable, values)
    const bound = executable.bind(arrays)
    const [name = ''] = Object.keys(model.inputs)
    const [tokens, targets, ranges] = [arrays[name]!, arrays['target']!, tokenRanges(graph, name)]
    arrays['weight']!.fill(1)
    for (let start = 0; start < alike.length; start += batchSize) {
      const batch = alike.slice(start, start + batchSize)
      fillBatch(tokens, batch, 'input', batchSize, table.text!.padding)
      fillBatch(targets, batch, 'target', batchSize, unlabelled)
      requireTokens(tokens, ranges, `predict: ${name} cannot be used`)
      await bound.run()
      sums.loss += arrays['loss']![0]!
      for (const token of targets) if (token !== unlabelled) sums.tokens++
      done += batch.length
      onProgress?.({ done, total: rows.length })
      await takeTurn(signal)
    }
  }
  return sums
}

/** `filler` follows each row, and replaces the rows that the last batch lacks. */
function fillBatch(into: NumericArray, batch: readonly TokenRow[], part: 'input' | 'target', batchSize: number, filler: number): void {
  const width = into.length / batchSize
  into.fill(filler)
  for (const [at, row] of batch.entries()) into.set(row[part].slice(0, width), at * width)
}
