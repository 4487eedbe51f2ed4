import type { Dataset } from '../../data/dataset.ts'
import { tensorBlocks } from '../../data/disk/blocks.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { elementCount, elementsPerSample, outputNamed } from '../../nn/graph/graph.ts'
import { type LossName, rowsOfLogits, targetType } from '../../nn/losses.ts'
import { type InputSpec, inputType, type Model } from '../../nn/model.ts'
import { requireTokens, tokenRanges } from '../../nn/token-range.ts'
import { factsOf, hasRecipe } from '../../data/facts/tensor-facts.ts'
import type { SplitFacts } from '../../data/facts/split-facts.ts'
import { ignoredTarget } from '../../data/rows/unlabelled.ts'

/** The datasets that have been scanned, with the limits that they were checked against. */
const known = new WeakMap<Dataset, string>()

/**
 * Checks that a model can be trained or scored on a dataset. Scans each dataset only once for the same model and loss.
 * @throws {ConfigError} if the shapes or element types do not match
 * @throws {DataError} naming the row, if a token is outside the embedding table or a target is out of range
 */
export function checkRows(model: Model, data: Dataset, loss: LossName): void {
  checkShapes(model, data, loss)
  const [name, input] = Object.entries(model.inputs)[0] as [string, InputSpec]
  const ranges = tokenRanges(model.graph, name)
  const { scale, shift } = data.normalize
  if (ranges.length > 0 && inputType(input).dtype === 'float32' && (scale !== 1 || shift !== 0))
    throw new ConfigError(
      `${model.name}: the ids in ${data.name} would be scaled with its numbers — expected no normalize (scale the numbers beforehand)`,
    )
  const classes = rowsOfLogits(outputNamed(model.graph, 'output').shape).at(-1)
  const key = JSON.stringify([ranges, loss, classes])
  if (known.get(data) === key) return
  for (const { first, block } of ranges.length > 0 ? tensorBlocks(data.features) : [])
    requireTokens(block.values, ranges, `data: ${data.name} cannot be read by ${model.name}`, first)
  if (loss === 'cross-entropy' && typeof classes === 'number')
    checkTargets(model, data, -1, classes - 1, `0 to ${classes - 1}, or −1 for a target to ignore`)
  if (loss === 'binary-cross-entropy') checkTargets(model, data, 0, 1, '0 to 1')
  known.set(data, key)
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

function checkShapes(model: Model, data: Dataset, loss: LossName): void {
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
  if (loss === 'cross-entropy' && data.target?.dtype !== 'int32') {
    throw new ConfigError(
      `${model.name}: cross-entropy needs class numbers — ${data.name} has ${data.target?.dtype ?? 'no'} targets (use mean-squared-error)`,
    )
  }
  const output = outputNamed(model.graph, 'output').shape
  const target = elementsPerSample(targetType(model.name, loss, output).shape)
  const given = data.target ? rowLength(data.target) : 0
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
