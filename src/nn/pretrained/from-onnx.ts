/**
 * Reads a text model from its ONNX file, if tutti has no architecture or no safetensors file for it. The result has one input, `tokens`,
 * like the other text models. The inputs of the file are derived from it.
 */
import { posix } from 'node:path'
import { faultText } from '../../base/text/fault-text.ts'
import { DataError } from '../../base/errors.ts'
import { GraphBuilder } from '../graph/builder.ts'
import { formatShape, outputNamed } from '../graph/graph.ts'
import { Model } from '../model.ts'
import { decodeFile, readBeside } from './onnx-file/decode-file.ts'
import { importForeign } from '../onnx/foreign.ts'
import { type FileGraph, readGraph } from '../onnx/proto.ts'
import { Trace } from '../trace.ts'
import type { Built, Source } from './architectures/architecture.ts'
import { type Pooling, readEmbedding, readPromptAndWidth } from './architectures/pooling.ts'
import type { ModelFolder } from './hub/model-folder.ts'
import { maxTokensOf, readEncoderTokenizer } from './read-tokenizer.ts'
import { onnxLanguageModel, writesText } from './onnx-language-model.ts'
import { readingTokens } from './reading-tokens.ts'
import { useArrays } from './settings.ts'

/** The places of the ONNX file in a model's folder, in the order in which they are tried. */
const onnxFiles = ['onnx/model.onnx', 'model.onnx']

/** The masks of an imported graph grow with the square of its length, so a longer input needs `maxTokens`. */
const usualTokens = 512

/** The inputs of the file that can be derived from the tokens. The first two are required. */
const textInputs = ['input_ids', 'attention_mask', 'token_type_ids', 'position_ids']

/** The values of `model_type` whose positions begin after the padding token. */
const likeRoberta = /roberta|camembert|mpnet|longformer|data2vec-text|^(esm|xmod|ibert|luke)$/

/** @returns undefined if the model has no ONNX file @throws {DataError} if the file is not a model of texts that tutti can import */
export async function fromOnnx(source: Omit<Source, 'weights'>): Promise<Built | undefined> {
  const { name, config, folder } = source
  const file = await findFile(folder)
  if (file === undefined) return undefined
  const where = `${folder.origin.name}: ${file.name}`
  const refuse = (what: string, expected: string, got: string): DataError =>
    new DataError(faultText(`${where} ${what}`, expected, got, `read it without its tokenizer, with tutti import ${file.path}`))
  const graph = await naming(where, () => graphOf(source, file))
  const inputs = graph.inputs.map((input) => input.name)
  if (inputs.join() === 'tokens') {
    const fix = 'use it with tutti predict, tutti run --model or load'
    throw new DataError(faultText(`${where} cannot be used here`, 'a pretrained model', 'one that tutti has saved', fix))
  }
  const sounds = inputs.find((input) => input === 'input_features' || input === 'input_values')
  if (sounds) throw new DataError(faultText(`${where} reads sounds`, 'the input input_ids', sounds, useArrays(file.path)))
  if (writesText(graph, config)) return naming(where, () => onnxLanguageModel(source, graph))
  if (inputs.some((input) => !textInputs.includes(input)) || textInputs.slice(0, 2).some((input) => !inputs.includes(input)))
    throw refuse('is not a text encoder', 'the inputs input_ids and attention_mask', inputs.slice(0, 5).join(', ').slice(0, 200))

  const text = await readEncoderTokenizer(source)
  const { padding } = text
  // Models such as RoBERTa begin after the padding token. Without the input `position_ids`, they count the positions from the mask.
  const isShifted = inputs.includes('position_ids')
    ? likeRoberta.test(String(config.json['model_type']))
    : graph.nodes.some(({ op }) => op === 'CumSum')
  const firstPosition = isShifted ? padding + 1 : 0
  const steps = await stepsOf(source, graph, firstPosition)
  const output = graph.outputs.includes('sentence_embedding') ? 'sentence_embedding' : graph.outputs[0]!
  const withTokens = readingTokens(graph, { encoderSteps: steps, padding, firstPosition })
  const { model, values } = await naming(where, () => importForeign(withTokens, { name, output }))
  const { shape } = outputNamed(model.graph, 'output')
  const isSequence = shape.length === 3 && shape[1] === steps && output !== 'logits'
  if (shape[0] !== 'batch' || (shape.length !== 2 && !isSequence))
    throw refuse('has an unsupported output', 'embeddings, or scores for each text', formatShape(shape))
  const outputNames = output === 'logits' ? config.outputNames(Number(shape[1])) : {}
  const readSteps = isSequence ? readEmbedding : readPromptAndWidth
  const { pool, prompt } = isSequence || output === 'sentence_embedding' ? await readSteps(folder) : {}
  // The graph already contains the settings of the architecture.
  config.skip(Object.keys(config.json))
  return {
    model: pool ? pooled(model, pool, padding) : model,
    table: { text: { ...text, ...(prompt && { prompt }) }, ...outputNames },
    valuesOf: (spec) => values[spec.name]!,
  }
}

interface OnnxFile {
  /** The name in the model's folder. */
  readonly name: string
  readonly path: string
}

async function findFile(folder: ModelFolder): Promise<OnnxFile | undefined> {
  for (const name of onnxFiles) {
    const path = await folder.file(name)
    if (path !== undefined) return { name, path }
  }
  return undefined
}

/** Reads the file, after fetching its external data files. */
async function graphOf({ folder, options }: Omit<Source, 'weights'>, { name, path }: OnnxFile): Promise<FileGraph> {
  const file = decodeFile(path)
  const entries = file.graph?.initializer?.flatMap((tensor) => tensor.externalData ?? []) ?? []
  const locations = new Set(entries.flatMap(({ key, value }) => (key === 'location' && value ? [value] : [])))
  for (const location of locations) await folder.file(posix.join(posix.dirname(name), location))
  return readGraph(file, readBeside(path), options)
}

/** Puts the names of the model and its file into the errors of the importer. */
async function naming<T>(where: string, read: () => T | Promise<T>): Promise<T> {
  try {
    return await read()
  } catch (cause) {
    if (cause instanceof Error && 'syscall' in cause)
      throw new DataError(
        faultText(`${where} cannot be read`, 'a file', (cause as { code?: string }).code, 'check its permissions'),
        {},
        cause,
      )
    if (!(cause instanceof DataError) || !cause.message.startsWith('import: ')) throw cause
    throw new DataError(`${where}: ${cause.message.slice('import: '.length)}`, {}, cause)
  }
}

/** The length of the input. @param unused - The number of positions before the first token */
async function stepsOf(source: Omit<Source, 'weights'>, { inputs }: FileGraph, unused: number): Promise<number> {
  const { maxTokens } = source.options
  const fixed = inputs.find(({ name }) => name === 'input_ids')?.shape[1]
  if (typeof fixed === 'number') {
    if (maxTokens === undefined || maxTokens === fixed) return fixed
    const fix = 'leave it out, or export the model with a dynamic length'
    throw new DataError(faultText(`${source.folder.origin.name}: its ONNX file has a fixed length`, `maxTokens ${fixed}`, maxTokens, fix))
  }
  const positions = source.config.count('max_position_embeddings', usualTokens + unused) - unused
  const steps = await maxTokensOf(source, positions)
  return maxTokens === undefined ? Math.min(steps, usualTokens) : steps
}

/** The model with one embedding for each text. */
function pooled(model: Model, pool: Pooling, padding: number): Model {
  const builder = GraphBuilder.from(model.graph)
  // Layers find the names that are taken in the trace of their builder.
  void new Trace(builder)
  const isPadding = builder.add('equals', [builder.value('tokens')], { value: padding }, 'pooling')
  const output = builder.value(outputNamed(model.graph, 'output').value)
  const embedding = pool(output, isPadding)
  if (embedding === output) return model
  builder.output('output', embedding)
  return new Model({ ...model.toJSON(), graph: builder.build() })
}
