/** Writes a fine-tuned model as a folder for transformers, sentence-transformers or peft. */
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { ConfigError } from '../../../base/errors.ts'
import { objectIn } from '../../../base/files/object-in.ts'
import { replaceFile, temporaryName } from '../../../base/files/replace-file.ts'
import { type NamedTensor, safetensorsParts } from '../../../base/files/safetensors.ts'
import type { ReadContext } from '../../../data/read-context.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import type { TrainedModel } from '../../inference/trained-model.ts'
import { unitLengthLayer } from '../../pool-tokens.ts'
import { stepsOf } from '../../shorten.ts'
import type { StoredTensor } from '../../tensor-names.ts'
import { endTokens } from '../chat/chat-template.ts'
import { cannotExport, type PythonModel, pythonModel } from './python-model.ts'
import { adapterTensors, modelTensors } from './python-tensors.ts'

export interface FolderExport extends ReadContext {
  /** The pretrained model that was fine-tuned: `hf:NAME` or a folder (default: the one of the hub that the model names). */
  readonly base?: string | undefined
  /** Write only the adapters and the head, for peft (default: false). */
  readonly adapter?: boolean | undefined
}

export interface ExportedFolder {
  readonly library: 'transformers' | 'sentence-transformers' | 'peft'
  readonly bytes: number
  readonly parameters: number
  /** The lines of Python that load the folder. */
  readonly python: readonly string[]
}

/** These files of the pretrained model are copied, if it has them. */
const ofTexts = [
  'tokenizer.json',
  'special_tokens_map.json',
  'added_tokens.json',
  'vocab.txt',
  'tokenizer.model',
  'chat_template.jinja',
  'generation_config.json',
]

/** The content of each file: bytes, a list of their parts, or else a value for JSON. */
type Files = Record<string, object>

/** @throws {ConfigError} if the folder has files, or if Python would compute anything else */
export async function exportFolder(
  trained: TrainedModel,
  dir: string,
  { base, adapter, ...context }: FolderExport,
): Promise<ExportedFolder> {
  if (existsSync(dir) && !(statSync(dir).isDirectory() && readdirSync(dir).length === 0))
    throw new ConfigError(`export: ${dir} exists — expected a new or empty folder (choose another, or remove it)`)
  const from = base ?? hubName(trained)
  const python = await pythonModel(trained, from, adapter === true, context)
  const { tensors, settings } = adapter ? adapterTensors(trained, python) : { tensors: await modelTensors(python), settings: undefined }
  const [name, revision] = from.startsWith('hf:') ? from.slice(3).split('@') : [resolve(from)]
  // sentence-transformers looks for an adapter only in a folder without config.json. So does `pipeline`, but the printed lines need the file.
  const hasConfig = !adapter || python.task !== 'sentences'
  const files: Files = {
    [adapter ? 'adapter_model.safetensors' : 'model.safetensors']: tensorFile(tensors),
    ...(settings && {
      'adapter_config.json': { peft_type: 'LORA', base_model_name_or_path: name, revision, ...settings },
    }),
    ...(hasConfig && { 'config.json': await keepingFloats(configOf(trained, python), python) }),
    ...(await inputFiles(trained, python)),
    ...(python.task === 'sentences' && (await sentenceFiles(trained, python))),
  }
  const all = { ...tensors, ...(python.task === 'sentences' && python.head) }
  return {
    library: adapter ? 'peft' : python.task === 'sentences' ? 'sentence-transformers' : 'transformers',
    bytes: writeFolder(dir, files),
    parameters: Object.values(all).reduce((sum, { values }) => sum + values.length, 0),
    python: loadingLines(python, dir, files, adapter ? [name!, revision] : undefined),
  }
}

function hubName({ origin }: TrainedModel): string {
  if (!origin) throw cannotExport('the model did not begin as a pretrained one', 'a run with --model hf:NAME', 'another network')
  if (origin.name.startsWith('hf:')) return origin.commit === undefined ? origin.name : `${origin.name}@${origin.commit}`
  throw new ConfigError(`export: the model began as the local folder ${origin.name} — expected its path (add --base FOLDER)`)
}

const tensorFile = (tensors: Readonly<Record<string, StoredTensor>>): Uint8Array[] =>
  safetensorsParts(tensors as Record<string, NamedTensor>, { format: 'pt' })

function hasNewHead({ classes }: TrainedModel, { base, head }: PythonModel): boolean {
  return head !== undefined && (head.bias.shape[0] !== base.values['head.bias']?.length || String(classes) !== String(base.table.classes))
}

function configOf(trained: TrainedModel, python: PythonModel): object {
  const [{ classes, table }, { base, className, head }] = [trained, python]
  const { torch_dtype: _, num_labels: __, _num_labels: ___, ...config } = base.config.json
  const labels = classes ?? table.labels ?? Array.from(head?.bias.values ?? [], (_value, at) => `value${at}`)
  const ofHead = {
    id2label: { ...labels },
    label2id: Object.fromEntries(labels.map((label, at) => [label, at])),
    problem_type: classes ? 'single_label_classification' : table.labels ? 'multi_label_classification' : 'regression',
  }
  // The table of positions has been resized to the images.
  const size = table.image && 'patch_size' in config && { image_size: table.image.size[0] }
  const untied = 'next.weight' in base.values && { tie_word_embeddings: false }
  return { ...config, architectures: [className], dtype: 'float32', ...untied, ...(hasNewHead(trained, python) && ofHead), ...size }
}

/** JavaScript writes 1.0 as 1, but transformers rejects an integer for such a setting. */
async function keepingFloats(config: object, { base }: PythonModel, name = 'config.json'): Promise<Uint8Array> {
  const path = await base.folder.file(name)
  const original = path === undefined ? '' : readFileSync(path, 'utf8')
  const floats = new Set(original.match(/"\w+"(?=\s*:\s*-?\d+\.0+\b)/g))
  const withPoint = (entry: string, key: string): string => (floats.has(key) ? `${entry}.0` : entry)
  return Buffer.from(jsonText(config).replaceAll(/("\w+"): -?\d+(?=,?$)/gm, withPoint))
}

const jsonText = (value: object): string => `${JSON.stringify(value, undefined, 2)}\n`

async function jsonOf({ base }: PythonModel, name: string): Promise<object | undefined> {
  const path = await base.folder.file(name)
  return path === undefined ? undefined : objectIn(readFileSync(path, 'utf8'))
}

/** The files that turn texts or images into the input. Python then cuts long texts where tutti did. */
async function inputFiles({ model, table }: TrainedModel, python: PythonModel): Promise<Files> {
  const files: Files = {}
  for (const name of table.text ? ofTexts : ['preprocessor_config.json']) {
    const path = await python.base.folder.file(name)
    if (path !== undefined) files[name] = readFileSync(path)
  }
  if (!table.text) return files
  if (table.text.chat) files['chat_template.jinja'] = Buffer.from(table.text.chat.template)
  if (python.task === 'CausalLM') files['generation_config.json'] = await generationConfig(table.text, python)
  // Python would find the class in config.json, which the folder of an adapter may lack.
  const usual = { tokenizer_class: python.base.config.json['tokenizer_class'] ?? `${python.family}Tokenizer` }
  // A model with rotary positions reads texts of any length in tutti too, and its classes of tokenizers have other names.
  const own = await jsonOf(python, 'tokenizer_config.json')
  const settings = table.text.positions === undefined ? { ...usual, ...own, model_max_length: stepsOf(model) } : { ...own }
  if (table.text.chat || !table.text.answers) return { ...files, 'tokenizer_config.json': settings }
  // The model has learned its answers without the template of its base.
  const { 'chat_template.jinja': _, ...others } = files
  return { ...others, 'tokenizer_config.json': { ...settings, chat_template: undefined } }
}

/** transformers stops only at `eos_token_id`, but the template of a base model often ends an answer with another token. */
async function generationConfig(text: TextJSON, python: PythonModel): Promise<object> {
  const { bos_token_id, pad_token_id } = python.base.config.json
  const own = (await jsonOf(python, 'generation_config.json')) ?? { bos_token_id, pad_token_id }
  return await keepingFloats({ ...own, eos_token_id: endTokens(text, text.chat !== undefined) }, python, 'generation_config.json')
}

async function sentenceFiles({ model, table, classes }: TrainedModel, python: PythonModel): Promise<Files> {
  const { head, base } = python
  const has = (layer: string): boolean => model.graph.nodes.some((node) => node.layer === layer)
  const width = base.model.parameters.find(({ name }) => name === 'embeddings.words.weight')!.shape[1]
  const kinds = ['Transformer', 'Pooling', ...(head ? ['Dense'] : has(unitLengthLayer) ? ['Normalize'] : [])]
  const modules = kinds.map((kind, idx) => ({
    idx,
    name: `${idx}`,
    path: idx ? `${idx}_${kind}` : '',
    type: `sentence_transformers.models.${kind}`,
  }))
  const { prompt } = table.text!
  return {
    'modules.json': modules,
    'sentence_bert_config.json': { ...(await jsonOf(python, 'sentence_bert_config.json')), max_seq_length: stepsOf(model) },
    '1_Pooling/config.json': {
      word_embedding_dimension: width,
      pooling_mode_cls_token: has('firstToken'),
      pooling_mode_mean_tokens: !has('firstToken'),
    },
    ...(prompt && { 'config_sentence_transformers.json': { prompts: { default: prompt }, default_prompt_name: 'default' } }),
    ...(classes && { 'classes.json': classes }),
    ...(head && {
      '2_Dense/config.json': {
        in_features: width,
        out_features: head.bias.shape[0],
        bias: true,
        activation_function: 'torch.nn.modules.linear.Identity',
      },
      '2_Dense/model.safetensors': tensorFile({ 'linear.weight': head.weight, 'linear.bias': head.bias }),
    }),
  }
}

/** The folder gets its name only when it is complete. @returns its size in bytes */
function writeFolder(dir: string, files: Files): number {
  const temporary = temporaryName(resolve(dir))
  let bytes = 0
  try {
    for (const [name, content] of Object.entries(files)) {
      const given = [content].flat()
      const parts = given[0] instanceof Uint8Array ? (given as Uint8Array[]) : [Buffer.from(jsonText(content))]
      replaceFile(join(temporary, name), parts)
      for (const { length } of parts) bytes += length
    }
    renameSync(temporary, resolve(dir))
    return bytes
  } finally {
    rmSync(temporary, { recursive: true, force: true })
  }
}

/** @param base - For an adapter: the name and the revision of the pretrained model */
function loadingLines({ task, head }: PythonModel, dir: string, files: Files, base?: readonly [string, string | undefined]): string[] {
  const [folder, auto] = [JSON.stringify(dir), `AutoModelFor${task}`]
  // Python would compute with the type in which the pretrained model is stored.
  const exact = base ? ', model_kwargs={"dtype": "float32"}' : ''
  if (task === 'sentences')
    return [
      'from sentence_transformers import SentenceTransformer',
      `model = SentenceTransformer(${folder}${exact})`,
      ...(head ? [`scores = model.encode(["a text"])${'classes.json' in files ? '  # before the softmax; see classes.json' : ''}`] : []),
    ]
  if (!base) return [`from transformers import ${auto}`, `model = ${auto}.from_pretrained(${folder})`]
  const writes = task === 'CausalLM'
  return [
    'from peft import PeftModel',
    `from transformers import AutoConfig, ${auto}${writes ? ', GenerationConfig' : ''}`,
    `base = ${auto}.from_pretrained(`,
    `    ${JSON.stringify(base[0])},`,
    ...(base[1] === undefined ? [] : [`    revision=${JSON.stringify(base[1])},`]),
    `    config=AutoConfig.from_pretrained(${folder}),`,
    '    dtype="float32", ignore_mismatched_sizes=True)',
    ...(writes ? [`base.generation_config = GenerationConfig.from_pretrained(${folder})`] : []),
    `model = PeftModel.from_pretrained(base, ${folder})`,
  ]
}
