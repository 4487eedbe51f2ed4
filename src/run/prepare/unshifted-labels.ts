import { upTo } from '../../base/up-to.ts'
import { DataError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { take } from '../../data/rows/take.ts'
import { namedInputs } from '../../nn/inference/match-arrays.ts'
import type { Model } from '../../nn/model.ts'
import { tokenRanges } from '../../nn/token-range.ts'

/** The number of rows that are compared. */
const sampleRows = 64

/**
 * transformers expects each label to be the token at its own position, because it shifts the labels inside its loss. Without that loss,
 * the model would learn to copy its input.
 * @throws {DataError} for such labels
 */
export function requireShiftedLabels(model: Model, data: Dataset): void {
  if (data.target?.dtype !== 'int32' || rowLength(data.target) < 2) return
  const [steps, width] = [rowLength(data.target), rowLength(data.features)]
  const named = namedInputs(model)
  const inputs = named.length > 0 ? named : [{ name: Object.keys(model.inputs)[0]!, shape: [width], start: 0 }]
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
    throw new DataError(
      `train: the labels equal the input ${copied.name}, so the model would learn to copy it — expected the next token as each label, and -100 as the last one (shift them, or write your own loss)`,
    )
}
