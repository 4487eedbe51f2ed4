/** The tensors of a fine-tuned model in the layouts of transformers and of peft. */
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { concatenate } from '../../../base/memory/concatenate.ts'
import { adapterScale, hasAdapters, isOfHead } from '../../adapt.ts'
import type { TrainedModel } from '../../inference/trained-model.ts'
import type { StoredTensor } from '../../tensor-names.ts'
import { transposeColumns } from '../architectures/gpt2.ts'
import { Weights } from '../weights.ts'
import { cannotExport, type PythonModel } from './python-model.ts'
import { derivedFrom, release } from '../../../base/memory/mapped.ts'

type Tensors = Record<string, StoredTensor>

/** Groups parameters by their name in Python. GPT-2 has one tensor for the query, the key and the value. */
function groupedBy(names: readonly string[], nameOf: (name: string) => string): Map<string, string[]> {
  const groups = new Map<string, string[]>()
  const place = (name: string): number => ['query', 'key', 'value'].indexOf(name.split('.')[2]!)
  for (const name of names.toSorted((a, b) => place(a) - place(b))) groups.set(nameOf(name), [...(groups.get(nameOf(name)) ?? []), name])
  return groups
}

/** The rows of several parameters, one below the other. */
function stacked({ model, values }: PythonModel['plain'], names: readonly string[]): StoredTensor {
  const [rows, ...rest] = model.parameters.find(({ name }) => name === names[0])!.shape
  const parts = names.map((name) => values[name]!)
  const joined = parts.length === 1 ? parts[0]! : derivedFrom(parts[0], concatenate(Float32Array, parts))
  for (const part of parts) release(part)
  return { shape: [rows! * names.length, ...rest], values: joined }
}

/** sentence-transformers has its head in another file. */
function headTensors({ head, task, nameOf }: PythonModel, prefix = ''): Tensors {
  if (!head || task === 'sentences') return {}
  return { [prefix + nameOf('head.weight')]: head.weight, [prefix + nameOf('head.bias')]: head.bias }
}

/** The content of `model.safetensors`. */
export async function modelTensors(python: PythonModel): Promise<Tensors> {
  const { plain, nameOf, base } = python
  const body = plain.model.parameters.map(({ name }) => name).filter((name) => !isOfHead(name))
  const tensors: Tensors = {}
  for (const [name, parts] of groupedBy(body, nameOf)) {
    const { shape, values } = stacked(plain, parts)
    const isTransposed = base.type === 'gpt2' && /^block\d+\.(attention|ffn).*\.weight$/.test(parts[0]!)
    if (isTransposed)
      tensors[name] = { shape: shape.toReversed(), values: derivedFrom(values, transposeColumns(values, shape[1]!, 0, values.slice())) }
    else tensors[name] = { shape: /^embeddings\.(classToken|positions)$/.test(parts[0]!) ? [1, ...shape] : shape, values }
    // PyTorch expects this counter beside the statistics of a batch norm.
    if (name.endsWith('.running_var'))
      tensors[name.replace(/running_var$/, 'num_batches_tracked')] = { shape: [], values: new Float32Array(1) }
  }
  return { ...tensors, ...headTensors(python), ...(await unusedTensors(python)) }
}

/** Some classes have parameters that predictions never use, but they warn if the file lacks them. */
async function unusedTensors({ base, task, nameOf }: PythonModel): Promise<Tensors> {
  const names =
    task === 'sentences' ? ['pooler.dense.weight', 'pooler.dense.bias'] : base.type === 'dinov2' ? ['embeddings.mask_token'] : []
  if (names.length === 0) return {}
  using weights = (await Weights.open(base.folder))!
  await weights.settle()
  const found = names.flatMap((name) => {
    const inFile = weights.prefix(`${base.type}.`) + name
    const shape = weights.shapeOf(inFile)
    return shape ? [[nameOf(name), { shape, values: weights.read(inFile, shape) }] as const] : []
  })
  return Object.fromEntries(found)
}

/**
 * The content of `adapter_model.safetensors`, and the settings of `adapter_config.json` that describe it.
 * @throws {ConfigError} unless only the adapters and the head differ from the pretrained model
 */
export function adapterTensors(trained: TrainedModel, python: PythonModel): { readonly tensors: Tensors; readonly settings: object } {
  const { base, nameOf } = python
  const refuse = (what: string, expected: string, got: string) => cannotExport(what, expected, got, 'leave out --adapter')
  if (!hasAdapters(trained.model)) throw refuse('the model has no adapters', 'a run with --adapt', 'none')
  // An adapter names its layers, and peft silently skips those that it does not find.
  if (base.type === 'vit' || base.type === 'dinov2')
    throw refuse('the layers have other names in each version of transformers', 'a ResNet or a model for texts', base.type)
  const changed = Object.entries(base.values).find(([name, own]) => !isOfHead(name) && !areEqual(own, trained.values[name]!))
  if (changed) throw refuse('the adapters belong to other weights', 'those of the pretrained model', `another ${changed[0]}`)

  const adapted = trained.model.parameters.flatMap(({ name }) => (name.endsWith('.adapter.up') ? name.slice(0, -'.adapter.up'.length) : []))
  // With a task, peft stores the classifier whole, so no adapter would be left.
  const hasNoTask = adapted.every((layer) => nameOf(`${layer}.weight`).includes('classifier'))
  const { tensors, modules } = wholeModules(python, hasNoTask)
  const layers = adapted.filter((layer) => !(peftPrefix + nameOf(`${layer}.weight`) in tensors))
  const [ranks, alphas]: [Record<string, number>, Record<string, number>] = [{}, {}]
  for (const [module, parts] of groupedBy(layers, (layer) => nameOf(`${layer}.weight`).replace(/\.weight$/, ''))) {
    if (module.endsWith('c_attn') && parts.length < 3)
      throw refuse('GPT-2 has one layer for the query, key and value', 'adapters on all three', 'fewer')
    const names = (factor: string): string[] => parts.map((layer) => `${layer}.adapter.${factor}`)
    const [down, up] = [stacked(trained, names('down')), stacked(trained, names('up'))]
    tensors[`${peftPrefix}${module}.lora_A.weight`] = down
    tensors[`${peftPrefix}${module}.lora_B.weight`] = blockDiagonal(up, parts.length)
    ranks[module] = down.shape[0]!
    alphas[module] = down.shape[0]! * adapterScale(trained.model)
  }
  const [r, alpha] = [Object.values(ranks)[0]!, Object.values(alphas)[0]!]
  const others = (all: Record<string, number>) => Object.fromEntries(Object.entries(all).filter(([module]) => ranks[module] !== r))
  const layout = { target_modules: Object.keys(ranks), modules_to_save: modules, fan_in_fan_out: base.type === 'gpt2' }
  const sizes = { r, lora_alpha: alpha, rank_pattern: others(ranks), alpha_pattern: others(alphas) }
  return { tensors, settings: { ...peftTask(python, hasNoTask), ...sizes, ...layout } }
}

function areEqual(a: Float32Array, b: Float32Array): boolean {
  const isSame = Buffer.compare(bytesOf(a), bytesOf(b)) === 0 || a.every((value, at) => value === b[at])
  for (const values of [a, b]) release(values)
  return isSame
}

/** Tells the `AutoPeftModel` classes what to load. peft has no task for images, so their class is named. */
function peftTask({ task, className }: PythonModel, hasNoTask: boolean): object {
  if (hasNoTask || task === 'ImageClassification')
    return { task_type: null, auto_mapping: { base_model_class: className, parent_library: 'transformers' } }
  return { task_type: { SequenceClassification: 'SEQ_CLS', CausalLM: 'CAUSAL_LM', sentences: 'FEATURE_EXTRACTION' }[task] }
}

const peftPrefix = 'base_model.model.'

/** peft stores a classifier whole. In DistilBERT and RoBERTa, that includes the layer before the head, whose adapter is therefore merged. */
function wholeModules(python: PythonModel, hasNoTask: boolean): { readonly tensors: Tensors; readonly modules: readonly string[] | null } {
  const { task, head, nameOf, plain } = python
  const tensors = headTensors(python, peftPrefix)
  if (!head || task === 'sentences') return { tensors, modules: null }
  if (hasNoTask || task !== 'SequenceClassification') return { tensors, modules: [nameOf('head.weight').replace(/\.weight$/, '')] }
  const ofPooler = ['pooler.weight', 'pooler.bias'].filter((name) => nameOf(name).includes('classifier'))
  for (const name of ofPooler) tensors[peftPrefix + nameOf(name)] = stacked(plain, [name])
  return { tensors, modules: [...new Set(['head.weight', ...ofPooler].map((name) => nameOf(name).split('.')[0]!))] }
}

/** Moves each of the stacked matrices into its own columns, so that it multiplies only its own part of the other factor. */
function blockDiagonal({ shape, values }: StoredTensor, blocks: number): StoredTensor {
  const [rows, rank, ...rest] = shape as [number, number, ...number[]]
  const result = new Float32Array(blocks * values.length)
  for (let row = 0; row < rows; row++)
    result.set(values.subarray(row * rank, (row + 1) * rank), (row * blocks + Math.floor((row * blocks) / rows)) * rank)
  return { shape: [rows, blocks * rank, ...rest], values: result }
}
