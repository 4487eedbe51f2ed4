/** The workload for a new translator on the user's pairs of texts. */
import { beginId, endId, padId } from '../../data/corpora/vocabulary.ts'
import type { Dataset } from '../../data/dataset.ts'
import { roundedLength } from '../../data/text-length.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { transformerSeq2seq } from '../../nn/models/transformer.ts'
import { optim } from '../../nn/optim.ts'
import { type ExampleColumns, examplesOf } from '../../nn/pretrained/chat/find-examples.ts'
import { learnTokenizer } from '../../nn/pretrained/learn-tokenizer.ts'
import { tokenizerOf } from '../../nn/pretrained/tokenizer.ts'
import { schedule } from '../../nn/schedule.ts'
import { ownDefaults } from './own-defaults.ts'
import { withTestPairs } from './table-workload.ts'
import { scorePairs } from './translate.ts'
import type { OwnWorkload, WorkloadOptions } from './workload.ts'
import { ConfigError } from '../../base/errors.ts'
import { textsOf } from '../../nn/pretrained/text-rows.ts'
import { ownWorkload } from './own-workload.ts'

const defaults = ownDefaults.translator

/** Each language gets its own tokenizer, from the training rows. @param id - The name in the record */
export function translatorWorkload(
  rows: Dataset,
  columns: ExampleColumns,
  id: string,
  { seed = 1, system, maxTokens, learnsAll }: WorkloadOptions & { readonly maxTokens?: number | undefined; readonly learnsAll?: boolean },
): { readonly workload: OwnWorkload; readonly data: Dataset } {
  const data = learnsAll ? rows : withTestPairs(rows, defaults.testRows, seed)
  const examples = examplesOf(data, columns)
  const [prompts, answers] = [examples.map(({ prompt }) => prompt), examples.map(({ answer = '' }) => answer)]
  const [source, target] = [languageOf(prompts, maxTokens), languageOf(answers, maxTokens)]
  const network = transformerSeq2seq({
    sourceVocabulary: source.size,
    targetVocabulary: target.size,
    sourceSteps: source.steps,
    targetSteps: target.steps,
    layers: defaults.layers,
  })
  const tokens = { tokenizer: target.json, padding: padId, end: endId, source: { start: beginId, tokenizer: source.json } }
  const model = new TrainedModel(network, {}, { text: { ...tokens, ...columns, answers: true, isUncached: true } })
  const { learningRate, warmupSteps, batchRows, steps, epochs } = defaults
  const globalBatchSize = Math.min(batchRows, data.rows)
  const workload = ownWorkload(id, rows, system, {
    model: () => model,
    recipe: {
      optimizer: optim.adam({ learningRate }),
      schedule: schedule.warmup(warmupSteps, schedule.cosine()),
      globalBatchSize,
      gradClipNorm: 1,
      loss: 'cross-entropy',
      metric: 'perplexity',
    },
    epochs: Math.min(epochs.most, Math.max(epochs.least, Math.ceil((steps * globalBatchSize) / data.rows))),
    evaluations: 10,
    scoreModel: scorePairs,
  })
  return { workload, data }
}

/** The longest texts of a dataset, and its target. @throws {ConfigError} if it lacks one of them */
export function pairColumns(rows: Dataset): ExampleColumns {
  const [{ column }, answerColumn] = [textsOf(rows, undefined), rows.targetName]
  if (column !== undefined && answerColumn !== undefined) return { column, answerColumn }
  throw new ConfigError(`runWorkload: ${rows.name} has no pairs of texts — expected named columns and a target (read it with target)`)
}

/** Every row is computed at the full length, so a few very long texts must not decide it. */
function languageOf(texts: readonly string[], maxTokens: number | undefined) {
  const { json, size } = learnTokenizer(texts, defaults.vocabulary)
  if (maxTokens !== undefined) return { json, size, steps: Math.max(2, maxTokens) }
  const tokenizer = tokenizerOf({ tokenizer: json, padding: padId })
  const lengths = Int32Array.from(texts, (text) => tokenizer.encode(text, defaults.mostTokens).length).sort()
  return { json, size, steps: roundedLength(lengths[Math.floor(defaults.wholeShare * lengths.length)]!) }
}
