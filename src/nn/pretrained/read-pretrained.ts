/** Reads a pretrained model: finds its files, builds its architecture from tutti's layers, and reads the weights. */
import { faultText } from '../../base/text/fault-text.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import type { Weighted } from '../replace-head.ts'
import { shown } from '../../base/option-checks.ts'
import type { Built, InputOptions } from './architectures/architecture.ts'
import type { Origin } from '../onnx/metadata.ts'
import { architectures } from './architectures/table.ts'
import { fromOnnx } from './from-onnx.ts'
import { headWarning } from './head-warning.ts'
import { type ModelFolder, openModelFolder } from './hub/model-folder.ts'
import { basicFolder } from './basic-folder.ts'
import { readSettings, type Settings, useArrays, useOnnx } from './settings.ts'
import { readGeneration } from './read-generation.ts'
import { warnOfUnusedSettings } from './unused-settings.ts'
import { Weights } from './weights.ts'

/** Options of `loadPretrained`. */
export interface PretrainedOptions extends InputOptions, ReadContext {
  /** Use only files that are already on this machine (default: false). */
  readonly offline?: boolean
}

/** A pretrained model with the files that it was read from. */
export interface PretrainedFiles extends Weighted {
  /** How the model reads rows. */
  readonly table: Built['table'] & { readonly origin: Origin }
  readonly folder: ModelFolder
  readonly config: Settings
  /** The `model_type` of `config.json`. */
  readonly type: string
  readonly names: Built['names']
  /** Set if a head was left out. It does not concern callers that want only the body, such as an export. */
  readonly warning: string | undefined
}

/**
 * @param from - `hf:NAME` or a folder
 * @param isBasic - Whether to read a text encoder with only its basic settings
 * @throws {DataError} if a file is missing or damaged, or the architecture is not supported
 */
export async function readPretrained(from: string | ModelFolder, options: PretrainedOptions, isBasic = false): Promise<PretrainedFiles> {
  const whole = typeof from === 'string' ? await openModelFolder(from, options) : from
  const folder = isBasic ? await basicFolder(whole) : whole
  const { origin } = folder
  const config = await readSettings(folder, 'config.json')
  if (await folder.file('adapter_config.json')) {
    const fix = 'call merge_and_unload() in Python, and save the result to a new folder'
    throw new DataError(faultText(`${origin.name} has an adapter of peft`, 'merged weights', 'adapter_config.json', fix))
  }
  if (config === undefined)
    throw new DataError(
      faultText(`${origin.name} is not a pretrained model`, 'config.json', 'no such file', 'save it with save_pretrained'),
    )
  const source = { name: origin.name.replace(/.*[/:]/, '') || 'pretrained', config, folder, options }
  const type = typeOf(config)
  const isSupported = Object.hasOwn(architectures, type)
  if (isSupported) requireKnownTask(config, origin.name)
  // The weights of an unsupported architecture are not downloaded in vain.
  using weights = isSupported ? await Weights.open(folder) : undefined
  if (weights) for (const key of ['quantization_config', 'pruned_heads', 'transformers_weights']) config.none(key)
  const built = weights ? await architectures[type]!({ ...source, weights }) : await fromOnnx(source)
  if (built === undefined && !isSupported)
    throw new DataError(
      faultText(`${origin.name}: its architecture is not supported`, Object.keys(architectures).join(', '), type, adviceFor(config)),
    )
  if (built === undefined) {
    const fix = 'tutti never reads pickles such as pytorch_model.bin, because they can run code; save_pretrained writes safetensors'
    throw new DataError(faultText(`${origin.name} has no weights that tutti reads`, 'model.safetensors', 'no such file', fix))
  }
  if (options.imageSize !== undefined && !built.table.image)
    throw new ConfigError(`${origin.name} reads no images — expected no imageSize, got ${options.imageSize} (leave it out)`)
  await weights?.settle()
  const values = Object.fromEntries(
    built.model.parameters.map((spec) => [spec.name, weights ? weights.keep(built.valuesOf(spec)) : built.valuesOf(spec)]),
  )
  if (weights) warnOfOwnClass(config, built)
  const { text } = built.table
  const generation = text?.end === undefined ? undefined : await readGeneration(folder)
  const table = { ...built.table, ...(generation && { text: { ...text!, generation } }), origin }
  warnOfUnusedSettings(folder)
  const warning = weights && !config.ownClass() ? headWarning(origin.name, weights, built) : undefined
  return { model: built.model, values, table, folder, config, type, names: built.names, warning }
}

const missingTasks = {
  ForTokenClassification: 'tags words',
  ForQuestionAnswering: 'marks answers in a text',
  ForMultipleChoice: 'chooses among answers',
}

/** Without its head, such a model would answer with embeddings. */
function requireKnownTask(config: Settings, name: string): void {
  const [, task] = Object.entries(missingTasks).find(([ending]) => config.isClass(ending)) ?? []
  if (task === undefined) return
  const [expected, fix] = ['a classifier, a language model or an encoder', 'to train a classifier, use the model that it began as']
  throw new DataError(faultText(`${name}: tutti cannot do its task`, expected, `a model that ${task}`, fix))
}

/** A single ONNX file has no tokenizer, so it does not help a model that writes text. */
function adviceFor(config: Settings): string {
  if ('num_mel_bins' in config.json || 'conv_stride' in config.json) return `${useArrays('FILE.onnx')} on its export to ONNX`
  const writesText = ['ForCausalLM', 'LMHeadModel', 'ForConditionalGeneration'].some((ending) => config.isClass(ending))
  return writesText ? 'export the model to ONNX, and use a folder with onnx/model.onnx, config.json and its tokenizer' : useOnnx
}

/** The files do not show what another class computes. */
function warnOfOwnClass(config: Settings, { model }: Built): void {
  const own = config.ownClass()
  const used = model.parameters.some(({ name }) => name === 'head.weight') ? 'the usual classifier' : 'the model without its own layers'
  if (own) config.warn(`tutti does not know the class ${own} in architectures, so it computes ${used}`)
}

/** The library timm names an architecture with its size, such as `resnet18`. */
function typeOf(config: Settings): string {
  const type = config.value('model_type') ?? config.value('architecture')
  return typeof type === 'string' ? type.slice(0, 80).replace(/^resnet\d+$/, 'timm-resnet') : shown(type)
}
