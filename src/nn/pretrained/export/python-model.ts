/** Finds the class of Python that computes exactly what a fine-tuned model computes, and names the parameters for it. */
import { isDeepStrictEqual } from 'node:util'
import { ConfigError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { mergeSome } from '../../adapt.ts'
import type { TrainedModel } from '../../inference/trained-model.ts'
import type { Model } from '../../model.ts'
import { replaceHead, unitsLayer } from '../../replace-head.ts'
import { predictsTokens, stepsOf } from '../../shorten.ts'
import type { StoredTensor } from '../../tensor-names.ts'
import { nameInFile } from '../architectures/architecture.ts'
import { languageClass } from '../architectures/language-head.ts'
import { type PretrainedFiles, type PretrainedOptions, readPretrained } from '../read-pretrained.ts'
import { tokenizerSettings } from '../text-rows.ts'
import { withTokenTypes } from '../token-types.ts'

/** By `model_type`: the start of the names of its classes, and the prefix of the body in a class with a head. */
const families: Readonly<Record<string, readonly [name: string, prefix: string]>> = {
  bert: ['Bert', 'bert.'],
  distilbert: ['DistilBert', 'distilbert.'],
  roberta: ['Roberta', 'roberta.'],
  'xlm-roberta': ['XLMRoberta', 'roberta.'],
  mpnet: ['MPNet', 'mpnet.'],
  gpt2: ['GPT2', 'transformer.'],
  llama: ['Llama', 'model.'],
  mistral: ['Mistral', 'model.'],
  qwen2: ['Qwen2', 'model.'],
  qwen3: ['Qwen3', 'model.'],
  vit: ['ViT', 'vit.'],
  dinov2: ['Dinov2', 'dinov2.'],
  resnet: ['ResNet', 'resnet.'],
}

/** tutti's new head for texts reads a pooled embedding. No class of transformers does that, but sentence-transformers does. */
export type Task = 'SequenceClassification' | 'ImageClassification' | 'CausalLM' | 'sentences'

export interface PythonModel {
  readonly task: Task
  /** The start of the names of its classes, such as `Bert`. */
  readonly family: string
  readonly className: string
  readonly base: PretrainedFiles
  /** The model with merged adapters. For peft, it has only the values of the head and the pooler. */
  readonly plain: ReturnType<typeof mergeSome>
  /** The weight and the bias of the head, by those names. Undefined without a head. */
  readonly head: Readonly<Record<'weight' | 'bias', StoredTensor>> | undefined
  /** The name of one of tutti's parameters in the class. */
  nameOf(parameter: string): string
}

export const cannotExport = (what: string, expected: string, got: string, fix = 'export it as .onnx'): ConfigError =>
  new ConfigError(faultText(`export: ${what}`, expected, got, fix))

/**
 * @param from - The pretrained model that `trained` began as, which has the settings and the tokenizer
 * @throws {ConfigError} if Python would compute anything else
 */
export async function pythonModel(
  trained: TrainedModel,
  from: string,
  isForPeft: boolean,
  options: PretrainedOptions,
): Promise<PythonModel> {
  const { text, image } = trained.table
  if (text?.isUncached) {
    const fix = 'export its weights with -o FILE.safetensors --names hugging-face, and use load_state_dict'
    throw cannotExport('this model cannot become a folder', 'one that was read from safetensors', 'one from an ONNX file', fix)
  }
  const base = await readPretrained(from, { ...options, ...(text && { maxTokens: stepsOf(trained.model) }) })
  const { type, names } = base
  if (!names || !Object.hasOwn(families, type))
    throw cannotExport('transformers has no class for this model', `one of ${Object.keys(families).join(', ')}, with safetensors`, type)
  if (JSON.stringify(image) !== JSON.stringify(base.table.image))
    throw cannotExport('the images have another size', 'that of the pretrained model', image?.size.join(' × ') ?? 'no images')
  if (!isDeepStrictEqual({ ...base.table.text, ...tokenizerSettings(text) }, base.table.text ?? {}))
    throw cannotExport(`${from} has another tokenizer`, 'that of training', 'other settings', 'name the right model with --base')

  const plain = mergeSome(trained, (name) => !isForPeft || /^(head|pooler)\./.test(name))
  const outputs = plain.model.parameters.find(({ name }) => name === 'head.weight')?.shape[0]
  const facts = { padding: text?.padding, isPretrained: true }
  const expected = [base.model, ...(outputs === undefined ? [] : [replaceHead(base, outputs, 1, facts).model])]
  const asTrained = (model: Model): Model => (text?.secondColumn === undefined ? model : withTokenTypes(model, text))
  if (!expected.some((model) => formOf(asTrained(model)) === formOf(plain.model)))
    throw cannotExport(
      `the layers differ from those of ${from}`,
      'the same, except for the head',
      'others',
      'check --base, or export .onnx',
    )

  const has = (layer: string): boolean => plain.model.graph.nodes.some((node) => node.layer === layer)
  const [family, prefix] = families[type]!
  const isDecoder = predictsTokens(base.model)
  if (isDecoder && outputs !== undefined)
    throw cannotExport('the head reads the mean of the tokens', `the last token, as in ${family}ForSequenceClassification`, 'the mean')
  if (image && outputs === undefined) throw cannotExport('the model has no head', 'a classifier of images', 'an embedding')
  if (has('truncate')) throw cannotExport('the embedding is truncated', 'no truncate_dim', 'one')
  const task = isDecoder ? 'CausalLM' : image ? 'ImageClassification' : has('pooler') ? 'SequenceClassification' : 'sentences'
  return {
    task,
    family,
    className: isDecoder ? languageClass(family) : family + (task === 'sentences' ? 'Model' : `For${task}`),
    base,
    plain,
    // DINOv2's classifier also reads the mean of the patches, which a new head does not.
    head: outputs === undefined ? undefined : headOf(plain, type === 'dinov2' ? 2 * base.config.count('hidden_size') : undefined),
    nameOf(parameter) {
      // A name with `dense` is already that of Python.
      const name = parameter.includes('.dense.') ? parameter : nameInFile(parameter, names)
      if (/^(head|pooler|next)\.\w+$/.test(parameter)) return name
      return (task === 'sentences' ? '' : prefix) + (name.startsWith(prefix) ? name.slice(prefix.length) : name)
    },
  }
}

/** All that a graph computes, without the units of its targets and without its ids. */
function formOf({ graph, parameters }: Model): string {
  const nodes = graph.nodes.filter(({ layer }) => layer !== unitsLayer).map(({ op, attrs }) => [op, Object.entries(attrs).sort()])
  return JSON.stringify([nodes, parameters.map(({ name, shape }) => `${name} ${shape.join()}`).sort()])
}

/** A head for values is followed by the deviation and the mean of the targets, which this multiplies into it. */
function headOf({ model, values }: PythonModel['plain'], width: number | undefined): NonNullable<PythonModel['head']> {
  const [std, mean] = model.graph.nodes.flatMap((node) => (node.op === 'constant' && node.layer === unitsLayer ? [node.attrs.values] : []))
  const [given, outputs] = [values['head.weight']!, values['head.bias']!.length]
  const own = given.length / outputs
  const weight = new Float32Array(outputs * (width ?? own))
  for (let row = 0; row < outputs; row++) {
    const scaled = given.subarray(row * own, (row + 1) * own).map((value) => value * (std?.[row] ?? 1))
    weight.set(scaled, row * (width ?? own))
  }
  const bias = values['head.bias']!.map((value, row) => value * (std?.[row] ?? 1) + (mean?.[row] ?? 0))
  return { weight: { shape: [outputs, width ?? own], values: weight }, bias: { shape: [outputs], values: bias } }
}
