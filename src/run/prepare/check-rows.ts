import type { Dataset } from '../../data/dataset.ts'
import { tensorBlocks } from '../../data/disk/blocks.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { elementCount, elementsPerSample, formatShape, outputNamed } from '../../nn/graph/graph.ts'
import { hasClassesFirst, type LossName, rowsOfLogits } from '../../nn/losses.ts'
import { type InputSpec, inputType, type Model } from '../../nn/model.ts'
import { requireTokens, tokenRanges } from '../../nn/token-range.ts'
import { factsOf, hasRecipe } from '../../data/facts/tensor-facts.ts'
import type { SplitFacts } from '../../data/facts/split-facts.ts'
import { ignoredTarget } from '../../data/rows/unlabelled.ts'
import { targetOf } from '../../nn/training-graph.ts'
import { joinedParts } from '../../nn/join-inputs.ts'
import { isTransposed } from '../../nn/inference/match-arrays.ts'

/** The datasets that have been scanned, with the limits that they were checked against. */
const known = new WeakMap<Dataset, string>()

/**
 * Checks that a model can be trained or scored on a dataset. Scans each dataset only once for the same model and loss.
 * @throws {ConfigError} if the shapes or element types do not match
 * @throws {DataError} naming the row, if a token is outside the embedding table or a target is out of range
 */
export function checkRows(model: Model, data: Dataset, loss: LossName): void {
  checkInputShape(model, data)
  checkTargetShape(model, data, loss)
  const [name, input] = Object.entries(model.inputs)[0] as [string, InputSpec]
  const ranges = tokenRanges(model.graph, name)
  const { scale, shift } = data.normalize
  if (ranges.length > 0 && inputType(input).dtype === 'float32' && (scale !== 1 || shift !== 0))
    throw new ConfigError(
      `${model.name}: the ids in ${data.name} would be scaled with its numbers — expected no normalize (scale the numbers beforehand)`,
    )
  const classes = rowsOfLogits(outputNamed(model.graph, 'output').shape).at(-1)
  const key = JSON.stringify([ranges, tokenRanges(model.graph, 'target'), loss, classes])
  if (known.get(data) === key) return
  for (const { first, block } of ranges.length > 0 ? tensorBlocks(data.features) : [])
    requireTokens(block.values, ranges, `data: ${data.name} cannot be read by ${model.name}`, first)
  checkLabels(model, data, loss)
  known.set(data, key)
}

/** The part of {@link checkRows} that needs no preprocessed features. */
export function checkLabels(model: Model, data: Dataset, loss: LossName): void {
  checkTargetShape(model, data, loss)
  const labelRanges = loss === 'model' ? tokenRanges(model.graph, 'target') : []
  for (const { first, block } of labelRanges.length > 0 && data.target ? tensorBlocks(data.target) : [])
    requireTokens(block.values, labelRanges, `data: the labels of ${data.name} cannot be read by ${model.name}`, first)
  if (loss === 'cross-entropy') checkClasses(model, data)
  if (loss === 'binary-cross-entropy') checkTargets(model, data, 0, 1, '0 to 1')
}

/** @throws {DataError} naming the row, if a class number has no logit */
export function checkClasses(model: Model, data: Dataset): void {
  const last = Number(rowsOfLogits(outputNamed(model.graph, 'output').shape).at(-1)) - 1
  checkTargets(model, data, -1, last, `0 to ${last}, or −1 for a target to ignore`)
}

function checkTargets({ name }: Model, { name: set, target }: Dataset, least: number, most: number, expected: string): void {
  const isWithin = ({ ranges }: SplitFacts) => ranges?.lowest.every((low, at) => low >= least && ranges.highest[at]! <= most)
  if (target?.dtype === 'int32' && hasRecipe(target) && factsOf(target).every(isWithin)) return
  for (const { first, block } of target ? tensorBlocks(target) : []) {
    const { values } = block
    const wrong = values.findIndex((value) => !(value >= least && value <= most) && !(least < 0 && value === ignoredTarget))
    if (wrong < 0) continue
    const row = first + Math.floor(wrong / rowLength(block))
    throw new DataError(
      `data: ${set} has a target that ${name} cannot predict — expected ${expected}, got ${values[wrong]} in row ${row}`,
      {
        row,
      },
    )
  }
}

function checkInputShape(model: Model, data: Dataset): void {
  const [name, input] = Object.entries(model.inputs)[0] as [string, InputSpec]
  const { shape, dtype } = inputType(input)
  const expected = elementCount(shape)
  const got = rowLength(data.features)
  if (expected !== got) {
    throw new ConfigError(
      `${model.name}: input ${name} takes [${shape.join(', ')}] = ${expected} elements per row — ${data.name} has [${data.features.shape.slice(1).join(', ')}] = ${got}`,
    )
  }
  if (dtype === 'float32' && data.vocabulary && tokenRanges(model.graph, name).length === 0) {
    throw new ConfigError(`${model.name}: input ${name} takes numbers — ${data.name} has tokens (begin with nn.embedding)`)
  }
}

function checkTargetShape(model: Model, data: Dataset, loss: LossName): void {
  if (loss === 'cross-entropy' && data.target?.dtype !== 'int32') {
    throw new ConfigError(
      `${model.name}: cross-entropy needs class numbers — ${data.name} has ${data.target?.dtype ?? 'no'} targets (use mean-squared-error)`,
    )
  }
  const output = outputNamed(model.graph, 'output').shape
  const target = elementsPerSample(targetOf(model, loss).shape)
  const given = data.target ? rowLength(data.target) : 0
  if (target !== given && loss === 'model') {
    const labels = joinedParts(model.graph, 'target').map((part) => part.name)
    throw new ConfigError(
      `${model.name}: its loss reads ${target} labels per row — ${data.name} has ${given} (give it the targets [${labels.join(', ')}])`,
    )
  }
  const row = data.target?.shape.slice(1) ?? []
  const ofOutput = output.slice(loss === 'cross-entropy' && hasClassesFirst(output) ? 2 : 1).map(Number)
  if (loss !== 'model' && isTransposed(row, ofOutput))
    throw new ConfigError(
      `${model.name}: the targets of ${data.name} have another layout — expected ${formatShape(ofOutput)}, got ${formatShape(row)} (transpose them)`,
    )
  if (target !== given && loss === 'cross-entropy' && given > 1 && given === output.at(-1)) {
    const fix =
      output.length === 2 ? 'give class numbers, or use binary-cross-entropy for several labels' : 'put the classes of a sequence last'
    throw new ConfigError(`${model.name}: ${loss} needs ${target} target values per row — ${data.name} has ${given} (${fix})`)
  }
  if (target !== given) {
    const hint = given === 1 && data.target?.dtype !== 'int32' ? ` (task: 'classification' reads its numbers as classes)` : ''
    throw new ConfigError(`${model.name}: ${loss} needs ${target} target values per row — ${data.name} has ${given}${hint}`)
  }
  const outputs = rowsOfLogits(output).at(-1)
  if (loss === 'cross-entropy' && data.classes && typeof outputs === 'number' && outputs < data.classes.length) {
    throw new ConfigError(
      `${model.name}: has ${outputs} outputs per row — ${data.name} has ${data.classes.length} classes (make the last layer wider)`,
    )
  }
}
