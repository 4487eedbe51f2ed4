import { upTo } from '../../base/up-to.ts'
import { warn } from '../../base/warn.ts'
import type { Dataset } from '../../data/dataset.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { take } from '../../data/rows/take.ts'
import { namedInputs } from '../../nn/inference/match-arrays.ts'
import type { Model } from '../../nn/model.ts'
import { tokenRanges } from '../../nn/token-range.ts'

/** The number of rows that are compared. */
const sampleRows = 64

/**
 * Warns if each label is the token at its own position. transformers expects that, because it shifts the labels inside its loss. Without that
 * loss, the model would learn to copy its input.
 */
export function warnOfUnshiftedLabels(model: Model, data: Dataset): void {
  if (data.target?.dtype !== 'int32' || rowLength(data.target) < 2) return
  const [steps, width] = [rowLength(data.target), rowLength(data.features)]
  const inputs = namedInputs(model)
  // An encoder may well read the labels.
  const ofDecoder = inputs.filter(({ name }) => name === 'decoder_input_ids')
  const candidates = (ofDecoder.length > 0 ? ofDecoder : inputs).filter(({ shape }) => shape.length === 1 && shape[0] === steps)
  if (candidates.length === 0 || tokenRanges(model.graph, Object.keys(model.inputs)[0]!).length === 0) return
  const { features, target } = take(data, Math.min(sampleRows, data.rows))
  const [tokens, labels] = [features.values, target!.values]
  const scored = upTo(labels.length).filter((at) => labels[at]! >= 0)
  const copied = candidates.find(({ start }) =>
    scored.every((at) => labels[at] === tokens[Math.floor(at / steps) * width + start + (at % steps)]),
  )
  if (copied && scored.some((at) => labels[at]! > 1))
    warn(
      `the labels equal the input ${copied.name}, and tutti does not shift them, so the model learns to copy its input (for a causal language model, make each label the next token, and the last one -100)`,
    )
}
