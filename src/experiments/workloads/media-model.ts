/** Chooses the network for a collection, with the form of its input and its target. */
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { longestSide } from '../../data/image-resize.ts'
import { allExamples, type Collection, fileNouns } from '../../data/media/collection.ts'
import { withFurtherBand } from '../../data/media/inputs/image.ts'
import { inputKinds } from '../../data/media/inputs/index.ts'
import type { MediaInput } from '../../data/media/inputs/input-kind.ts'
import { targetKinds } from '../../data/media/targets/index.ts'
import type { Labels, MediaTarget } from '../../data/media/targets/target-kind.ts'
import { type RowRules, usualRowRules } from '../../data/row-rules.ts'
import { formatShape, outputNamed } from '../../nn/graph/graph.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { mediaOf } from '../../nn/media/media-of.ts'
import { mediaNetwork } from '../../nn/media/networks.ts'
import { withPixelHead } from '../../nn/media/pixel-head.ts'
import { inputType, type Model } from '../../nn/model.ts'
import { ownDefaults } from './own-defaults.ts'
import { convUnit } from '../../nn/media/conv-unit.ts'
import { hasRounds } from './own-workload.ts'
import type { WorkloadOptions } from './workload.ts'

export interface ModelChoice extends WorkloadOptions {
  /** The network to train (default: a new one). */
  readonly given?: TrainedModel | undefined
  readonly imageSize?: number | undefined
  /** For a new network of recordings: the samples per second that it hears. */
  readonly sampleRate?: number | undefined
  /** Those of a resumed run (default: the usual ones). */
  readonly rowRules?: RowRules
}

export interface MediaModel {
  /** Its table says how it reads files. For classes and values, a given model may still need a new head. */
  readonly network: TrainedModel
  readonly input: MediaInput
  readonly target: MediaTarget
}

/** @throws {ConfigError} if a given model cannot read the files or predict their labels */
export async function mediaModel(
  collection: Collection,
  found: Labels,
  { given, imageSize: side, sampleRate, system, rowRules = usualRowRules }: ModelChoice,
): Promise<MediaModel> {
  if (side !== undefined && (given || collection.input === 'audio'))
    throw new ConfigError('run: the image size does not apply — expected images or clips, and a new network (leave it out)')
  if (side !== undefined && side > longestSide)
    throw new ConfigError(faultText('run: the image size is too large', `at most ${longestSide}`, side, 'try 512'))
  if (sampleRate !== undefined && (given || collection.input !== 'audio'))
    throw new ConfigError('run: the sample rate does not apply — expected recordings, and a new network (leave it out)')
  if (sampleRate !== undefined && (sampleRate < 1000 || sampleRate > 48_000))
    throw new ConfigError(faultText('run: the sample rate cannot be used', '1000 to 48000', sampleRate, 'try 8000'))
  const kind = inputKinds[collection.input]
  const chosen = given ? inputOf(given, collection) : await kind.choose(collection, side ?? sampleRate)
  const scaled = kind.calibrate && !given?.table.media ? await kind.calibrate(chosen, collection) : chosen
  const input = scaled.kind === 'image' && !given && rowRules.readsFurtherBand ? await withFurtherBand(scaled, collection) : scaled
  const known = given?.table.media?.target
  const isKnown = known?.kind === found.kind && found.classes.every((name) => known.classes.includes(name))
  const labels = isKnown ? continued(known, found) : found
  const unit = convUnit(hasRounds(system) ? 'group' : 'batch')
  const isPlain = !targetKinds[labels.kind].decode
  const start = given ?? new TrainedModel(mediaNetwork(ownDefaults.media.name, input.kind, kind.typeOf(input).shape, labels, unit), {})
  const needsHead = !isPlain && !isKnown && input.kind === 'image' && (known !== undefined || outputOf(start.model).length === 2)
  const { model, values } = needsHead ? withPixelHead(start, labels, unit) : start
  if (!isPlain || outputOf(model).length > 2) requireOutput(model, labels)
  const target = { ...labels, output: outputOf(model).slice(1).map(Number) }
  const source = { name: collection.name, files: allExamples(collection).length }
  const media = { input, source, ...present({ column: collection.column, targetColumn: collection.targetColumn }) }
  const table = isPlain ? { ...start.table, media } : { ...present({ origin: start.origin }), media: { ...media, target } }
  return { network: new TrainedModel(model, values, table), input, target }
}

/** A model that is trained further keeps its classes and its words. */
function continued({ words: oldWords, ...known }: Labels, { words, ...found }: Labels): Labels {
  const allWords = words && oldWords && [...new Set([...oldWords, ...words])]
  return { ...known, ...found, ...present({ classes: known.classes, values: known.values, words: allWords }) }
}

const outputOf = ({ graph }: Model) => outputNamed(graph, 'output').shape

function inputOf({ model, table }: TrainedModel, { input: name, target }: Collection): MediaInput {
  const kind = inputKinds[name]
  const types = Object.values(model.inputs).map(inputType)
  const takesNumbers = types.length === 1 && types[0]!.dtype === 'float32'
  // A pretrained classifier crops its images, which would move masks and boxes.
  const known = table.image && targetKinds[target].decode ? undefined : mediaOf(table)
  const input = known?.input ?? (takesNumbers ? kind.forShape(types[0]!.shape) : undefined)
  if (input?.kind === name) return input
  const got = input ? `a model for ${fileNouns[input.kind]}s` : types.map(({ shape }) => formatShape(shape)).join(' and ')
  const what = `run: ${model.name} cannot read ${fileNouns[name]}s`
  throw new ConfigError(faultText(what, `one input of ${kind.shapes}`, got, 'leave out the model for a new network'))
}

function requireOutput(model: Model, labels: Labels): void {
  const [expected, got] = [targetKinds[labels.kind].outputOf(labels), outputOf(model)]
  const fits = expected.every((extent, dim) => typeof extent === 'string' || extent === got[dim + 1])
  if (fits && got[0] === 'batch' && got.length === expected.length + 1) return
  const what = `run: the output of ${model.name} does not fit the ${labels.kind}`
  throw new ConfigError(faultText(what, `[batch, ${expected.join(', ')}]`, formatShape(got), 'change its last layer'))
}
