import { groupBy } from '../../../base/group-by.ts'
import { present } from '../../../base/present.ts'
import { roundedLength } from '../../../data/text-length.ts'
import { Predictor, type PredictorOptions } from '../../predictor.ts'
import type { TokenRow } from '../../pretrained/chat/example-rows.ts'
import { paddedRows } from '../../pretrained/text-rows.ts'
import { takeTurn } from '../../runtime/turn.ts'
import { canShorten, shorten, stepsOf } from '../../shorten.ts'
import { rowForm } from '../model-rows.ts'
import type { TrainedModel } from '../trained-model.ts'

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

export interface ScoreOptions {
  readonly intraOpThreads: number
  readonly signal?: AbortSignal | undefined
  readonly onProgress?: (event: { readonly done: number; readonly total: number }) => void
}

/** The sum of the cross-entropies of all targets, and their number. The perplexity is exp(loss / tokens). */
export async function scoreTokens(trained: TrainedModel, rows: readonly TokenRow[], { intraOpThreads, signal, onProgress }: ScoreOptions) {
  const widthOf = widthsOf(trained)
  const sums = { loss: 0, tokens: 0 }
  let done = 0
  for (const alike of groupBy(rows, ({ input }) => widthOf(input.length))) {
    // One row already makes large products, and its scores take much memory.
    const [opened, width] = await predictorFor(trained, alike[0].input.length, { batchSize: 1, intraOpThreads })
    await using predictor = opened
    const [steps, vocabulary] = predictor.shape as [number, number]
    for (const { input, target } of alike) {
      const padded = paddedRows([input.slice(0, width)], width, trained.table.text!.padding)
      const { values } = await predictor.predict(padded, present({ signal }))
      for (const [at, token] of target.slice(0, steps).entries()) {
        if (token < 0) continue
        sums.loss += crossEntropy(values.subarray(at * vocabulary, (at + 1) * vocabulary), token)
        sums.tokens++
      }
      onProgress?.({ done: ++done, total: rows.length })
      await takeTurn(signal)
    }
  }
  return sums
}

function crossEntropy(logits: Float32Array, token: number): number {
  let [highest, sum] = [Number.NEGATIVE_INFINITY, 0]
  for (let at = 0; at < logits.length; at++) if (logits[at]! > highest) highest = logits[at]!
  for (let at = 0; at < logits.length; at++) sum += Math.exp(logits[at]! - highest)
  return Math.log(sum) + highest - logits[token]!
}
