/**
 * Reads a model that writes text from its ONNX graph: a decoder, or an encoder with a decoder such as T5. The result has one input,
 * `tokens`. With an encoder, its first half is the prompt, and its second half the answer so far.
 */
import { DataError } from '../../base/errors.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { GraphBuilder } from '../graph/builder.ts'
import { formatShape, outputNamed, timesBatch } from '../graph/graph.ts'
import { Model } from '../model.ts'
import { importForeign } from '../onnx/foreign.ts'
import type { FileGraph } from '../onnx/proto.ts'
import type { Built, Source } from './architectures/architecture.ts'
import { maxTokensOf, readTokenizer } from './read-tokenizer.ts'
import type { Settings } from './settings.ts'
import { readTokenIds } from './read-token-ids.ts'
import { hasInput, readingTokens } from './reading-tokens.ts'

/** Without a cache, each new token costs a pass over the whole input. So a longer one needs `maxTokens`. */
const usualTokens = 128

const derivedInputs = ['input_ids', 'attention_mask', 'position_ids', 'decoder_input_ids', 'decoder_attention_mask']

/** A model for masked words has the same inputs and outputs as a decoder, so the class decides. */
export const writesText = (graph: FileGraph, config: Settings): boolean =>
  hasInput(graph, 'input_ids') && (hasInput(graph, 'decoder_input_ids') || config.isClass('ForCausalLM') || config.isClass('LMHeadModel'))

/** @throws {DataError} with the area `import`, if the graph has other inputs or outputs */
export async function onnxLanguageModel(source: Omit<Source, 'weights'>, graph: FileGraph): Promise<Built> {
  const { name, config } = source
  const others = graph.inputs.flatMap((input) => (derivedInputs.includes(input.name) ? [] : input.name))
  if (others.length > 0) {
    const fix = 'export the model with use_cache=False, and only these inputs'
    throw new DataError(faultText('import: the model has other inputs', derivedInputs.join(', '), listed(others.slice(0, 3)), fix))
  }
  const hasEncoder = hasInput(graph, 'decoder_input_ids')
  const ends = await readTokenIds(source, 'eos_token_id')
  const [padding] = hasEncoder ? await readTokenIds(source, 'pad_token_id') : ends
  const ofEncoder = hasEncoder && { source: { start: (await readTokenIds(source, 'decoder_start_token_id'))[0] }, answers: true }
  if (hasEncoder && !hasInput(graph, 'attention_mask'))
    throw new DataError(faultText('import: the encoder would read the padding', 'attention_mask', 'no such input', 'export it with one'))
  const text = { ...(await readTokenizer(source, padding)), end: ends[0], ends, isUncached: true, ...ofEncoder }

  const encoderSteps = hasEncoder ? await lengthOf('input_ids', source, graph) : 0
  const steps = await lengthOf(hasEncoder ? 'decoder_input_ids' : 'input_ids', source, graph)
  const output = graph.outputs.includes('logits') ? 'logits' : graph.outputs[0]!
  const { model, values } = importForeign(readingTokens(graph, { encoderSteps, decoderSteps: steps, padding }), { name, output })
  // The graph already contains the settings of the architecture.
  config.skip(Object.keys(config.json))
  return { model: withRows(model, steps, config), table: { text }, valuesOf: (spec) => values[spec.name]! }
}

async function lengthOf(input: string, source: Omit<Source, 'weights'>, { inputs }: FileGraph): Promise<number> {
  const { config, options } = source
  const fixed = inputs.find(({ name }) => name === input)!.shape[1]
  if (typeof fixed !== 'number') {
    const steps = await maxTokensOf(source, config.count('max_position_embeddings', config.count('n_positions', 2048)))
    return options.maxTokens ?? Math.min(steps, usualTokens)
  }
  if ((options.maxTokens ?? fixed) === fixed) return fixed
  const fix = 'leave it out, or export the model with a dynamic length'
  throw new DataError(faultText(`import: ${input} has a fixed length`, `maxTokens ${fixed}`, options.maxTokens, fix))
}

/** The model with the output `[batch*steps, vocabulary]`, which all language models have. */
function withRows(model: Model, steps: number, config: Settings): Model {
  const { shape, value } = outputNamed(model.graph, 'output')
  const vocabulary = config.count('vocab_size', Number(shape.at(-1)))
  if (shape.join() !== ['batch', steps, vocabulary].join()) {
    const [expected, fix] = [formatShape(['batch', steps, vocabulary]), 'export the model with its head']
    throw new DataError(faultText('import: the output has no scores of tokens', expected, formatShape(shape), fix))
  }
  const builder = GraphBuilder.from(model.graph)
  builder.output('output', builder.add('reshape', [builder.value(value)], { shape: [timesBatch(steps), vocabulary] }))
  return new Model({ ...model.toJSON(), graph: builder.build() })
}
