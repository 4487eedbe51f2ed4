/** The flags of `tutti predict` and `tutti serve` that say how a model answers. */
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { findModelToUse, isPretrained } from '../../engine/records/find-model.ts'
import { type Opened, openAnswerer, openNetwork, rankerOf } from './open-answerer.ts'
import { type AnswerOptions, requireFitsModel } from '../../nn/inference/answerer.ts'
import { openPretrained } from '../read/pretrained-model.ts'
import { textPairOf } from './text-blocks.ts'
import { type DeviceChoice, deviceOf } from '../../nn/device-choice.ts'
import type { Reporter } from '../caller.ts'
import { flagOf, type Typed } from '../flags.ts'

/** The flags for models that read texts. */
export interface TextFlags {
  readonly text?: string
  readonly input?: readonly string[]
  readonly maxTokens?: number
  readonly tokens?: number
  readonly temperature?: number
  readonly topK?: number
  readonly topP?: number
  readonly repetitionPenalty?: number
  readonly seed?: number
  readonly template?: boolean
}

/** The flags that apply only to a model that generates text. */
export const generationFlags = ['tokens', 'temperature', 'topK', 'topP', 'repetitionPenalty', 'seed', 'template'] as const

/** The names of all {@link TextFlags}. */
export const textFlags = ['text', 'input', 'maxTokens', ...generationFlags] as const

export interface ModelFlags extends TextFlags, DeviceChoice, Typed {
  /** The number of rows that are computed at once. */
  readonly batchSize: number
  /** The number of most likely classes per row. */
  readonly top: number
  /** The class whose probability each row also gets. */
  readonly probabilityOf?: string
  /** Return the raw outputs, even for a classifier. */
  readonly values?: boolean
  /** Side of the images of a pretrained model, in pixels. */
  readonly imageSize?: number
  readonly minScore?: number
  readonly horizon?: number
  readonly level?: number
}

/** @param file - The first file with rows @throws {ConfigError} for a flag that does not apply to the model */
export async function openWithFlags(from: string, flags: ModelFlags, output: Reporter, file?: string): Promise<Opened> {
  const { maxTokens, imageSize, values } = flags
  const textPair = await textPairOf(flags, file)
  if (flags.text !== undefined && file === undefined && !textPair)
    throw new ConfigError(faultText('--text: without a file, it names a pair', 'two fields', flags.text, 'leave it out for one text'))
  const options = { maxTokens, textPair, onNote: values ? undefined : (text: string) => output.note(text) }
  const opened = isPretrained(from)
    ? await openNetwork(await openPretrained(from, present({ maxTokens, imageSize }), output), options)
    : await openAnswerer('predict', findModelToUse('predict', from), options)
  if (opened.kind === 'links') refuseForLinks(flags.typed, file === undefined ? ['top'] : [])
  requireFit(opened, flags)
  return opened
}

export function answerOptionsOf(opened: Opened, flags: ModelFlags, signal?: AbortSignal): AnswerOptions {
  const { tokens, temperature, topK, topP, repetitionPenalty, seed, template, maxTokens, horizon, level, minScore } = flags
  // These models are too large for the usual batch.
  const isLarge = isPretrainedNetwork(opened) || opened.answerer.task === 'texts' || opened.answerer.inputs.kind === 'files'
  const batchSize = (isLarge || flags.device === 'gpu') && !flags.typed.includes('batchSize') ? undefined : flags.batchSize
  const generation = opened.answerer.task === 'texts' && {
    tokens,
    temperature,
    topK,
    topP,
    repetitionPenalty,
    seed,
    template,
    maxTokens,
    signal,
  }
  return {
    network: present({ batchSize, ...deviceOf(flags), ...generation }),
    forecast: { horizon, level },
    minScore,
    form: flags.values ? 'raw' : undefined,
  }
}

const isPretrainedNetwork = ({ kind, model }: Opened): boolean => kind === 'network' && model.origin !== undefined

const numberFlags = ['scale', 'shift', 'decimal', 'missingValues', 'indexBase', 'dates']

/** @throws {ConfigError} if the user typed a flag that only models of tables or texts have, or one of `more` */
export function refuseForLinks(typed: readonly string[], more: readonly string[] = []): void {
  const ofTables = ['keep', 'target', 'delimiter', 'headerRow', ...numberFlags]
  const names = [...ofTables, ...textFlags, 'keepAll', 'values', 'batchSize', ...more]
  refuseFlags({ typed }, names, 'LinkPredictor', 'a model of a table or of texts', 'one that scores pairs of nodes')
}

function requireFit(opened: Opened, flags: ModelFlags): void {
  const { name, inputs, task, classes, givesOnlyBest } = opened.answerer
  const refuse = (names: readonly string[], expected: string, got?: string): void => refuseFlags(flags, names, name, expected, got)
  requireFitsModel('predict', opened.answerer, flags)
  if (task === 'forecast') refuse(['top', 'values', 'probabilityOf', 'batchSize'], 'a model of single rows', 'a forecast')
  else refuse(['horizon', 'level', 'chart'], 'a model of tutti fit --time')
  if (inputs.kind === 'texts') {
    const got = task === 'texts' ? 'one that generates text' : 'one that classifies or embeds texts'
    refuse(numberFlags, 'a model that reads numbers', got)
    refuse(['target'], 'a model that reads all other columns', 'one that reads only the column of --text')
    if (task === 'texts') refuse(['top', 'values'], 'a classifier', got)
    else refuse(generationFlags, 'a model that generates text', got)
  } else refuse(textFlags, 'a pretrained text model')
  const media = inputs.kind === 'files' ? inputs.media : undefined
  if (media) refuse(numberFlags, 'a model that reads numbers', 'one that reads files')
  if (media && !classes) refuse(['top'], 'a classifier', 'a model without classes')
  if (media?.target?.kind !== 'boxes' || flags.values) refuse(['minScore'], 'predicted boxes')
  if (media?.input.kind === 'image') {
    // The flag names the height for a pretrained classifier, and otherwise the longer side.
    const side = media.input.resize ? media.input.size[0] : Math.max(...media.input.size)
    if ((flags.imageSize ?? side) !== side)
      throw new ConfigError(`predict: the input of ${name} is already fixed — expected --image-size ${side}, or none`)
  } else refuse(['imageSize'], 'a pretrained image model')
  if (!classes && isPretrainedNetwork(opened)) refuse(['top'], 'a classifier', 'a model without classes')
  if (!classes && opened.kind === 'network' && opened.model.table.policy) refuse(['top'], 'discrete actions', 'continuous ones')
  if (opened.kind === 'network' && opened.model.table.labels) refuse(['top'], 'one class for each row', 'several labels')
  if (rankerOf(opened)) refuse(['top', 'values'], 'a classifier', 'a ranking')
  const { top } = flags
  if (givesOnlyBest && top > 1)
    throw new ConfigError(`predict: the model of a stream gives only its best class — expected --top 1, got ${top}`)
  if (classes?.length && top > classes.length && !flags.values)
    throw new ConfigError(`predict: --top is larger than the number of classes — expected --top up to ${classes.length}, got ${top}`)
}

/** @throws {ConfigError} if the user typed one of the flags `names`, which need the `expected` kind of model */
function refuseFlags(
  { typed }: Pick<ModelFlags, 'typed'>,
  names: readonly string[],
  model: string,
  expected: string,
  got = 'another model',
): void {
  const name = names.find((each) => typed.includes(each))
  if (name === undefined) return
  const fix = name === 'input' ? 'name a file with the rows instead' : 'leave the flag out'
  throw new ConfigError(
    faultText(`predict: ${flagOf(name === 'template' ? 'noTemplate' : name)} does not apply to ${model}`, expected, got, fix),
  )
}
